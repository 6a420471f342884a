name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      first:
        description: The first random seed, to repeat an earlier night. Default is a new one.
        required: false

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: swift:6.3.1-bookworm
      # The packages are tried in namespaces of their own.
      options: --privileged
    steps:
      - run: apt-get update && apt-get install --yes make git bzip2
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the last release is built from the history
      - run: git config --global --add safe.directory '*'
      # Kubernetes, which tests the manifest, comes from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make nightly
        env:
          FIRST: ${{ inputs.first }}
