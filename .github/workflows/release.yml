name: Release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  package:
    name: Packages for ${{ matrix.architecture }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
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
        run: test -f ".build/packages/shoal_${GITHUB_REF_NAME}_${{ matrix.architecture }}.deb"
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: .build/packages/shoal*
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
          pattern: packages-*
          merge-multiple: true
      - run: sha256sum shoal* > SHA256SUMS
      - name: Push the image
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$GITHUB_REF_NAME
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for architecture in amd64 arm64; do
            skopeo copy "oci-archive:shoal-$GITHUB_REF_NAME-image-$architecture.tar:$GITHUB_REF_NAME" "docker://$image-$architecture"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Publish the release
        run: |
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "Shoal $GITHUB_REF_NAME" \
            --notes "See CHANGELOG.md." shoal* SHA256SUMS
