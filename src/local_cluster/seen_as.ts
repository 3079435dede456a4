import { type Owner, runScriptAs } from "../platform/look_as.js";

/** Facts of a process that /proc shows to its own user, and to root only with CAP_SYS_PTRACE. */
export interface Inside {
  readonly cwd: string;
  /** Of its environment only the variables `QUORATE_*`, without passwords. */
  readonly variables: readonly string[];
}

/** Prints id, working directory and variables of each process, separated by bytes that no path contains. */
const LOOK = `
for pid; do
  mapfile -d '' -t variables 2>/dev/null < "/proc/$pid/environ" || continue
  (
    cd -P "/proc/$pid/cwd" 2>/dev/null || exit
    printf '%s\\001%s' "$pid" "$PWD"
    for variable in "\${variables[@]}"; do
      [[ $variable == QUORATE_* && $variable != *PASSWORD* ]] && printf '\\001%s' "$variable"
    done
    printf '\\002'
  )
done
exit 0
`;

/**
 * Looks at processes through a child that runs as their user. In most containers root has no CAP_SYS_PTRACE: it may end other
 * users' processes, and may not look at them (ptrace(2)). A process that is missing in the result is gone or cannot be seen.
 */
export function seenAs(owner: Owner, pids: readonly number[]): ReadonlyMap<number, Inside> {
  const entries = runScriptAs(owner, LOOK, pids.map(String)).stdout.split("\x02").slice(0, -1);
  return new Map(
    entries.map((entry) => {
      const [pid, cwd = "", ...variables] = entry.split("\x01");
      return [Number(pid), { cwd, variables }];
    }),
  );
}
