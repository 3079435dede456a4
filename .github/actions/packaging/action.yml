name: Install the packaging tools
description: Installs the programs that `npm run package` and its tests need.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - shell: bash
      run: |
        sudo apt-get update -qq
        sudo apt-get install -qq -y --no-install-recommends binutils docker-registry lintian rpm \
          gcc libc6-dev gcc-aarch64-linux-gnu libc6-dev-arm64-cross
        # The tests start their own registry, and docker-compose.yml needs this one's port.
        sudo systemctl stop docker-registry
