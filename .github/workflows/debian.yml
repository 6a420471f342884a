name: One command on Debian

on:
  workflow_call:
    inputs:
      name: { type: string, required: true, description: Names the cache of the job. }
      command: { type: string, required: true }
      first: { type: string, default: "", description: The first random seed. }
      runner: { type: string, default: ubuntu-24.04 }
      image: { type: string, default: "swift:6.3.1-bookworm" }
      minutes: { type: number, default: 120 }

permissions:
  contents: read

jobs:
  run:
    runs-on: ${{ inputs.runner }}
    container:
      image: ${{ inputs.image }}
      # The field tests and the packages need namespaces of their own.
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
      - id: cache
        run: echo "prefix=builds-${{ runner.arch }}-$(swift --version 2>&1 | cksum | cut -d' ' -f1)" >> "$GITHUB_OUTPUT"
      - uses: actions/cache/restore@v4
        with:
          path: ~/.cache/shoal
          key: ${{ steps.cache.outputs.prefix }}-${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: |
            ${{ steps.cache.outputs.prefix }}-${{ inputs.name }}-
            ${{ steps.cache.outputs.prefix }}-
      - run: .ci/cached ${{ inputs.command }}
        timeout-minutes: ${{ inputs.minutes }}
        env:
          FIRST: ${{ inputs.first }}
      # Compiled work is kept after a failure too, and a job that is run again resumes.
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: ~/.cache/shoal
          key: ${{ steps.cache.outputs.prefix }}-${{ inputs.name }}-${{ github.run_id }}-${{ github.run_attempt }}
