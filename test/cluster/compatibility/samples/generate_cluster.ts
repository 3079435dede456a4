/** Runs a cluster of each release, and writes what it stored: README.md */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readdir, readFile, rename, rm } from "node:fs/promises";
import { join, relative } from "node:path";
import { promisify } from "node:util";
import { brotliCompressSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { HOST, withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { addRepository } from "../../features/backup/harness/backup_repository.js";
import { expectChange } from "../../features/settings/harness/config_command.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { paste } from "../../harness/hints.js";
import { buildCommit } from "../../harness/release_build.js";
import { isSince, RELEASE_NAMES, RELEASES, type Release } from "../../harness/released.js";
import { waitFor } from "../../harness/waiting.js";
import { configurePasswords } from "./passwords.js";
import {
  CLUSTER,
  type ClusterSample,
  dump,
  type NodeSample,
  WORK_MEM,
  withPlaceholders,
  writeSample,
} from "./sample_file.js";

/** 0.5.0 normalized every password. SASLprep rejects the first; the second has both directions only after that. */
const PASSWORDS_OF_0_5_0 = { superuser: "a²₹", replication: "\u05d0™\u05d1" };

/** Describes running processes, holds a private key, only reserves space, or is rewritten before each use. */
const OMITTED = [
  /\/(socket|log)\/|\.(lock|log)$|\/(fuse|postmaster|departure)\.json$|\/restart_responder$/,
  /\.(pem|crt|key)$/,
  /reserve|^wal\/spare$/,
  /^state\/backup\/.*\.(conf|sh)$|^state\/postgres\/(?!.*\.json$)/,
];
const IN_DATA_DIRECTORY =
  /^pgdata\/(quorate_[^/]*|standby\.signal|postmaster\.opts|postgresql\.auto\.conf|pg_wal\/\w+\.history)$/;
const SEGMENT = /\/[0-9A-F]{8}([0-9A-F]{16})$/;

const isOmitted = (path: string) =>
  path.startsWith("pgdata") ? !IN_DATA_DIRECTORY.test(path) : OMITTED.some((pattern) => pattern.test(path));
const run = promisify(execFile);

async function start(release: Release, passwords: ClusterSample["passwords"]): Promise<TestCluster> {
  const built = await buildCommit(RELEASES[release]);
  const entryPoint = ["bin/quorate.js", "dist/main.js"].map((path) => join(built, path)).find(existsSync) ?? "";
  const cluster = await TestCluster.create(
    3,
    { cluster: CLUSTER, detect: "5s" },
    (planned) => {
      const nodes = planned.map((node) => ({ ...node, zone: `zone-${node.id}` }));
      return isSince(release, "0.1.0-ae7a391f") ? withLastAsWitness(nodes) : nodes;
    },
    // Files with a checksum keep this path.
    `/tmp/sample-${release}`,
  );
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail")
      process.stderr.write(`${cluster.logTail()}\n${task.result.errors?.at(-1)?.message}\n`);
    await cluster.destroy();
  });
  if (isSince(release, "0.2.0")) await addRepository(cluster);
  await configurePasswords(cluster, passwords ?? {});
  for (const id of cluster.ids) cluster.entryPoints.set(id, entryPoint);
  cluster.startAll();
  return cluster;
}

/** Kills the leader, and starts it again from a copy of its directory, as after a move to another host. */
async function failOver(cluster: TestCluster, leader: string): Promise<void> {
  const { dataDir } = cluster.node(leader);
  await cluster.killNode(leader);
  await run("cp", ["-a", dataDir, `${dataDir}.copy`]);
  await rm(dataDir, { recursive: true });
  await rename(`${dataDir}.copy`, dataDir);
  await cluster.untilLeader([leader]);
  cluster.start(leader);
}

/** @param firstSegment the number of the oldest WAL segment to keep. A witness removes older ones in the same order. */
async function readNode(cluster: TestCluster, id: string, firstSegment: string): Promise<NodeSample> {
  const { dataDir, witness = false } = cluster.node(id);
  const files: Record<string, string> = {};
  const segments: Record<string, string> = {};
  const entries = await readdir(dataDir, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  for (const path of paths.map((each) => relative(dataDir, each)).sort()) {
    if (isOmitted(path)) continue;
    const bytes = await readFile(join(dataDir, path));
    const number = SEGMENT.exec(path)?.[1];
    if (number === undefined) {
      files[path] = withPlaceholders(new TextDecoder("utf8", { fatal: true }).decode(bytes), cluster);
    } else if (number >= firstSegment) {
      const used = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
      segments[path] = `${brotliCompressSync(used)
        .toString("base64")
        .replaceAll(/.{120}/g, "$&\n")}\n`;
    }
  }
  return { witness, files, segments };
}

async function backupInfo({ home }: TestCluster): Promise<string> {
  const args = ["info", "--no-config", "--output=json", `--repo1-path=${join(home.dir, "repository")}`];
  return (await run("pgbackrest", args)).stdout;
}

// A background process of PostgreSQL can write a record at the last moment.
test.for(RELEASE_NAMES)("cluster %s", { retry: 1 }, async (release) => {
  const passwords = release === "0.5.0" ? PASSWORDS_OF_0_5_0 : null;
  const cluster = await start(release, passwords);
  const hasSettings = isSince(release, "0.2.0");
  if (hasSettings) {
    await cluster.untilStatus("the first backup", ({ backup }) => backup?.last != null);
    await cluster.untilHealthy();
    await expectChange(cluster, "set", `work_mem=${WORK_MEM}`);
  }
  await failOver(cluster, await cluster.leader());

  // The sample keeps only the WAL from here on, which has a change of timeline and its ruleset.
  const second = await cluster.leader();
  const segmentAt = (id: string, lsn: string) => cluster.queryValue(id, `select pg_walfile_name(${lsn})`);
  const firstSegment = (await segmentAt(second, "pg_switch_wal() + 2 ^ 24::numeric"))?.slice(8) ?? "";
  await waitFor("a switchover", HEAL_MS, async () => (await paste(cluster, "quorate switchover --yes")).code === 0);
  await cluster.untilHealthy();
  expect(await paste(cluster, "quorate pause")).toMatchObject({ code: 0 });
  const { leader, term, system_identifier, ruleset } = await cluster.untilStatus("the pause", ({ paused }) => paused);
  if (leader === null || term === null || system_identifier === null) throw new Error("the cluster has no leader");
  // The leader records its election in the background.
  const recorded = `select count(*) from quorate.leadership_history where term = ${term} and evidence ? 'recruited'`;
  await waitFor("the record of the term", HEAL_MS, async () => (await cluster.queryValue(leader, recorded)) === "1");

  const uri = `postgresql://postgres@${HOST}:${cluster.node(leader).pgPort}/postgres`;
  const roles = await dump("pg_dumpall", uri, "--roles-only");
  const schema = await dump("pg_dump", uri, "--schema=quorate", "--column-inserts");
  const backups = hasSettings ? await backupInfo(cluster) : null;
  // The WAL ends with a segment, so that a new data directory can continue it without a gap.
  cluster.freezeSidecarAndFailsafe(leader);
  await cluster.queryValue(leader, "select pg_logical_emit_message(false, 'sample', '')");
  const flush_lsn = (await cluster.queryValue(leader, "select pg_switch_wal(); select pg_current_wal_lsn()")) ?? "";
  const nextSegment = (await segmentAt(leader, `'${flush_lsn}'::pg_lsn + 1`)) ?? "";
  const flushed = `select count(*) from pg_stat_replication where flush_lsn >= '${flush_lsn}'`;
  await waitFor("the last WAL", HEAL_MS, async () => (await cluster.queryValue(leader, flushed)) === "2");
  await cluster.killNodes(cluster.ids);

  const leaders = Object.fromEntries(
    cluster.ids.flatMap((id) => cluster.logEvents(id, "established").map(({ data }) => [String(data.term), id])),
  );
  const nodes: Record<string, NodeSample> = {};
  for (const id of cluster.ids) nodes[id] = await readNode(cluster, id, firstSegment);
  const later = Object.values(nodes).flatMap(({ segments }) => segments[`wal/${nextSegment}`] ?? []);
  expect([flush_lsn, later], "no WAL after the last segment").toEqual([expect.stringMatching(/000000$/), []]);
  const reported = { system_identifier, term, leaders, ruleset, hasSettings, flush_lsn };
  const sample: ClusterSample = { reported, passwords, nextSegment, roles, schema, backups, nodes };
  await writeSample(release, sample);
});
