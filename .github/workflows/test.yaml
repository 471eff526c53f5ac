name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  quick:
    name: make test (${{ matrix.image }}, ${{ matrix.runner }})
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        # The minimum Rust version on Debian 12, and the newest on Debian 13.
        image: ["rust:1.100-bookworm", "rust:1-trixie"]
    runs-on: ${{ matrix.runner }}
    container:
      image: ${{ matrix.image }}
      options: --init
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: make test

  all:
    name: .ci/run
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # Some tests create namespaces and mount file systems.
      options: --init --privileged --shm-size 2g
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: git config --global --add safe.directory "$PWD" && rustup component add clippy rustfmt
      - run: .ci/run

  macos:
    name: make build (macOS)
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: rustup update stable && brew install rocksdb
      - run: make build
