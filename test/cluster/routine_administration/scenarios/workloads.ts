import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { ADMINISTRATOR, type YearCluster } from "../cluster.js";
import type { Scenario, ScenarioContext } from "../scenario.js";

const run = promisify(execFile);
const STALL_S = 14;
const ROWS = 60_000;

const requiresBinary =
  (name: string) =>
  ({ binDir }: YearCluster): string | null =>
    existsSync(join(binDir, name)) ? null : `this PostgreSQL installation has no ${name}`;

/** Starts a reporting query that outlasts the scenario. */
async function startReport({ cluster, defer }: ScenarioContext, id: string): Promise<void> {
  const client = await connect({ ...ADMINISTRATOR, host: HOST, port: cluster.tested.node(id).pgPort });
  defer(async () => disconnect(client));
  await client.query("begin isolation level repeatable read");
  await client.query("select count(*) from orders");
  // The query ends with the connection, or is cancelled by a recovery conflict.
  client.query("select count(*), pg_sleep(60) from orders").catch(() => undefined);
}

/** Scenarios with other workloads: reports, dumps, archiving and backups. */
export const WORKLOADS: readonly Scenario[] = [
  {
    name: "reports",
    kind: 5,
    description: "runs long reports on the followers while the leader vacuums the rows they read",
    async run(context) {
      const { cluster } = context;
      const leader = await cluster.waitUntilSettled("followers for the reports");
      for (const id of cluster.tested.others(leader)) await startReport(context, id);
      await cluster.queryLeader("update orders set what = what || '' where id % 2 = 0", "vacuum orders");
      return {};
    },
  },
  {
    name: "forgotten-transaction",
    kind: 5,
    description: "leaves a session idle in a transaction that holds a lock",
    async run({ cluster, defer }) {
      const leader = await cluster.waitUntilSettled("a leader for a long transaction");
      const client = await connect({ ...ADMINISTRATOR, host: HOST, port: cluster.tested.node(leader).pgPort });
      defer(async () => disconnect(client));
      await client.query("begin");
      await client.query("lock table orders in access exclusive mode");
      await client.query("update orders set what = 'mine' where id = 1");
      return {};
    },
  },
  {
    name: "archive-unavailable",
    kind: 5,
    description: "loses access to the WAL archive, and switches over meanwhile",
    async run({ cluster, defer }) {
      const { archive } = cluster;
      defer(() => archive.enable());
      const since = await cluster.queryLeader("select pg_walfile_name(pg_switch_wal())");
      await archive.disable();
      for (let segment = 0; segment < 4; segment++)
        await cluster.queryLeader("update orders set what = what where id <= 1000", "select pg_switch_wal()");
      const { code, stdout, stderr } = await cluster.command("switchover", "--yes");
      // The switchover may be refused because of the archive.
      if (code !== 0 && !/archiv/.test(stdout + stderr))
        throw new Error(`the switchover exited with code ${code}: ${stderr}`);
      await cluster.waitUntilSettled("a leader while the archive is unavailable", {
        expectedProblem: /archiv/,
        mayBeHealthy: true,
      });
      await archive.enable();
      return { verify: () => archive.waitUntilComplete(cluster, since ?? "") };
    },
  },
  {
    name: "slow-dump",
    kind: 5,
    description: "dumps a table through a pipe that stalls for a while",
    skipReason: requiresBinary("psql"),
    async run({ cluster }) {
      const leader = await cluster.waitUntilSettled("a leader to dump from");
      const { user, password, database } = ADMINISTRATOR;
      const uri = `host=${HOST} port=${cluster.tested.node(leader).pgPort} user=${user} dbname=${database}`;
      const copy = `copy (select repeat('x', 999) from generate_series(1, ${ROWS})) to stdout`;
      const piped = `"$0" -X "$1" -c "$2" | { sleep ${STALL_S}; wc -l; }`;
      const args = ["-o", "pipefail", "-c", piped, join(cluster.binDir, "psql"), uri, copy];
      const { stdout } = await run("bash", args, { env: { ...process.env, PGPASSWORD: password } });
      if (Number(stdout) !== ROWS) throw new Error(`the dump has ${Number(stdout)} of ${ROWS} rows`);
      return {};
    },
  },
  {
    name: "base-backup",
    kind: 5,
    description: "takes a backup with pg_basebackup, and verifies it",
    skipReason: requiresBinary("pg_verifybackup"),
    async run({ cluster, defer, rng }) {
      const leader = await cluster.waitUntilSettled("a leader to back up");
      const dir = cluster.pathOf(`backup-${rng.below(1_000_000)}`);
      defer(() => run("rm", ["-rf", dir]));
      const { user, password } = ADMINISTRATOR;
      const from = ["-h", HOST, "-p", String(cluster.tested.node(leader).pgPort), "-U", user];
      const env = { ...process.env, PGPASSWORD: password };
      await run(join(cluster.binDir, "pg_basebackup"), [...from, "-D", dir, "-c", "fast"], { env });
      await run(join(cluster.binDir, "pg_verifybackup"), [dir]);
      return {};
    },
  },
];
