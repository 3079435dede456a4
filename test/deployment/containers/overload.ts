/** Load on a primary that runs in a container of the local Docker engine. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { type ConnectTarget, connect, disconnect } from "../../../src/local_cluster/client.js";
import { FilePageLimit } from "../../cluster/harness/file_page_limit.js";
import { PersistentClients } from "../../cluster/harness/persistent_clients.js";
import { docker } from "../hosts/engine.js";

export const BUSY_SESSIONS = 25;
const TIMEOUT_MS = 120_000;
const COMMIT_PAUSE_MS = 50;
/** After the operation, the load outlasts the time that a planned restart may take. */
const BUSY_MS = { before: 3000, after: 10_000 };
const MEMORY_PRESSURE_MS = 30_000;
const QUERY_CANCELED = "57014";

const open = (target: ConnectTarget, queryTimeoutMs = TIMEOUT_MS) => connect({ ...target, queryTimeoutMs }, TIMEOUT_MS);

/** Commits on one connection during `operation`. @returns the longest wait in seconds. @throws if a commit fails. */
export async function withSurvivingSession(primary: ConnectTarget, operation: () => Promise<void>): Promise<string> {
  const client = await open(primary);
  let longestMs = 0;
  const commit = async () => {
    const fromMs = performance.now();
    await client.query("insert into survivor default values");
    longestMs = Math.max(longestMs, performance.now() - fromMs);
  };
  try {
    await client.query("create table if not exists survivor ()");
    const load = new PersistentClients([commit], COMMIT_PAUSE_MS);
    await operation().finally(() => load.end());
    assert.deepEqual(load.errors, []);
    await commit();
    return (longestMs / 1000).toFixed(1);
  } finally {
    disconnect(client);
  }
}

/** Runs `operation` while sessions compute. @throws if one of them ends early. */
export async function whileBusy(primary: ConnectTarget, operation: () => Promise<void>): Promise<void> {
  const loop = "do $$ begin loop end loop; end $$";
  const control = await open(primary);
  const clients = await Promise.all(Array.from({ length: BUSY_SESSIONS }, () => open(primary, 0)));
  const endings = clients.map((client) => client.query(loop).catch((error) => error.code ?? String(error)));
  try {
    // A backend keeps computing after its client has disconnected.
    await delay(BUSY_MS.before)
      .then(operation)
      .then(() => delay(BUSY_MS.after))
      .finally(() => control.query("select pg_cancel_backend(pid) from pg_stat_activity where query = $1", [loop]));
    assert.deepEqual(new Set(await Promise.all(endings)), new Set([QUERY_CANCELED]));
  } finally {
    for (const client of [control, ...clients]) disconnect(client);
  }
}

/** Leaves a container little memory for file pages. @returns the number of major page faults that this has caused. */
export async function applyMemoryPressure(container: string): Promise<number> {
  const [id, pid] = (await docker("inspect", "--format={{.Id}} {{.State.Pid}}", container)).trim().split(" ");
  const cgroup = new RegExp(`:memory:(.*${id}[^/\n]*)`).exec(readFileSync(`/proc/${pid}/cgroup`, "utf8"))?.[1];
  assert(cgroup, `could not find the memory cgroup of ${container}`);
  const limit = new FilePageLimit(cgroup, (await docker("info", "--format={{.DockerRootDir}}")).trim());
  const before = limit.majorPageFaults();
  limit.begin();
  await delay(MEMORY_PRESSURE_MS);
  await limit.end();
  const faults = limit.majorPageFaults() - before;
  assert(faults > 0, "the memory limit had no effect");
  return faults;
}
