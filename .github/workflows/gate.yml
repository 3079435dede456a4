name: Gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.script }}, PostgreSQL ${{ matrix.postgres }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { script: test, postgres: 19 }
          - { script: "test:long", postgres: 19 }
          - { script: "test:gate", postgres: 15 }
          - { script: "test:gate:newest", postgres: 19 }
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build released versions from the history.
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          node: 20
          postgres: ${{ matrix.postgres }}
      # As root, so that the tests of mounts, loop devices and privileges are not skipped.
      - run: sudo -E env "PATH=$PATH" npm run -s ${{ matrix.script }}
