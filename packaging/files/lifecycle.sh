# Shared by the maintainer scripts of the .deb and the .rpm. See design/releasing.md
lib=/usr/lib/quorate

has_systemd() { [ -d /run/systemd/system ]; }

# Whether a command line contains the text $1. Unlike /proc/PID/exe, command lines are readable without CAP_SYS_PTRACE,
# and they include helper processes that will run node later. The text is piped so that grep does not find itself.
# Without /proc, as in a chroot, every version counts as used.
is_in_use() {
  [ -e /proc/self/cmdline ] || return 0
  echo "$1" | grep -qsaF -f - /proc/[0-9]*/cmdline
}

# Deletes each version that no process uses, except those in $1 and $2.
remove_unused_versions() {
  for dir in "$lib"/versions/*; do
    if [ ! -d "$dir" ] || [ "$dir" = "$1" ] || [ "$dir" = "$2" ] || is_in_use "$dir/"; then continue; fi
    rm -rf "$dir"
  done
}

# The package manager deletes the old files at an upgrade, but a running process loads modules and starts node long
# after its own start. Processes therefore run from hard links that the package manager does not own.
activate_version() {
  previous=$(readlink -f "$lib/current")
  install -d -m 755 "$lib/versions"
  new=$(mktemp -d "$lib/versions/@VERSION@.XXXXXX")
  cp -al "$lib/package/." "$new"
  chmod 755 "$new"
  "$new/runtime/bin/node" "$new/dist/fill_compile_cache.js" ||
    echo "warning: could not fill the compile cache. Quorate works without it, but starts more slowly." >&2
  # After a power loss, the link must not point to an incomplete directory.
  find "$new" "$lib/versions" -type d -exec sync {} +
  ln -sfn "versions/${new##*/}" "$lib/current.new"
  mv -T "$lib/current.new" "$lib/current"
  # The previous version stays: a launcher may have resolved the link without having started node yet.
  remove_unused_versions "$(readlink -f "$new")" "$previous"
}

warn_about_other_installations() {
  if [ -e /usr/local/bin/quorate ] && [ "$(readlink -f /usr/local/bin/quorate)" != "$(readlink -f /usr/bin/quorate)" ]; then
    echo "warning: /usr/local/bin/quorate precedes the packaged /usr/bin/quorate in PATH." \
      "Hint: remove that installation after restarting the services that run from it." >&2
  fi
  if [ -d /usr/lib/node_modules/quorate ]; then
    echo "warning: /usr/lib/node_modules/quorate contains an installation from npm." \
      "Hint: delete that directory after restarting the services that run from it." \
      "Do not run npm uninstall, which also deletes the packaged /usr/bin/quorate." >&2
  fi
  for unit in quorate.service quorate@.service quorate-pooler.service; do
    # A masked unit is a link to /dev/null, and is not a copy.
    [ -f "/etc/systemd/system/$unit" ] || continue
    echo "warning: /etc/systemd/system/$unit overrides the packaged unit." \
      "Hint: move your changes to a drop-in file, delete the copy, and run systemctl daemon-reload." \
      "Then run systemctl reenable for each unit that was enabled." >&2
  done
}

reload_systemd() {
  if has_systemd; then
    systemctl daemon-reload || echo "warning: could not reload systemd. Hint: run systemctl daemon-reload." >&2
  fi
}

after_install() {
  activate_version
  reload_systemd
  warn_about_other_installations
  if [ -e /proc/self/cmdline ] && is_in_use "$lib/versions/"; then
    echo "Running Quorate processes keep their version until they restart. Restart one node at a time."
  fi
}

# Prints the units that match the patterns and depend on this package, by their unit file or by their process.
packaged_units() {
  loaded=$(systemctl list-units --all --plain --no-legend --full "$@") || return
  echo "$loaded" | while read -r unit _; do
    [ -n "$unit" ] || continue
    pid=$(systemctl show --property=MainPID --value "$unit")
    case $(systemctl show --property=FragmentPath --value "$unit") in
      /usr/lib/systemd/* | /lib/systemd/*) echo "$unit" ;;
      *) if grep -qsaF "$lib/versions/" "/proc/$pid/cmdline"; then echo "$unit"; fi ;;
    esac
  done
}

has_postgres_process() {
  for file in $(grep -lsF "/$1" /proc/[0-9]*/cgroup); do
    if grep -qsxE 'postgres|postmaster' "${file%cgroup}comm"; then return 0; fi
  done
  return 1
}

# A stopped unit may still contain PostgreSQL, until the fencing watchdog stops it.
wait_for_postgres_to_stop() {
  seconds=60
  while has_postgres_process "$1"; do
    if [ "$seconds" -eq 0 ]; then
      echo "could not remove quorate: the PostgreSQL server of $1 is still running. Hint: see systemctl status $1." >&2
      return 1
    fi
    seconds=$((seconds - 1))
    sleep 1
  done
}

# A service must not outlive its unit file, whatever policy-rc.d allows: systemd would lose KillMode=process, and later
# send SIGTERM to every backend, which makes commits without a quorum visible. A failure here cancels the removal.
before_removal() {
  if has_systemd; then
    sidecars=$(packaged_units quorate.service 'quorate@*.service')
    pooler=$(packaged_units quorate-pooler.service)
    for unit in $sidecars; do
      # SIGHUP makes a leader switch over, and shuts PostgreSQL down. A unit copied from 0.4.0 sends only SIGTERM.
      if [ "$(systemctl show --property=MainPID --value "$unit")" != 0 ]; then
        echo "Stopping $unit and its PostgreSQL server."
        systemctl kill --kill-who=main --signal=HUP "$unit"
      fi
      systemctl stop "$unit"
      wait_for_postgres_to_stop "$unit"
    done
    # The pooler agent stops last, because it pauses clients during the switchover.
    if [ -n "$pooler" ]; then systemctl stop "$pooler"; fi
  fi
  if command -v systemctl >/dev/null; then
    for unit in quorate.service quorate@.service quorate-pooler.service; do
      [ -e "/etc/systemd/system/$unit" ] || systemctl --quiet --no-reload disable "$unit"
    done
  fi
}

after_removal() {
  rm -f "$lib/current" "$lib/current.new"
  remove_unused_versions "" ""
  for dir in "$lib/versions" "$lib"; do
    [ ! -d "$dir" ] || rmdir --ignore-fail-on-non-empty "$dir"
  done
  if [ -d "$lib/versions" ]; then
    echo "warning: $lib/versions is kept, because a process may still use it. Hint: stop the process, then delete $lib." >&2
  fi
  reload_systemd
}
