#!/bin/sh
# Runs Quorate on its private Node.js runtime.
# Symbolic links are resolved once, so that a process keeps using one version while an upgrade installs another.
self=$(command -p readlink -f -- "$0")
home=$(command -p readlink -f -- "${self%/*}/../@APPLICATION@")
if [ ! -x "$home/runtime/bin/node" ]; then
  echo "could not start quorate: $home/runtime/bin/node is missing or not executable. Hint: install Quorate again." >&2
  exit 1
fi
# exec keeps the process ID, which systemd signals.
exec "$home/runtime/bin/node" "$home/bin/quorate" "$@"
