# shellcheck shell=bash
#
# Prints the PID, working directory and variables of each process in the arguments, separated by control characters.
for pid; do
  mapfile -d '' -t variables 2>/dev/null < "/proc/$pid/environ" || continue
  (
    cd -P "/proc/$pid/cwd" 2>/dev/null || exit
    printf '%s\001%s' "$pid" "$PWD"
    for variable in "${variables[@]}"; do
      [[ $variable == QUORATE_* && $variable != *PASSWORD* ]] && printf '\001%s' "$variable"
    done
    printf '\002'
  )
done
exit 0
