# shellcheck shell=bash
#
# Resumes PgBouncer's clients if the pooler agent dies or hangs. The arguments are the PID and the start time of
# PgBouncer, and the command that resumes the databases that are appended to it (resume_databases.cjs).
#
# The agent (guard.ts) sends these lines to standard input:
#
#   hold SECONDS    Resume after this time without another line, or at the end of input.
#   database NAME   This database is about to be paused.
#   reload          A setting is about to be changed on the console, which a reload reverts.
#   free            The agent has resumed the clients itself.

# systemd stops all processes of a unit together, and the guard must exit last.
trap '' TERM INT HUP
pid=$1 began=$2 hold='' reload='' databases=()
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
  if [[ -n $hold ]]; then read -r -t "$hold" word value; else read -r word value; fi
  read_status=$?
  if (( read_status > 128 )); then resume; continue; fi
  if (( read_status != 0 )); then [[ -n $hold ]] && resume; exit 0; fi
  case $word in
    hold) hold=$value ;;
    reload) reload=1 ;;
    database) databases=("$value" "${databases[@]}") ;;
    *) hold='' reload='' databases=() ;;
  esac
done
