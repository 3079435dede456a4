import type { DemoStatusNode } from "../local_cluster/cluster_status.js";
import type { DemoHome } from "../local_cluster/home.js";
import { sendSignal } from "../local_cluster/proc_files.js";
import { type DemoProcess, listDemoProcesses } from "../local_cluster/processes.js";
import { until } from "../local_cluster/waiting.js";

const FROZEN_MS = 5_000;

/** Stops all processes of a node, the sidecar first: it must not see the others hang. */
export async function freeze(home: DemoHome, node: DemoStatusNode, signal: AbortSignal): Promise<void> {
  const stopped = new Set<number>();
  await until(
    () => {
      // Processes that were started meanwhile are found in the next round.
      const running = processesOf(home, node).filter(({ pid }) => !stopped.has(pid));
      for (const each of running) {
        sendSignal(each, "SIGSTOP");
        stopped.add(each.pid);
      }
      return running.length === 0 ? true : null;
    },
    { what: `all processes of ${node.id} to freeze`, deadlineMs: FROZEN_MS, everyMs: 1, signal },
  );
}

/** Lets them run again, the sidecar last: Postgres must not serve before its fuse looks at the clock. */
export function thaw(home: DemoHome, node: DemoStatusNode): void {
  for (const each of processesOf(home, node).reverse()) sendSignal(each, "SIGCONT");
}

function processesOf(home: DemoHome, { sidecar_pid, data_dir }: DemoStatusNode): DemoProcess[] {
  const all = listDemoProcesses(home);
  const family = new Set(sidecar_pid === null ? [] : [sidecar_pid]);
  // Two rounds find the children of the sidecar, and their children.
  for (let depth = 0; depth < 2; depth++) for (const { pid, parent } of all) if (family.has(parent)) family.add(pid);
  const found = all.filter(({ pid, cwd }) => family.has(pid) || cwd === data_dir || cwd.startsWith(`${data_dir}/`));
  return found.sort((a, b) => Number(b.pid === sidecar_pid) - Number(a.pid === sidecar_pid));
}
