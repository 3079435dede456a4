/** Saturates the CPU of some hosts with sessions that only compute. */
import { getPriority, setPriority } from "node:os";
import { disconnect } from "../../src/local_cluster/client.js";
import { readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import { pause, until } from "../../src/local_cluster/waiting.js";
import type { Node } from "../rto/cluster.js";
import type { Deployment, Roles } from "./deployment.js";
import { OVERLOAD_S, type Overload } from "./events.js";
import type { Fault } from "./fault.js";

const SIDECAR_ENDS_AFTER_MS = 3000;
/** `RestartSec` and `Nice` of deploy/quorate.service. */
const UNIT = { restartMs: 100, nice: -20 };

export async function overload(deployment: Deployment, roles: Roles, { sessions, on }: Overload): Promise<Fault> {
  const { cluster, cpus } = deployment;
  const saturated = on === "standbys" ? roles.standbys : [roles.primary];
  cpus.place(cluster.nodes, saturated);
  const clients = await Promise.all(
    saturated.flatMap((node) => Array.from({ length: sessions }, () => cluster.session(node))),
  );
  let work: Promise<PromiseSettledResult<unknown>[]> = Promise.resolve([]);
  let restarting: Promise<unknown> = Promise.resolve(null);
  return {
    begin() {
      const end = new Date(Date.now() + OVERLOAD_S * 1000).toISOString();
      const sql = `do $$ begin while clock_timestamp() < '${end}' loop end loop; end $$`;
      // A failover ends these sessions, and is reported by the round.
      work = Promise.allSettled(clients.map((client) => client.query(sql)));
      if (on === "restart" || on === "kill")
        restarting = restartSidecar(deployment, roles.primary, on).then(() => null, String);
    },
    async end() {
      const [failure] = await Promise.all([restarting, work]);
      for (const client of clients) disconnect(client);
      if (failure !== null) throw new Error(`could not restart the sidecar: ${failure}`);
    },
  };
}

async function restartSidecar({ system, cluster, cpus }: Deployment, node: Node, how: "restart" | "kill") {
  const [{ sidecar }, { signal }] = [system, cluster.bench];
  if (sidecar === undefined) return;
  await pause(SIDECAR_ENDS_AFTER_MS, signal);
  const entry = readEntry(sidecar.pid(node) ?? 0);
  if (entry === null) throw new Error(`the sidecar of ${node.id} is not running`);
  const isRaised = getPriority(entry.pid) === UNIT.nice;
  const fromMs = performance.now();
  sendSignal(entry, how === "kill" ? "SIGKILL" : "SIGTERM");
  await until(() => sidecar.pid(node) === null || null, { what: "the sidecar to exit", deadlineMs: 60_000, signal });
  cluster.bench.log(`the sidecar of ${node.id} exited after ${Math.round(performance.now() - fromMs)} ms`);
  await pause(UNIT.restartMs, signal);
  await sidecar.start(node);
  const pid = sidecar.pid(node) ?? 0;
  // Only the unit of a version that raises its priority has that setting.
  if (isRaised) setPriority(pid, UNIT.nice);
  cpus.add(node, pid);
}
