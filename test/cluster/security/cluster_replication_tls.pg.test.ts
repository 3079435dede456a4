import { existsSync } from "node:fs";
import { chown, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, type TestContext, test, vi } from "vitest";
import { statusShape } from "../../../src/json_output/schemas.js";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { type ClusterPlan, HOST, withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { identifySystem } from "../../../src/postgres/replication/connection.js";
import { firstSkip, skipUnless } from "../../support/runner/skip.js";
import { authority, DAY_MS, material, node } from "../../unit/grpc/certificates.js";
import { clusterBinaries } from "../harness/binaries.js";
import { capture, needsTcpdump } from "../harness/capture.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { REMOVES_FILE } from "../harness/diverge.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { testUser } from "../server_harness/instance.js";

// Rewind even the smallest data directory.
vi.stubEnv("QUORATE_REWIND_FROM_MB", "0");

const WITNESS = "n3";
const MARKER = "TABLECONTENTS";
const ROWS = 2_000;
/** The test's own connections are captured too, so the statement must not contain the marker. */
const INSERT = `insert into secret select upper('${MARKER.toLowerCase()}') from generate_series(1, ${ROWS})`;
const UNENCRYPTED_SENDERS = "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where not ssl";
const ENCRYPTED_SENDERS = "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl";

const NEEDS_CAPTURE = firstSkip(
  needsTcpdump(),
  skipUnless(existsSync(join((await clusterBinaries()).binDir, "pg_rewind")), "this PostgreSQL has no pg_rewind"),
);

const followerOf = (cluster: TestCluster, leader: string) => cluster.others(leader).find((id) => id !== WITNESS) ?? "";

const untilValue = (cluster: TestCluster, id: string, sql: string, expected: string | RegExp) =>
  waitFor(`${sql} to return ${expected} on ${id}`, HEAL_MS, async () => {
    const value = (await cluster.queryValue(id, sql).catch(() => null)) ?? "";
    return typeof expected === "string" ? value === expected : expected.test(value);
  });

const untilOffers = (cluster: TestCluster, expected: Readonly<Record<string, string>>) =>
  cluster.untilStatus(`the offers ${JSON.stringify(expected)}`, ({ nodes }) =>
    Object.entries(expected).every(([id, offer]) => nodes.some((n) => n.id === id && n.replication_tls === offer)),
  );

/** Waits until an unencrypted replication connection succeeds (null) or fails with this SQLSTATE. */
async function untilPlainLogin(cluster: TestCluster, id: string, expected: string | null): Promise<void> {
  const credentials = await readFile(join(cluster.node(id).dataDir, "state", "credentials.json"), "utf8");
  const [, password = ""] = /"replication\w*": *"([^"]+)"/.exec(credentials) ?? [];
  const target = { host: HOST, port: cluster.node(id).pgPort, user: "quorate_replication", password };
  await waitFor(`an unencrypted login on ${id} to end with ${expected}`, HEAL_MS, async () => {
    const outcome = await identifySystem({ ...target, applicationName: "plain", connectTimeoutMs: 5_000 }).then(
      () => null,
      (error: unknown) => (error as { code?: string }).code,
    );
    return outcome === expected;
  });
}

/** Sends rows along every path between nodes. Returns for each path whether a capture shows their contents. */
async function captureAllPaths(cluster: TestCluster): Promise<Record<string, boolean>> {
  cluster.startAll();
  const first = await cluster.leader();
  const second = followerOf(cluster, first);
  const shown: Record<string, boolean> = {};
  const record = async (path: string, server: string, during: () => Promise<unknown>) => {
    const packets = await capture([cluster.node(server).pgPort], during);
    expect(packets.length, `bytes captured of ${path}`).toBeGreaterThan(ROWS * MARKER.length);
    shown[path] = packets.includes(MARKER);
  };
  await cluster.queryValue(first, "create table secret (value text)");
  await record("streaming", first, async () => {
    await cluster.queryValue(first, INSERT);
    await untilValue(cluster, second, "select count(*) from secret", String(ROWS));
  });
  await cluster.killNode(second);
  await record("to a witness", first, () => cluster.queryValue(first, INSERT));

  // The leader diverges, and only the witness has the last rows. The lease expires soon after the witness is frozen.
  const client = await connect({ host: HOST, port: cluster.node(first).pgPort }, HEAL_MS);
  await client.query("checkpoint");
  cluster.freezeNode(WITNESS);
  await client.query(`set synchronous_commit = local; ${REMOVES_FILE}; ${INSERT}`).finally(() => disconnect(client));
  await cluster.killNodes([first, WITNESS]);
  await record("from a witness", WITNESS, async () => {
    for (const id of [WITNESS, second]) cluster.start(id);
    await untilValue(cluster, second, "select count(*) from secret", String(2 * ROWS));
  });

  await cluster.queryValue(second, INSERT);
  await record("rewind", second, async () => {
    cluster.start(first);
    await waitFor("the rewind", HEAL_MS, () => cluster.logEvents(first, "rewound").length === 1);
  });
  await cluster.untilHealthy();

  await cluster.killNode(first);
  await rm(cluster.node(first).dataDir, { recursive: true });
  await record("clone", second, async () => {
    cluster.start(first);
    await untilValue(cluster, first, "select count(*) from secret", String(3 * ROWS));
  });
  return shown;
}

const everyPath = (isShown: boolean) =>
  Object.fromEntries(["streaming", "to a witness", "from a witness", "rewind", "clone"].map((path) => [path, isShown]));

const withWitness = async (context: TestContext, plan: Partial<ClusterPlan> = {}) =>
  dedicatedCluster(context, await TestCluster.create(3, plan, withLastAsWitness));

test("with tls, no packet shows table contents", NEEDS_CAPTURE, async (context) => {
  const cluster = await withWitness(context);
  expect(await captureAllPaths(cluster)).toEqual(everyPath(false));
  const { nodes } = await untilOffers(
    cluster,
    Object.fromEntries(cluster.ids.map((id) => [id, "ca_and_channel_binding"])),
  );
  expect(nodes.map((each) => each.replication_encrypted)).toEqual([true, true, true]);
  for (const id of cluster.ids) await untilPlainLogin(cluster, id, "28000");
});

test("without tls, the same captures show table contents", NEEDS_CAPTURE, async (context) => {
  expect(await captureAllPaths(await withWitness(context, { tls: false }))).toEqual(everyPath(true));
});

test("nodes follow a renewal, the user's certificate and `ssl = off`, and refuse an unannounced certificate", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "30s" }));
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [follower = ""] = cluster.others(leader);
  const conninfo = "select conninfo from pg_stat_wal_receiver";
  const configure = async (lines: string) => {
    await writeFile(join(cluster.node(leader).dataDir, "pgdata", "postgresql.auto.conf"), lines, { flag: "a" });
    await cluster.queryValue(leader, "select pg_reload_conf()");
  };
  expect((await quorate(["tls", "init", "--renew", "--node", leader, "-c", cluster.home.config])).code).toBe(0);
  const reloads = cluster.logEvents(leader, "postgres_tls_reloaded").length;
  await waitFor("the renewal", HEAL_MS, () => cluster.logEvents(leader, "postgres_tls_reloaded").length > reloads);

  const { cert, key } = await material({ by: await authority("other"), identity: node(leader) });
  const file = join(cluster.node(leader).dataDir, "own.pem");
  await writeFile(file, cert + key, { mode: 0o600 });
  if (testUser.drop) await chown(file, testUser.uid, testUser.gid);
  // While its sidecar is stopped, the leader's server presents a certificate that was not announced.
  await cluster.stopSidecar(leader);
  await configure(`ssl_cert_file = '${file}'\nssl_key_file = '${file}'\n`);
  await cluster.queryValue(
    leader,
    `select pg_terminate_backend(pid) from pg_stat_replication where application_name like '${follower}@%'`,
  );
  const serverLog = join(cluster.node(follower).dataDir, "state", "postgres", "postgres.log");
  await waitFor("the refusal", HEAL_MS, async () =>
    (await readFile(serverLog, "utf8")).includes("certificate verify failed"),
  );
  expect(await cluster.queryValue(leader, "select count(*) from pg_stat_replication")).toBe("1");

  cluster.start(leader);
  await untilOffers(cluster, { [leader]: "channel_binding" });
  await untilValue(cluster, follower, conninfo, /channel_binding=require.*sslmode=require/);
  await untilValue(cluster, leader, ENCRYPTED_SENDERS, "2");

  await configure("ssl = off\n");
  await untilOffers(cluster, { [leader]: "off" });
  await untilValue(cluster, leader, UNENCRYPTED_SENDERS, "2");
  await cluster.untilHealthy();
  const { stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
  const { warnings, nodes } = statusShape.parse(JSON.parse(stdout));
  expect(warnings).toEqual([expect.stringContaining(leader)]);
  expect(nodes.map((each) => each.replication_encrypted)).toEqual([false, false, false]);
});

test("a cluster whose certificates have expired still fails over, encrypted", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  await cluster.untilHealthy();
  const dir = join(cluster.home.dir, "quorate-tls");
  const by = { cert: await readFile(join(dir, "ca.crt"), "utf8"), key: await readFile(join(dir, "ca.key"), "utf8") };
  // A sidecar polls its files every ten seconds, and does not load an expired certificate.
  const expiresMs = Date.now() + 25_000;
  for (const id of cluster.ids) {
    const validity = { nowMs: expiresMs - DAY_MS, days: 1 };
    const { cert, key } = await material({ by, cluster: cluster.plan.cluster, identity: node(id), ...validity });
    await writeFile(join(dir, "nodes", id, "tls.crt"), cert);
    await writeFile(join(dir, "nodes", id, "tls.key"), key);
  }
  const { leader } = await untilOffers(cluster, Object.fromEntries(cluster.ids.map((id) => [id, "channel_binding"])));
  await waitFor("the certificates to expire", HEAL_MS, () => Date.now() > expiresMs + 1_000);

  // `quorate status` can no longer connect.
  const established = () =>
    cluster
      .logs()
      .filter(({ mark }) => mark === "established")
      .toSorted((a, b) => a.time.localeCompare(b.time));
  const before = established().length;
  await cluster.killPostmaster(leader ?? "");
  await waitFor("a new leader", HEAL_MS, () => established().length > before);
  await untilValue(cluster, established().at(-1)?.node ?? "", ENCRYPTED_SENDERS, "2");
});

test("a server that rejects the default TLS settings runs without them", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const [id = ""] = cluster.others(await cluster.leader());
  // PostgreSQL rejects `ssl = on` if it cannot read its certificate, as it does in a build without SSL.
  const serverDir = join(cluster.node(id).dataDir, "state", "postgres");
  await writeFile(join(serverDir, "node.pem"), "damaged");
  await rm(join(serverDir, "tls"), { recursive: true });
  await cluster.killPostmaster(id);
  await untilOffers(cluster, { [id]: "off" });
  await cluster.untilHealthy();

  // The next sidecar restores the file.
  await cluster.stopSidecar(id);
  cluster.start(id);
  await untilOffers(cluster, { [id]: "ca_and_channel_binding" });
});
