# shellcheck shell=sh
# shellcheck disable=SC2154 # dual_archiver.ts prepends push1, push2, suspended1, suspended2 and push_seconds.
#
# Pushes the WAL file $1 to two repositories, and succeeds only if one has stored it. A suspended one is still tried if
# the other fails. `timeout` leaves the archiver's process group, so the signals of a shutdown or of fencing are
# forwarded to it.
file=$1
bytes=$(wc -c <"$file") || exit 1
pid1=
trap 'kill $pid1 $! 2>/dev/null; exit 1' INT QUIT TERM
start() { timeout -s KILL $((push_seconds + bytes / 1048576)) sh -c "$1" sh "$file" & }
push() { start "$1"; wait $!; }
suspend_one() { rm -f "$2"; basename "$file" >"$1"; exit 0; }
if [ -e "$suspended1" ]; then
  push "$push2" && exit 0
  push "$push1" && suspend_one "$suspended2" "$suspended1"
elif [ -e "$suspended2" ]; then
  push "$push1" && exit 0
  push "$push2" && suspend_one "$suspended1" "$suspended2"
else
  start "$push1"
  pid1=$!
  push "$push2"
  status2=$?
  wait $pid1
  case $?:$status2 in
    0:0) exit 0 ;;
    0:*) suspend_one "$suspended2" "$suspended1" ;;
    *:0) suspend_one "$suspended1" "$suspended2" ;;
  esac
fi
exit 1
