/**
 * The command line of one run of a callback. A run can outlive the sidecar that started it, and the fencing watchdog
 * starts runs too. So each run finds the earlier ones itself, by a marker among their arguments. A lock file would need
 * a working disk, and would not serve its waiters in order.
 */
import { createHash } from "node:crypto";
import type { CommandLine } from "../../../platform/scheduling/low_priority.js";
import { childNiceIncrement } from "../../../platform/scheduling/priority.js";

export const DEADLINE_S = 30;
/** How long `on_role_change` may continue for a former role. It delays the run for the current one. */
export const OUTDATED_MS = 5_000;
/** Delay between SIGTERM and SIGKILL. */
const KILL_AFTER_S = 5;

/**
 * $0 is the marker. It stays among the arguments while the process is nice, bash and then timeout(1), which leads the
 * process group of the command. Only those command lines are read, because that can block on a hung process.
 */
const RUN_IN_ORDER = `
deadline=$1 outdated=$2 command=$3 event=$4 role=$5
shift 3
inspect() {
  local line
  read -r line 2>/dev/null <"/proc/$1/stat" || return
  [[ $line =~ ^[0-9]+\\ \\((nice|bash|timeout)\\)\\ [^ZX]\\ (-?[0-9]+\\ ){18}([0-9]+) ]] && started=\${BASH_REMATCH[3]}
}
declare -A starts limits
if inspect $$; then
  own=$started
  for dir in /proc/[0-9]*; do
    pid=\${dir#/proc/}
    [[ -O $dir ]] && inspect "$pid" && (( started < own || (started == own && pid < $$) )) || continue
    words=()
    while IFS= read -r -d '' word; do words+=("$word"); done 2>/dev/null <"$dir/cmdline"
    [[ " \${words[*]} " == *" $0 "* ]] || continue
    starts[$pid]=$started limits[$pid]=$(( (deadline + ${KILL_AFTER_S}) * 20 ))
    [[ $event == on_role_change && \${words[-2]} != "$role" ]] && limits[$pid]=$outdated
  done
fi
for (( tenths = 0; \${#starts[@]}; tenths++ )); do
  for pid in "\${!starts[@]}"; do
    late=$(( tenths - limits[$pid] ))
    if inspect "$pid" && (( started == starts[$pid] && late < ${KILL_AFTER_S * 10} )); then
      (( late == 0 )) && kill -TERM "$pid" 2>/dev/null
    else
      (( late > 0 )) && kill -KILL -- "-$pid" 2>/dev/null
      unset "starts[$pid]"
    fi
  done
  sleep 0.1
done
exec timeout --kill-after=${KILL_AFTER_S} "$deadline" sh -c "$command" "$0" "$@"`;

export interface RunOptions {
  /** Runs with the same file form one sequence. */
  readonly outputFile: string;
  readonly deadlineS?: number;
  readonly outdatedMs?: number;
}

/**
 * What precedes the event, the role and the cluster. It resets the priority itself: after the spawn, the sidecar could no
 * longer find a daemon that the command has started.
 */
export function callbackCommandLine(command: string, options: RunOptions): CommandLine {
  const { outputFile, deadlineS = DEADLINE_S, outdatedMs = OUTDATED_MS } = options;
  const marker = `quorate-callback-${createHash("sha256").update(outputFile).digest("hex").slice(0, 12)}`;
  const limits = [deadlineS, Math.ceil(outdatedMs / 100)].map(String);
  // With -p, bash reads no startup file, and takes no functions or options from the environment.
  const args = ["-p", "-c", RUN_IN_ORDER, marker, ...limits, `${command} "$@"`];
  const increment = childNiceIncrement();
  return increment === 0 ? ["bash", args] : ["nice", ["-n", String(increment), "bash", ...args]];
}
