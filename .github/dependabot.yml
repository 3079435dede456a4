# design/releasing.md#dependencies
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: deps
    groups:
      npm-minor:
        update-types: [minor, patch]
    ignore:
      # These types must match the oldest supported Node.js.
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] }
      # Existing data opens only with its own major version of PostgreSQL.
      - { dependency-name: "@embedded-postgres/*", versions: [">=19.0.0-0"] }

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: weekly
    commit-message:
      prefix: ci
    groups:
      actions-minor:
        update-types: [minor, patch]

  - package-ecosystem: docker
    directories: [/deploy/docker, /deploy/docker/haproxy, /test/deployment/hosts]
    schedule:
      interval: weekly
    commit-message:
      prefix: docker
    groups:
      docker-minor:
        update-types: [minor, patch]
    ignore:
      # Another glibc may sort text differently, which would corrupt existing indexes.
      - { dependency-name: debian, update-types: ["version-update:semver-major"] }
      # The image has the major version that the packages bundle: packaging/metadata.ts
      - { dependency-name: node, update-types: ["version-update:semver-major"] }
