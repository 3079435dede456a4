name: Release

on:
  push:
    tags: ["v[0-9]*", "[0-9]*"]

permissions:
  contents: read

env:
  RELEASE_REGISTRY: ${{ vars.RELEASE_REGISTRY }}
  IMAGES: 15 16 17 18 19 16-upgrade 17-upgrade 18-upgrade 19-upgrade

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  # On a native runner, because the image's build compiles C and runs Node.js.
  arm64-images:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: >-
          npm run -s release -- --tag "$GITHUB_REF_NAME" --registry "$RELEASE_REGISTRY" --repository "$GITHUB_REPOSITORY"
          --only-images --image $IMAGES
      - uses: actions/upload-artifact@v6
        with:
          name: arm64-images
          path: release
          compression-level: 0
          if-no-files-found: error

  build:
    needs: arm64-images
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: ./.github/actions/packaging
      - run: npm ci --no-audit --no-fund
      - name: Download the newest release of the bundled Node.js major version
        shell: bash
        run: |
          version=$(node --import tsx packaging/node_version.ts)
          url="https://nodejs.org/dist/latest-v${version%%.*}.x"
          mkdir "$RUNNER_TEMP/node"
          cd "$RUNNER_TEMP/node"
          curl -fsS --max-time 60 "$url/SHASUMS256.txt" | grep -E 'linux-(x64|arm64)\.tar\.xz$' >sums
          while read -r _ file; do curl -fsS --max-time 300 -O "$url/$file"; done <sums
          sha256sum --check sums
          mkdir amd64 arm64
          tar -xf node-*-x64.tar.xz --strip-components=1 -C amd64
          tar -xf node-*-arm64.tar.xz --strip-components=1 -C arm64
      - uses: actions/download-artifact@v7
        with:
          name: arm64-images
          path: ${{ runner.temp }}/images
      - run: >-
          npm run -s release -- --tag "$GITHUB_REF_NAME" --registry "$RELEASE_REGISTRY" --repository "$GITHUB_REPOSITORY"
          --runtimes "$RUNNER_TEMP/node" --add-images "$RUNNER_TEMP/images" --image $IMAGES
      - run: npm run -s test:packages
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          compression-level: 0
          if-no-files-found: error

  # The package tests build their own packages, so this is the first time that the released ones run.
  demo:
    needs: build
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y postgresql ./quorate_*_${{ matrix.arch }}.deb
      - run: quorate demo

  # Each archive that will be pushed must start a cluster and fail over.
  images:
    needs: build
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - shell: bash
        run: |
          for archive in quorate-image-*-${{ matrix.arch }}.tar.gz; do
            image=$(docker load --quiet --input "$archive" | sed -n 's/^Loaded image: //p')
            docker run --rm --pull never "$image" demo
          done

  # Of the dependencies, only tsx and the option parser run with write access to the registry.
  publish:
    needs: [gate, build, demo, images]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: release
      - name: Log in to the registry
        env:
          USERNAME: ${{ vars.RELEASE_REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.RELEASE_REGISTRY_PASSWORD || (vars.RELEASE_REGISTRY_IS_GITHUB == 'true' && github.token) || '' }}
        run: |
          if [ -z "$PASSWORD" ]; then
            echo "::error::could not log in to $RELEASE_REGISTRY: the secret RELEASE_REGISTRY_PASSWORD is not set." \
              "Hint: for GitHub's own registry, set the variable RELEASE_REGISTRY_IS_GITHUB to true instead."
            exit 1
          fi
          docker login "$RELEASE_REGISTRY" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
          helm registry login "$RELEASE_REGISTRY" --username "$USERNAME" --password-stdin <<<"$PASSWORD"
      - run: >-
          npm run -s release -- --tag "$GITHUB_REF_NAME" --registry "$RELEASE_REGISTRY" --repository "$GITHUB_REPOSITORY"
          --publish >OCI_DIGESTS
      - uses: actions/upload-artifact@v6
        with:
          name: digests
          path: OCI_DIGESTS
          if-no-files-found: error

  # A separate job, so that no dependency of the build can sign, or write to the repository.
  draft:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: actions/download-artifact@v7
        with:
          name: digests
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: OCI_DIGESTS
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." ./*
