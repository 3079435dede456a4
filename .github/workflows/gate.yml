name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.script }}, PostgreSQL ${{ matrix.postgres }}, Node.js ${{ matrix.node }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          # Node.js 20 is the oldest supported version. The packages and the image ship 24.
          - { script: test, postgres: 19, node: 20 }
          - { script: test, postgres: 19, node: 24 }
          - { script: "test:long", postgres: 19, node: 24 }
          - { script: "test:gate", postgres: 15, node: 24 }
          - { script: "test:gate:image", postgres: 15, node: 24 }
          - { script: "test:gate:newest", postgres: 19, node: 24 }
          - { script: "test:gate:tools", postgres: 18, node: 24 }
          - { script: "test:smoke", postgres: 19, node: 26 }
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build released versions from the history.
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          node: ${{ matrix.node }}
          postgres: ${{ matrix.postgres }}
      # As root, so that the tests of mounts, loop devices and privileges are not skipped.
      - run: sudo -E env "PATH=$PATH" npm run -s ${{ matrix.script }}
