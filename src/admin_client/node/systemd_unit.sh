# shellcheck shell=sh
#
# Runs as root, and controls the unit $1 for systemd_unit.ts. Each input line is a command. The response is the output
# of systemctl, a newline, the exit status and a NUL.
#
# `stop` sends SIGHUP first, because a unit file copied from 0.4.0 would leave PostgreSQL running.
while read -r order; do
  case $order in
    pid) systemctl show --property=MainPID --value "$1" ;;
    stop) systemctl kill --kill-who=main --signal=HUP "$1" && systemctl stop "$1" ;;
    restart) systemctl restart "$1" ;;
    start) systemctl start "$1" ;;
    *) exit 1 ;;
  esac </dev/null 2>&1
  printf '\n%s\0' "$?"
done
