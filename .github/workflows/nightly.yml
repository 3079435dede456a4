name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    name: PostgreSQL ${{ matrix.postgres }}, shard ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 16, 17, 18, 19]
        shard: [1/2, 2/2]
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the last release from the history.
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          postgres: ${{ matrix.postgres }}
      # As root, so that the tests of mounts, loop devices and privileges are not skipped.
      - run: sudo -E env "PATH=$PATH" npm run -s test:all -- --project smoke --project pg --project alone --shard ${{ matrix.shard }}

  # These do not depend on the installed PostgreSQL.
  once:
    name: Project ${{ matrix.project }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        project: [unit, long, containers]
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: ./.github/actions/setup
        with:
          postgres: 18
      - uses: ./.github/actions/packaging
      - run: sudo -E env "PATH=$PATH" npm run -s test:all -- --project ${{ matrix.project }}

  search:
    name: npm run ${{ matrix.script }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # The simulator starts at a random seed, and prints the seeds that fail.
        script: ["sim -- --minutes 60", "spec -- --full"]
    steps:
      - uses: actions/checkout@v6
      - uses: ./.github/actions/setup
        with:
          postgres: 18
      - run: npm run -s ${{ matrix.script }}

  # npm audit reads package-lock.json, so nothing is installed.
  advisories:
    name: Security advisories
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Packages that Quorate ships, at any severity
        run: npm audit --omit=dev --audit-level=low
      - name: All packages, at high or critical severity
        if: ${{ !cancelled() }}
        run: npm audit --audit-level=high

  kubernetes:
    name: Kubernetes
    # The runner's image includes kind, kubectl and Helm.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      QUORATE_TEST_KUBERNETES_IMAGE: quorate:test
      QUORATE_TEST_KUBERNETES_RELEASED_IMAGE: quorate:released
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit --no-fund
      - uses: ./.github/actions/packaging
      - run: docker build -f deploy/docker/Dockerfile -t "$QUORATE_TEST_KUBERNETES_IMAGE" .
      - run: git archive ad5addc4e | docker build -f deploy/docker/Dockerfile -t "$QUORATE_TEST_KUBERNETES_RELEASED_IMAGE" -
      # Four nodes on one kernel can exceed the default limits.
      - run: sudo sysctl fs.inotify.max_user_instances=1024 fs.inotify.max_user_watches=524288
      - run: kind create cluster --config test/deployment/kubernetes/cluster/kind.yaml --wait 5m
      - run: kind load docker-image --name quorate "$QUORATE_TEST_KUBERNETES_IMAGE" "$QUORATE_TEST_KUBERNETES_RELEASED_IMAGE"
      - run: npm run -s test:kubernetes

  # The demo needs /proc. The quick start must get as far as reporting that, and must leave nothing behind.
  macos:
    name: Demo on macOS
    runs-on: macos-15
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit --no-fund
      - name: The demo reports that the platform is not supported
        run: |
          status=0
          npm run -s demo -- --dir "$RUNNER_TEMP/demo" -o json 2>error.log || status=$?
          cat error.log
          test "$status" = 1
          grep -q unsupported_platform error.log
          test ! -e "$RUNNER_TEMP/demo"
