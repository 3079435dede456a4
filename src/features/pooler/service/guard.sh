# shellcheck shell=bash
#
# Resumes PgBouncer's clients if the pooler agent dies or hangs. The arguments are the PID and the start time of
# PgBouncer, and the command that resumes the databases that are appended to it (resume_databases.cjs).
#
# The agent (guard.ts) sends these lines to standard input, each ended by CR LF:
#
#   hold SECONDS    Resume after this time without another line, or at the end of input.
#   database NAME   This database is about to be paused.
#   reload          A setting is about to be changed on the console, which a reload reverts.
#   free            The agent has resumed the clients itself.

# systemd stops all processes of a unit together, and the guard must exit last.
trap '' TERM INT HUP
pid=$1 began=$2 hold='' reload='' databases=() partial_line=''
shift 2
resume_databases=("$@")

resume() {
  local stat
  hold=
  read -r stat < "/proc/$pid/stat" || exit 0
  # shellcheck disable=SC2086 # The fields are split on purpose.
  set -- ${stat##*) }
  # PgBouncer's PID may have been reused.
  [[ ${20} == "$began" ]] || exit 0
  [[ -z $reload ]] || kill -HUP "$pid"
  # This ends a global pause, but not that of individual databases.
  kill -USR2 "$pid"
  (( ${#databases[@]} == 0 )) || "${resume_databases[@]}" "${databases[@]}" </dev/null
}

while :; do
  IFS= read -r ${hold:+-t "$hold"} line
  read_status=$?
  line=$partial_line$line partial_line=
  # A timeout can interrupt a line, or follow its newline, so the carriage return marks a complete line.
  if (( read_status != 0 )) && [[ $line != *$'\r' ]]; then
    [[ -n $hold ]] && resume
    (( read_status > 128 )) || exit 0
    partial_line=$line
    continue
  fi
  line=${line%$'\r'}
  word=${line%% *} value=${line#* }
  case $word in
    hold) hold=$value ;;
    reload) reload=1 ;;
    database) databases=("$value" "${databases[@]}") ;;
    free) hold='' reload='' databases=() ;;
  esac
done
