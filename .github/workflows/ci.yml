name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "jobs=$(.ci/run-steps --jobs check)" >> "$GITHUB_OUTPUT"

  # Formatters and warnings differ between releases of Swift, so only the tested one runs `make check`.
  check:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.plan.outputs.jobs) }}
    uses: ./.github/workflows/debian.yml
    with:
      name: check-${{ matrix.job }}
      command: make check STEPS=${{ matrix.job }}

  linux:
    name: Debian on ${{ matrix.runner }}, ${{ matrix.swift }} Swift
    strategy:
      fail-fast: false
      matrix:
        include:
          - { swift: oldest, runner: ubuntu-24.04, image: "swift:6.2.0-bookworm", command: make demo embedding test SHOAL_NO_SKIPS=1 }
          - { swift: tested, runner: ubuntu-24.04-arm, image: "swift:6.3.1-bookworm", command: make demo embedding test }
          - { swift: newest, runner: ubuntu-24.04, image: "swift:6.4.0-bookworm", command: make demo install swiftbuild test }
    uses: ./.github/workflows/debian.yml
    with:
      name: test
      runner: ${{ matrix.runner }}
      image: ${{ matrix.image }}
      command: ${{ matrix.command }}

  macos:
    name: ${{ matrix.runner }}, ${{ matrix.swift }} Swift
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { swift: oldest, runner: macos-15, xcode: Xcode_26.0.1 }
          - { swift: newest, runner: macos-26, xcode: Xcode }
    env:
      DEVELOPER_DIR: /Applications/${{ matrix.xcode }}.app/Contents/Developer
    steps:
      - uses: actions/checkout@v5
      - run: brew install libsodium pkg-config
      - run: make demo embedding test
      - name: Join at the default address, 0.0.0.0, and beyond loopback
        run: .ci/try-default-address .build/release/shoal

  workflow:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: docker://rhysd/actionlint:1.7.7
