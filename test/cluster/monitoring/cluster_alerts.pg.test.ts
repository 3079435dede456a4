/** On real nodes, `quorate status`, the metrics and the shipped alerts agree. */
import { rmSync, writeFileSync } from "node:fs";
import { chown, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { writeAutoConf } from "../../../src/postgres/data_directory/auto_conf.js";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { authority, DAY_MS, material, node } from "../../unit/grpc/certificates.js";
import { lastingAlerts, NEEDS_PROMTOOL } from "../../unit/sidecar/http/promtool.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { commandIn, NEEDS_PSQL, paste } from "../harness/hints.js";
import { untilProblem } from "../harness/recurring_faults.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { testUser } from "../server_harness/instance.js";

const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: HEAL_MS, interval: 500 });

async function scrape(cluster: TestCluster, id: string): Promise<string> {
  return (await fetch(`http://${HOST}:${cluster.node(id).httpPort}/metrics`)).text();
}

/** NaN if the series is absent. */
async function gauge(cluster: TestCluster, id: string, name: string, label = id): Promise<number> {
  return Number(new RegExp(`^quorate_${name}\\{.*"${label}".* (\\S+)$`, "m").exec(await scrape(cluster, id))?.[1]);
}

/** The alerts that fire if nothing changes, except the one that depends on the machine's disk. */
async function alerts(cluster: TestCluster): Promise<string[]> {
  const text = (await Promise.all(cluster.ids.map((id) => scrape(cluster, id)))).join("");
  const shifted = text.replace(/(?<=_timestamp_seconds\{.*\} )\S+/g, (time) =>
    String(Number(time) - Date.now() / 1000),
  );
  return (await lastingAlerts(shifted)).filter((alert) => alert !== "QuorateDiskFillsUp");
}

const exitCode = async (cluster: TestCluster, command: string) =>
  (await quorate([command, "-c", cluster.home.config])).code;

describe("a cluster", NEEDS_PROMTOOL, () => {
  const shared = sharedCluster();

  test("raises alerts for a pause and a failover, but none for a switchover", async () => {
    const cluster = shared();
    expect(await exitCode(cluster, "switchover")).toBe(0);
    const { leader, term } = await cluster.untilHealthy();
    await eventually(() => alerts(cluster)).toEqual([]);
    await eventually(() => gauge(cluster, leader, "wraparound_ids_left", "transaction")).toBeGreaterThan(2e9);
    await eventually(() => gauge(cluster, leader, "capacity_used", "max_wal_senders")).toBe(2);
    expect(await exitCode(cluster, "pause")).toBe(0);
    await eventually(() => alerts(cluster)).toEqual(["QuorateDegraded", "QuorateNoFailureTolerated"]);
    expect(await exitCode(cluster, "resume")).toBe(0);
    await cluster.killPostmaster(leader);
    await cluster.untilLeaderAfter(term);
    await eventually(() => alerts(cluster)).toContain("QuorateFailoverOccurred");
  });

  test("warns of waived durability until its hints are followed", NEEDS_PSQL, async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    await cluster.queryValue(
      leader,
      `create role "it's"; create role strict; alter role strict set synchronous_commit = 'ON';
       alter role all set synchronous_commit = remote_write; alter database template1 set synchronous_commit = off;
       alter role "it's" set "Synchronous_Commit" = 'No'; alter role "it's" in database postgres set synchronous_commit = local`,
    );
    const waivers = async () =>
      (await cluster.untilHealthy()).nodes
        .flatMap(({ troubles }) => troubles ?? [])
        .filter(({ code }) => code === "durability_waived");
    // Follows postgres/monitoring/waived_durability.ts: psql
    for (const listed of [3, 1, 0]) {
      await eventually(waivers).toHaveLength(listed);
      for (const { next } of await waivers()) expect(await paste(cluster, commandIn(next))).toMatchObject({ code: 0 });
    }
  });

  test("is degraded while a standby lacks the WAL senders that it would need as leader", async () => {
    const cluster = shared();
    const [id = ""] = cluster.others(await cluster.leader());
    const login = { host: HOST, port: cluster.node(id).pgPort, user: "postgres", replication: "database" };
    const clients = Array.from({ length: 9 }, () => new pg.Client(login).on("error", () => undefined));
    for (const client of clients) await client.connect();
    await untilProblem(cluster, "replication_capacity_exceeded", id);
    await eventually(() => alerts(cluster)).toEqual(expect.arrayContaining(["QuorateCapacityLow", "QuorateDegraded"]));
    expect(await gauge(cluster, id, "capacity_used", "max_replication_slots")).toBe(2);
    await Promise.all(clients.map((client) => client.end()));
    await cluster.untilHealthy();
  });

  test("measures how stale a standby is, and what holds VACUUM back", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    const [id = ""] = cluster.others(leader);
    const holder = new pg.Client({ host: HOST, port: cluster.node(leader).pgPort, user: "postgres" });
    onTestFinished(() => holder.end());
    await holder.connect();
    await holder.query("begin; select txid_current()");
    await cluster.queryValue(id, "select pg_wal_replay_pause()");
    await cluster.queryValue(
      leader,
      "do $$ begin for i in 1..100 loop perform txid_current(); commit; end loop; end $$",
    );
    await eventually(() => gauge(cluster, leader, "vacuum_horizon_age", "session")).toBeGreaterThan(100);
    await eventually(() => gauge(cluster, id, "replay_staleness_seconds")).toBeGreaterThan(3);
    await eventually(() => gauge(cluster, id, "takeover_risk", "replay_paused")).toBe(1);
    const member = await fetch(`http://${HOST}:${cluster.node(id).httpPort}/patroni`);
    expect(await member.json()).toMatchObject({ xlog: { paused: true } });
    await cluster.queryValue(id, "select pg_wal_replay_resume()");
    await eventually(() => gauge(cluster, id, "replay_staleness_seconds")).toBe(0);
  });

  test("announces that multixact members run out", async (context) => {
    context.skip(...unlessPostgres((await clusterBinaries()).major, { before: 19 }));
    const cluster = shared();
    const leader = await cluster.leader();
    // Empty files stand for 20 GB of members.
    const dir = join(cluster.node(leader).dataDir, "pgdata", "pg_multixact", "members");
    const files = Array.from({ length: 79_000 }, (_, i) =>
      join(dir, (0x100 + i).toString(16).toUpperCase().padStart(4, "0")),
    );
    for (const file of files) writeFileSync(file, "");
    await untilProblem(cluster, "wraparound_imminent", leader);
    await eventually(() => alerts(cluster)).toContain("QuorateWraparoundImminent");
    for (const file of files) rmSync(file);
    await cluster.untilHealthy();
  });
});

test("certificates are announced until they are renewed", NEEDS_PROMTOOL, async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const [id = ""] = cluster.others(await cluster.leader());
  const dir = join(cluster.home.dir, "quorate-tls");
  const by = { cert: await readFile(join(dir, "ca.crt"), "utf8"), key: await readFile(join(dir, "ca.key"), "utf8") };
  const aged = (days: number) => ({
    cluster: cluster.plan.cluster,
    identity: node(id),
    nowMs: Date.now() - days * DAY_MS,
  });
  const install = async (ageDays: number) => {
    const { cert, key } = await material({ by, ...aged(ageDays) });
    await writeFile(join(dir, "nodes", id, "tls.crt"), cert);
    await writeFile(join(dir, "nodes", id, "tls.key"), key);
  };
  await install(360);
  await untilProblem(cluster, "certificate_expiring", id);
  expect(await exitCode(cluster, "status")).toBe(1);
  expect(await alerts(cluster)).toContain("QuorateCertificateExpiring");
  await install(0);
  await cluster.untilHealthy();
  expect(await alerts(cluster)).not.toContain("QuorateCertificateRenewalDue");

  const { cert, key } = await material({ by: await authority(), ...aged(345) });
  const file = join(cluster.node(id).dataDir, "own.pem");
  await writeFile(file, `${cert}\n${key}`, { mode: 0o600 });
  await chown(file, testUser.uid, testUser.gid);
  // ALTER SYSTEM is disabled from PostgreSQL 17 on.
  await writeAutoConf(join(cluster.node(id).dataDir, "pgdata"), { ssl_cert_file: file, ssl_key_file: file }, testUser);
  await cluster.queryValue(id, "select pg_reload_conf()");
  await untilProblem(cluster, "certificate_renewal_due", id);
  expect(await alerts(cluster)).toContain("QuorateCertificateRenewalDue");
  await cluster.untilHealthy();
});
