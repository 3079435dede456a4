/**
 * The program of the fuse: a small bash script, since one sleeps beside every sidecar.
 *
 * Each line on its standard input is `UNTIL GRACE RECORD`:
 * - UNTIL: Postgres may run until then without another line, in ms since the boot of the machine.
 * - GRACE: after that, a sidecar that still lives has so many ms to write first. It may have been frozen together with
 *   the fuse, or be stopping Postgres itself.
 * - RECORD: the restart record, `-` if there is none.
 *
 * `until MS` says that the sidecar leaves, and `off` that the fuse is no longer needed. If the input ends, the sidecar
 * is dead. The fuse then writes the record for the next sidecar, in the background: a hanging disk must not delay it.
 *
 * `postmaster PID:START_TICKS` names the current postmaster. While that process exists, it and its children are found in
 * /proc alone, because the disk may have failed or may hang. Only afterwards are processes matched by their working
 * directory. The log line is written in the background for the same reason.
 *
 * When the time is over, the fuse stops Postgres as `fence` does: SIGQUIT, then SIGKILL to the children first, while
 * the postmaster is frozen.
 *
 * The script compares times with /proc/uptime, so a suspension counts, and a changed wall clock does not. `read -t`
 * goes by the wall clock: it may end too early, and then keeps the part of the line that it has read. The fuse reads
 * its pipe to the end before it fires: if it was frozen itself, it first hears that its sidecar lives. It also stops
 * firing when it hears so, since the sidecar starts the next Postgres only after it has written.
 */
const FUSE_SCRIPT = `
trap '' USR1
data=$1 record_file=$2 until=$3 grace=$4 record=$5 postmaster=$6
gone= part= now=0 slice=0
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
sidecar_speaks() { [[ -z $gone ]] && read -r -t 0; }
report() {
  local at
  TZ=UTC printf -v at '%(%Y-%m-%dT%H:%M:%S)T'
  printf '{"level":"warn","time":"%s.%.3sZ","mark":"fuse_burnt","msg":"%s: the fuse stops Postgres in %s"}\\n' \\
    "$at" "\${EPOCHREALTIME#*[.,]}" "$1" "$data" >&2
}
# Returns if the sidecar writes meanwhile.
fire() {
  list
  (( \${#all[@]} )) || exit 0
  sidecar_speaks && return
  send QUIT "\${roots[@]}"
  report "$1" &
  for _ in {1..5}; do sidecar_speaks && return; nap 0.02; done
  for _ in {1..500}; do
    list
    (( \${#all[@]} )) || exit 0
    sidecar_speaks && return
    send STOP "\${roots[@]}"
    send KILL "\${others[@]}" "\${roots[@]}"
    nap 0.02
  done
  exit 1
}
# /proc/uptime counts hundredths of a second. If it cannot be read any more, add the time that was waited.
read_uptime() {
  local up
  if { read -r up _ < /proc/uptime; } 2>/dev/null && [[ $up == *.?? ]]; then now=$(( 10#\${up/./}0 )); else (( now += slice )); fi
}
fire_at() {
  gone=1 slice=20
  while read_uptime; (( now < $1 )); do nap 0.02; done
  fire "$2"
}
while :; do
  read_uptime
  slice=$(( until - now ))
  if (( slice <= 0 )) && ! sidecar_speaks; then
    if (( grace > 0 )); then
      until=$(( now + grace )) grace=0
      continue
    fi
    fire "its sidecar has not prolonged the time that Postgres may run"
  fi
  (( slice < 1000 )) || slice=1000
  (( slice > 0 )) || slice=1
  printf -v left '%d.%03d' $(( slice / 1000 )) $(( slice % 1000 ))
  IFS= read -r -t "$left" line
  heard=$?
  line=$part$line part=
  if (( heard > 128 )); then
    part=$line
    continue
  fi
  if (( heard != 0 )); then
    # The newline at the end tells the reader that the record is complete.
    [[ $record != - ]] && { printf '%s\\n' "$record" > "$record_file"; } 2>/dev/null &
    fire_at "$until" "its sidecar is gone"
  fi
  [[ $line == off ]] && exit 0
  [[ $line == "postmaster "* ]] && { postmaster=\${line#postmaster }; continue; }
  [[ $line == "until "* ]] && fire_at "\${line#until }" "its sidecar did not come back"
  until=\${line%% *} line=\${line#* }
  grace=\${line%% *} record=\${line#* }
done
`;

/**
 * The arguments of bash before the data directory, the path of the record, the first line and the postmaster.
 * Neither BASH_ENV (`-p`)
 * nor ~/.bashrc (`--norc`) runs before the script: bash takes Node's pipe for a remote login, and would read ~/.bashrc.
 */
export const FUSE_ARGUMENTS: readonly string[] = ["--norc", "-p", "-c", FUSE_SCRIPT, "quorate-fuse"];
