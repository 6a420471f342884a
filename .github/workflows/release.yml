name: Release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: swift:6.3.1-bookworm
      # The packages are tried in namespaces of their own.
      options: --privileged
    steps:
      - run: apt-get update && apt-get install --yes make git
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory '*'
      - run: make package SHOAL_NO_SKIPS=1
      - name: Check that the tag is the program's version
        run: test -f ".build/packages/shoal_${GITHUB_REF_NAME}_amd64.deb"
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: .build/packages
          include-hidden-files: true
          if-no-files-found: error

  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - name: Push the image
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          skopeo copy "oci-archive:shoal-$GITHUB_REF_NAME-image-amd64.tar:$GITHUB_REF_NAME" "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$GITHUB_REF_NAME"
      - name: Publish the release
        run: |
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "Shoal $GITHUB_REF_NAME" \
            --notes "See CHANGELOG.md." shoal* SHA256SUMS
