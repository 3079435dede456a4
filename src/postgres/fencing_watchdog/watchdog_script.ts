/**
 * The fencing watchdog, written in bash to keep it small, since one runs next to every sidecar.
 *
 * Each line on standard input is `UNTIL GRACE ACTION RECORD`:
 * - UNTIL: how long PostgreSQL may run without another line, in milliseconds since boot.
 * - GRACE: the additional milliseconds that a live sidecar gets to renew. It may have been frozen together with the
 *   watchdog, or be stopping PostgreSQL itself.
 * - ACTION: what happens at the deadline, see `ExpiryAction`.
 * - RECORD: the restart record, or `-` if there is none. If it ends with a colon, the JSON of the last `facts JSON`
 *   completes it. Without those facts, no sidecar can take over a suspended server.
 *
 * `until MS` announces that the sidecar is exiting, and `off` that the watchdog is no longer needed. End of input means
 * that the sidecar has died. The watchdog then writes the record for the next sidecar, in the background so that a hung
 * disk cannot delay fencing.
 *
 * `postmaster PID:START_TICKS` identifies the current postmaster. While that process exists, it and its children are
 * found through /proc alone, because the disk may have failed or may hang. Only afterwards are processes matched by
 * their working directory. The log line is written in the background for the same reason.
 *
 * To suspend, the watchdog sends SIGSTOP to the postmaster and then to its children, and repeats that while the
 * suspension lasts. It sends SIGCONT once a leader's deadline is in the future again. `suspended` reports that another
 * process may have stopped the server.
 *
 * To fence, the watchdog stops PostgreSQL as `fence` does: SIGQUIT, then SIGKILL, to the children first, while
 * the postmaster is frozen. It then starts the script in QUORATE_AFTER_FENCING, with the ROLE of the last `role ROLE`.
 *
 * Time comes from /proc/uptime, which includes suspension and ignores wall clock changes. `read -t` uses the wall clock
 * and may time out early, in which case the partial line is kept. The watchdog drains its pipe before firing, so if it
 * was frozen itself, it first sees the latest renewal. New input also aborts fencing in progress, because the sidecar
 * always writes before it starts the next server.
 */
const WATCHDOG_SCRIPT = `
trap '' USR1
data=$1 record_file=$2 until=$3 grace=$4 action=$5 record=$6 postmaster=$7 role=$8 limit=$9
gone= part= facts= suspended= fence_at= grace_ends= now=0 slice=0
exec 3<> <(:)
nap() { read -r -t "$1" -u 3 _; }
list() {
  all=() roots=() others=()
  local path pid name fields known=
  declare -A parents=()
  for path in /proc/[0-9]*; do
    { read -r name < "$path/comm"; } 2>/dev/null && [[ $name == postgres || $name == postmaster ]] || continue
    { read -r -a fields < "$path/stat"; } 2>/dev/null && [[ \${fields[2]} != [ZX] ]] || continue
    parents[\${fields[0]}]=\${fields[3]}
    [[ \${fields[0]}:\${fields[21]} == "$postmaster" ]] && known=\${fields[0]}
  done
  for pid in "\${!parents[@]}"; do
    if [[ -n $known ]]; then
      [[ $pid == "$known" || \${parents[$pid]} == "$known" ]]
    else
      [[ /proc/$pid/cwd -ef $data ]]
    fi || unset "parents[$pid]"
  done
  all=("\${!parents[@]}")
  for pid in "\${all[@]}"; do
    if [[ -n \${parents[\${parents[$pid]}]:-} ]]; then others+=("$pid"); else roots+=("$pid"); fi
  done
}
send() {
  local name=$1
  shift
  for pid; do kill -"$name" "$pid" 2>/dev/null; done
}
has_input() { [[ -z $gone ]] && read -r -t 0; }
report() {
  local at
  TZ=UTC printf -v at '%(%Y-%m-%dT%H:%M:%S)T'
  printf '{%s,"time":"%s.%.3sZ","msg":"%s: the fencing watchdog is %s PostgreSQL in %s"}\\n' \\
    "$1" "$at" "\${EPOCHREALTIME#*[.,]}" "$2" "$3" "$data" >&2
}
read_postmaster() {
  { read -r -a stat < "/proc/\${postmaster%:*}/stat"; } 2>/dev/null &&
    [[ \${stat[0]}:\${stat[21]} == "$postmaster" && \${stat[2]} != [ZX] ]]
}
signal_children() {
  local file=/proc/\${stat[0]}/task/\${stat[0]}/children
  others=()
  if [[ -e $file ]]; then read -r -a others < "$file"; else list; fi
  send "$1" "\${others[@]}"
}
# Fails if the postmaster has exited. Its list of children is complete only once it has stopped.
suspend_server() {
  suspended=1
  for _ in {1..20}; do
    read_postmaster && kill -STOP "\${stat[0]}" || return 1
    signal_children STOP
    [[ \${stat[2]} == [Tt] ]] && break
    nap 0.002
  done
  read_postmaster
}
resume_server() {
  suspended=
  read_postmaster || return
  signal_children CONT
  send CONT "\${stat[0]}"
}
finish() {
  [[ -z $QUORATE_AFTER_FENCING ]] || (eval "$QUORATE_AFTER_FENCING") </dev/null &>/dev/null &
  exit "$1"
}
# Returns without fencing if the sidecar sends another line.
fire() {
  list
  has_input && return
  (( \${#all[@]} )) || finish 0
  send QUIT "\${roots[@]}"
  report '"level":"warn","mark":"fuse_burnt"' "$1" stopping &
  for _ in {1..5}; do has_input && return; nap 0.02; done
  for _ in {1..500}; do
    list
    has_input && return
    (( \${#all[@]} )) || finish 0
    send STOP "\${roots[@]}"
    send KILL "\${others[@]}" "\${roots[@]}"
    nap 0.02
  done
  finish 1
}
# /proc/uptime has a resolution of 10 ms. If it becomes unreadable, add the time spent waiting instead.
read_uptime() {
  local up
  if { read -r up _ < /proc/uptime; } 2>/dev/null && [[ $up == *.?? ]]; then now=$(( 10#\${up/./}0 )); else (( now += slice )); fi
}
wait_until() {
  gone=1 slice=20
  while read_uptime; (( now < $1 )); do nap 0.02; done
}
# Returns at once, unless it fences.
expire() {
  [[ $action == ignore ]] && return
  local was=$suspended
  if [[ $action == fence ]] || ! suspend_server; then fire "$1"; return; fi
  if [[ -z $was && $until != 0 ]]; then report '"level":"warn","mark":"watchdog_suspended"' "$1" suspending & fi
  # A sidecar that has reported the expiry enforces the limit first, and logs the cause.
  [[ -n $fence_at ]] || fence_at=$(( now + limit + (until == 0 && !gone ? 500 : 0) ))
  [[ $action == hold ]] || (( now < fence_at )) || fire "$1"
}
sidecar_died() {
  local reason="the sidecar exited unexpectedly"
  read_uptime
  [[ $action == ignore ]] && until=$(( now + limit )) action=fence
  # No successor is elected while elections are paused, so the next sidecar may take longer.
  [[ $action == hold ]] && action=suspend fence_at= limit=$(( limit * 10 ))
  if [[ $record == *: ]]; then record+="$facts}"; else action=fence; fi
  # The trailing newline marks the record as complete.
  [[ $record != - ]] && { printf '%s\\n' "$record" > "$record_file"; } 2>/dev/null &
  wait_until "$until"
  while :; do expire "$reason"; wait_until $(( now + 100 )); done
}
while :; do
  read_uptime
  slice=$(( until - now ))
  if has_input; then :
  elif (( slice > 0 )); then
    [[ -n $suspended && $role == primary ]] && { resume_server; continue; }
  elif (( grace > 0 )) && [[ -z $suspended ]]; then
    [[ -n $grace_ends ]] || grace_ends=$(( now + grace ))
    slice=$(( grace_ends - now ))
    (( slice > 0 )) || { grace=0; continue; }
  else
    if (( until == 0 )); then expire "the lease has expired"; else expire "the sidecar did not renew the deadline in time"; fi
    slice=100
  fi
  (( slice < 1000 )) || slice=1000
  (( slice > 0 )) || slice=1
  printf -v left '%d.%03d' $(( slice / 1000 )) $(( slice % 1000 ))
  IFS= read -r -t "$left" line
  read_status=$?
  line=$part$line part=
  if (( read_status > 128 )); then
    part=$line
    continue
  fi
  (( read_status == 0 )) || sidecar_died
  [[ $line == off ]] && exit 0
  [[ $line == "postmaster "* ]] && { postmaster=\${line#postmaster }; continue; }
  [[ $line == "role "* ]] && { role=\${line#role }; continue; }
  [[ $line == "facts "* ]] && { facts=\${line#facts }; continue; }
  [[ $line == suspended ]] && { suspended=1; continue; }
  if [[ $line == "until "* ]]; then
    read_uptime
    [[ -n $suspended && $role == primary ]] && (( now < until )) && resume_server
    wait_until "\${line#until }"
    fire "the sidecar did not restart in time"
  fi
  until=\${line%% *} line=\${line#* } fence_at= grace_ends=
  grace=\${line%% *} line=\${line#* }
  action=\${line%% *} record=\${line#* }
done
`;

/**
 * The bash arguments that precede the data directory, the record path, the first line, the postmaster, the role and the
 * suspension limit.
 * `-p` disables BASH_ENV. `--norc` disables ~/.bashrc, which bash would read because it mistakes the Node.js pipe for a remote login.
 */
export const WATCHDOG_ARGUMENTS: readonly string[] = ["--norc", "-p", "-c", WATCHDOG_SCRIPT, "quorate-fuse"];
