import { type Owner, runScriptAs } from "../platform/run_as_user.js";

/** Process details that /proc exposes to the process owner, but to root only with CAP_SYS_PTRACE. */
export interface ProcessDetails {
  readonly cwd: string;
  /** Only the `QUORATE_*` environment variables, excluding passwords. */
  readonly variables: readonly string[];
}

/** Prints the PID, working directory and variables of each process, separated by control characters. */
const INSPECT_SCRIPT = `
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
 * Inspects processes through a child that runs as their owner. In most containers root lacks CAP_SYS_PTRACE, so it can
 * kill other users' processes but not inspect them (ptrace(2)). Processes that have exited or cannot be inspected are
 * missing from the result.
 */
export function inspectAsOwner(owner: Owner, pids: readonly number[]): ReadonlyMap<number, ProcessDetails> {
  const entries = runScriptAs(owner, INSPECT_SCRIPT, pids.map(String)).stdout.split("\x02").slice(0, -1);
  return new Map(
    entries.map((entry) => {
      const [pid, cwd = "", ...variables] = entry.split("\x01");
      return [Number(pid), { cwd, variables }];
    }),
  );
}
