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
  linux:
    name: Debian on ${{ matrix.runner }}, ${{ matrix.swift }} Swift
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          # Formatters and warnings differ between releases of Swift, so only the tested one runs `make check`.
          - { swift: oldest, runner: ubuntu-24.04, image: "swift:6.2.0-bookworm", command: make demo embedding test SHOAL_NO_SKIPS=1 }
          - { swift: tested, runner: ubuntu-24.04, image: "swift:6.3.1-bookworm", command: .ci/run }
          - { swift: tested, runner: ubuntu-24.04-arm, image: "swift:6.3.1-bookworm", command: make demo embedding test }
          - { swift: newest, runner: ubuntu-24.04, image: "swift:6.4.0-bookworm", command: make demo install swiftbuild test }
    container:
      image: ${{ matrix.image }}
      # The field tests make network namespaces.
      options: --privileged
    steps:
      - run: apt-get update && apt-get install --yes make git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the last release is built from the history
      - run: git config --global --add safe.directory '*'
      - run: swift --version > swift-version.log
      - uses: actions/cache@v4
        with:
          path: ~/.cache/shoal
          key: builds-${{ runner.arch }}-${{ hashFiles('Makefile', 'Package.swift', '.ci/api', '.ci/install-field', 'swift-version.log') }}-${{ github.sha }}
          restore-keys: builds-${{ runner.arch }}-${{ hashFiles('Makefile', 'Package.swift', '.ci/api', '.ci/install-field', 'swift-version.log') }}-
      - run: ${{ matrix.command }}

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
