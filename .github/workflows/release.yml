name: Release

on:
  push:
    tags: ["v[0-9]*", "[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: ./.github/actions/packaging
      - run: npm ci --no-audit --no-fund
      - run: npm run -s release -- --tag "$GITHUB_REF_NAME" --image 15 16 17 18 19
      - run: npm run -s test:packages
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release
          compression-level: 0
          if-no-files-found: error

  # The arm64 packages are built on amd64, so this is the first time that they run.
  arm64:
    needs: build
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 20
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y postgresql ./quorate_*_arm64.deb
      - run: quorate demo

  # A separate job, so that no dependency of the build runs with write access.
  draft:
    needs: [build, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." ./*
