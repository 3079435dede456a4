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
          - { script: "test:gate:image", postgres: 15 }
          - { script: "test:gate:newest", postgres: 19 }
          - { script: "test:gate:tools", postgres: 18 }
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the last release from the history.
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          postgres: ${{ matrix.postgres }}
      # As root, so that the tests of mounts, loop devices and privileges are not skipped.
      - run: sudo -E env "PATH=$PATH" npm run -s ${{ matrix.script }}

  rotation:
    name: Affected and rotating tests, PostgreSQL ${{ matrix.postgres }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 18]
    env:
      # The first push of a branch has no previous commit.
      BASE: ${{ github.event.pull_request.base.sha || (!github.event.created && github.event.before) || 'HEAD' }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          postgres: ${{ matrix.postgres }}
      - uses: ./.github/actions/packaging
      - run: sudo -E env "PATH=$PATH" npm run -s test:rotation -- --run "$GITHUB_RUN_NUMBER" --base "$BASE" --seconds 4200
