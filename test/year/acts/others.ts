import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, hangUp } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { Act, Scene } from "../act.js";
import { ADMINISTRATOR, type YearCluster } from "../cluster.js";

const run = promisify(execFile);
const STALL_S = 14;
const ROWS = 60_000;

const program =
  (name: string) =>
  ({ binDir }: YearCluster): string | null =>
    existsSync(join(binDir, name)) ? null : `this PostgreSQL installation has no ${name}`;

/** Starts a reporting query that outlasts the scenario. */
async function report({ cluster, later }: Scene, id: string): Promise<void> {
  const client = await connect({ ...ADMINISTRATOR, host: HOST, port: cluster.tested.node(id).pgPort });
  later(async () => hangUp(client));
  await client.query("begin isolation level repeatable read");
  await client.query("select count(*) from orders");
  // The query ends with the connection, or is cancelled by a recovery conflict.
  client.query("select count(*), pg_sleep(60) from orders").catch(() => undefined);
}

/** Scenarios with other workloads: reports, dumps, archiving and backups. */
export const OTHERS: readonly Act[] = [
  {
    name: "reports",
    kind: 5,
    does: "runs long reports on the followers while the leader vacuums the rows they read",
    async play(scene) {
      const { cluster } = scene;
      const leader = await cluster.settled("followers for the reports");
      for (const id of cluster.tested.others(leader)) await report(scene, id);
      await cluster.administer("update orders set what = what || '' where id % 2 = 0", "vacuum orders");
      return {};
    },
  },
  {
    name: "forgotten-transaction",
    kind: 5,
    does: "leaves a session idle in a transaction that holds a lock",
    async play({ cluster, later }) {
      const leader = await cluster.settled("a leader for a long transaction");
      const client = await connect({ ...ADMINISTRATOR, host: HOST, port: cluster.tested.node(leader).pgPort });
      later(async () => hangUp(client));
      await client.query("begin");
      await client.query("lock table orders in access exclusive mode");
      await client.query("update orders set what = 'mine' where id = 1");
      return {};
    },
  },
  {
    name: "archive-away",
    kind: 5,
    does: "loses access to the WAL archive, and switches over meanwhile",
    async play({ cluster, later }) {
      const { archive } = cluster;
      later(() => archive.open());
      const since = await cluster.administer("select pg_walfile_name(pg_switch_wal())");
      await archive.shut();
      for (let segment = 0; segment < 4; segment++)
        await cluster.administer("update orders set what = what where id <= 1000", "select pg_switch_wal()");
      const { code, stdout, stderr } = await cluster.command("switchover");
      // The switchover may be refused because of the archive.
      if (code !== 0 && !/archiv/.test(stdout + stderr))
        throw new Error(`the switchover exited with code ${code}: ${stderr}`);
      await cluster.settled("a leader while the archive is unavailable", { named: /archiv/, orGreen: true });
      await archive.open();
      return { holds: () => archive.complete(cluster, since ?? "") };
    },
  },
  {
    name: "slow-dump",
    kind: 5,
    does: "dumps a table through a pipe that stalls for a while",
    lacks: program("psql"),
    async play({ cluster }) {
      const leader = await cluster.settled("a leader to dump from");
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
    does: "takes a backup with pg_basebackup, and verifies it",
    lacks: program("pg_verifybackup"),
    async play({ cluster, later, rng }) {
      const leader = await cluster.settled("a leader to back up");
      const folder = cluster.place(`backup-${rng.below(1_000_000)}`);
      later(() => run("rm", ["-rf", folder]));
      const { user, password } = ADMINISTRATOR;
      const from = ["-h", HOST, "-p", String(cluster.tested.node(leader).pgPort), "-U", user];
      const env = { ...process.env, PGPASSWORD: password };
      await run(join(cluster.binDir, "pg_basebackup"), [...from, "-D", folder, "-c", "fast"], { env });
      await run(join(cluster.binDir, "pg_verifybackup"), [folder]);
      return {};
    },
  },
];
