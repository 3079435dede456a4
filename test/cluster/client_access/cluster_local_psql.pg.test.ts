import { once } from "node:events";
import { chmod, mkdir, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { firstSkip, NEEDS_LINUX, NEEDS_ROOT } from "../../support/runner/skip.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { commandIn, NEEDS_PSQL, paste, type ShellOptions } from "../harness/hints.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor } from "../harness/waiting.js";
import { testUser } from "../server_harness/instance.js";
import { otherUid, publicSocketDir } from "../server_harness/local_clients.js";

const NEEDS_USERS = firstSkip(NEEDS_ROOT, NEEDS_LINUX, NEEDS_PSQL);
const WHO = "select current_user, current_setting('is_superuser'), current_database(), pg_is_in_recovery();";

function local(cluster: TestCluster, id: string, database = "", options: ShellOptions = {}) {
  return paste(cluster, `quorate psql --local --node ${id} ${database} -- -XAtq -v ON_ERROR_STOP=1`, {
    input: WHO,
    ...options,
  });
}

async function editConfig({ home }: TestCluster, edits: readonly (readonly [string, unknown])[], to = home.config) {
  const document = parseDocument(await readFile(home.config, "utf8"));
  for (const [path, value] of edits) document.setIn(path.split("."), value);
  await writeFile(to, document.toString());
}

test("a node without a sidecar or quorum admits root and PostgreSQL's user, with a public socket and a long path", {
  ...NEEDS_USERS,
}, async (context) => {
  const long = `n1,${"long".repeat(25)}`;
  const created = await TestCluster.create(3, {}, (nodes) =>
    nodes.map((node) =>
      node.id === "n1" ? { ...node, dataDir: join(node.dataDir, "..", long), keys: { data_dir: long } } : node,
    ),
  );
  const cluster = await dedicatedCluster(context, created);
  await editConfig(cluster, [["postgres.socket_dirs", [await publicSocketDir()]]]);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  await cluster.killNodes(cluster.ids);
  cluster.start("n1");
  if (leader === "n1") {
    await waitFor("the deferral", HEAL_MS, () => cluster.logEvents("n1", "recovery_deferred").length > 0);
    const restart = await paste(cluster, "quorate restart n1 --force -o json");
    expect(JSON.parse(restart.stdout), restart.stderr).toMatchObject({ refusal: null });
  }
  // A node that is cut off restarts PostgreSQL once.
  const isSettled = async () => (await local(cluster, "n1", "", { input: "show listen_addresses" })).stdout === "\n";
  await waitFor("n1 to accept SQL without a TCP listener", HEAL_MS, isSettled);

  const hints: string[] = [];
  for (const command of ["quorate psql", "quorate psql --node n1"]) {
    const rejected = await paste(cluster, `${command} -- -wc 'select 1'`);
    expect(rejected.code, rejected.stderr).toBeGreaterThan(0);
    hints.push(commandIn(rejected.stderr));
  }
  // A sidecar that exits in this state stops its server, and so does the fencing watchdog of one that hangs.
  onTestFinished(cluster.freezeNode("n1"));
  for (const entry of cluster.postgresOf("n1")) sendSignal(entry, "SIGCONT");
  const unreachable = await paste(cluster, "quorate psql");
  expect(errorCode(unreachable)).toBe("no_sidecar_answered");
  const admitted = { code: 0, stdout: "postgres|on|postgres|t\n" };
  for (const hint of new Set([...hints, commandIn(unreachable.stderr)]))
    expect(await paste(cluster, `${hint} -- -XAt`, { input: WHO })).toMatchObject(admitted);

  // As in a pod.
  const asOwner = { uid: testUser.uid, env: { QUORATE_NODE: "n1" }, input: WHO };
  const inPod = await paste(cluster, "quorate psql --local -- -XAt", asOwner);
  expect(inPod).toMatchObject(admitted);
  expect(inPod.stderr).not.toBe("");
  expect(errorCode(await local(cluster, "n1", "", { uid: otherUid() }))).toBe("socket_permission_denied");
  expect(errorCode(await local(cluster, "n2"))).toBe("postgres_not_running");

  await rm(join(cluster.node("n1").dataDir, "state", "socket"), { recursive: true });
  expect(await local(cluster, "n1")).toMatchObject(admitted);
});

describe("with a leader", NEEDS_USERS, () => {
  const shared = sharedCluster({ settings: { max_connections: 30 } }, withLastAsWitness);

  async function run(id: string, input: string, database = "") {
    const result = await local(shared(), id, database, { input });
    expect(result.code, result.stderr).toBe(0);
    return result.stdout;
  }

  test("no setting of a role or database locks the session out", async () => {
    const leader = await shared().leader();
    await run(leader, "create database locked;");
    const lockouts = ["session_preload_libraries = missing", "local_preload_libraries = missing", "role = pg_monitor"];
    const timeouts = ["statement_timeout = 1", "idle_session_timeout = 1"];
    for (const setting of [...lockouts, ...timeouts])
      await run(leader, `alter database locked set ${setting}; alter role postgres set ${setting};`);
    await run(leader, "alter role postgres nologin;");
    const input = `${WHO} create table t (); select tableowner from pg_tables, pg_sleep(0.1) where tablename = 't';`;
    expect(await run(leader, input, "locked")).toBe("postgres|on|locked|f\npostgres\n");
    await run(leader, "alter role postgres login; alter role postgres reset all; drop database locked;");
  });

  test("a login trigger does not lock the session out", async ({ skip }) => {
    skip(...unlessPostgres((await clusterBinaries()).major, { since: 17 }));
    const leader = await shared().leader();
    await run(leader, "create database triggered;");
    expect(await run(leader, "show event_triggers;", "triggered")).toBe("on\n");
    const reject = `
      create function reject() returns event_trigger language plpgsql as 'begin raise exception ''no''; end';
      create event trigger reject on login execute function reject(); alter event trigger reject enable always;`;
    await run(leader, reject, "triggered");
    await run(leader, "drop event trigger reject;", "triggered");
  });

  test("the environment cannot redirect the session, but PGOPTIONS applies", async () => {
    const env = {
      PGHOSTADDR: "127.0.0.1",
      PGTARGETSESSIONATTRS: "read-only",
      PGCHANNELBINDING: "require",
      PGOPTIONS: "-c statement_timeout=7min",
    };
    const input = "select inet_client_addr() is null, current_setting('statement_timeout');";
    expect(await local(shared(), await shared().leader(), "", { env, input })).toMatchObject({ stdout: "t|7min\n" });
  });

  test("the session opens when busy superusers occupy all connection slots, and can terminate them", async () => {
    const leader = await shared().leader();
    const clients = new SqlClients(shared().node(leader).pgPort);
    onTestFinished(() => clients.close());
    const sleeping = (await clients.takeAllSlots()).map((client) => client.query("select pg_sleep(600)"));
    const outcomes = Promise.allSettled(sleeping);
    const input = "select count(pg_terminate_backend(pid)) from pg_stat_activity where wait_event = 'PgSleep';";
    expect(await local(shared(), leader, "", { input })).toMatchObject({ code: 0, stdout: `${sleeping.length}\n` });
    expect((await outcomes).filter(({ status }) => status === "fulfilled")).toEqual([]);
  });

  test("each reason for a failure has its code", async () => {
    const cluster = shared();
    expect(errorCode(await local(cluster, "n3"))).toBe("node_is_witness");
    expect(errorCode(await local(cluster, "n1", "missing"))).toBe("login_refused");
    expect(errorCode(await paste(cluster, "quorate psql --local"))).toBe("node_not_selected");
    // On the host of n2, where the path and port of n1 are the same or do not exist.
    const env = { QUORATE_CONFIG: join(cluster.home.dir, "other_host.yaml") };
    for (const dataDir of ["n2", "missing"]) {
      const edits = [
        ["nodes.n1.data_dir", dataDir],
        ["nodes.n1.postgres.port", cluster.node("n2").pgPort],
        ["nodes.n2.data_dir", "elsewhere"],
        ["nodes.n2.postgres.port", cluster.node("n1").pgPort],
      ] as const;
      await editConfig(cluster, edits, env.QUORATE_CONFIG);
      expect(errorCode(await local(cluster, "n1", "", { env }))).toBe("node_not_local");
    }
  });

  test("a server that is starting is reported, and root follows no link to a socket of its own", async () => {
    const cluster = shared();
    const id = (await cluster.leader()) === "n1" ? "n2" : "n1";
    await cluster.stopSidecar(id, "SIGINT");
    const rootDir = join(cluster.home.dir, "root");
    await mkdir(rootDir, { mode: 0o700 });
    const clients: Socket[] = [];
    const server = createServer((client) => {
      clients.push(client);
      client.on("error", () => client.destroy()).once("data", () => client.end(fatalError("57P03")));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(join(rootDir, "socket")), "listening");
    await chmod(join(rootDir, "socket"), 0o777);
    const socketDir = join(cluster.node(id).dataDir, "state", "socket");
    const socket = join(socketDir, `.s.PGSQL.${cluster.node(id).pgPort}`);
    await rm(socketDir, { recursive: true, force: true });
    await mkdir(socketDir);
    await symlink(join(rootDir, "socket"), socket);
    expect(errorCode(await local(cluster, id))).toBe("socket_permission_denied");
    expect(clients).toEqual([]);

    await rename(join(rootDir, "socket"), socket);
    expect(errorCode(await local(cluster, id))).toBe("postgres_not_ready");
    await rm(socketDir, { recursive: true });
    cluster.start(id);
    await cluster.untilHealthy();
  });
});

function fatalError(code: string): Buffer {
  const fields = Buffer.from(`SFATAL\0C${code}\0Mthe database system is starting up\0\0`);
  const head = Buffer.from("E\0\0\0\0");
  head.writeInt32BE(4 + fields.length, 1);
  return Buffer.concat([head, fields]);
}
