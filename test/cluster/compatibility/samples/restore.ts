/** Turns a sample into the disks of a stopped cluster: README.md#how-a-sample-is-opened */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, open, truncate, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { brotliDecompressSync } from "node:zlib";
import { expect, type TestContext } from "vitest";
import { runProgram } from "../../../../src/platform/process/run_program.js";
import { directoryIdentity } from "../../../../src/sidecar/state_files/directory_identity.js";
import { skipUnless } from "../../../support/runner/skip.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { paste } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { copyDirectory, copyOfInitdb } from "../../server_harness/initdb_template.js";
import { testUser } from "../../server_harness/instance.js";
import { configurePasswords } from "./passwords.js";
import { CLUSTER, type ClusterSample, STATE_FILE, storedState, withValues } from "./sample_file.js";

const SEGMENT_MB = 16;
const binaries = await clusterBinaries();

export const NEEDS_RESETWAL = skipUnless(
  existsSync(join(binaries.binDir, "pg_resetwal")),
  "this PostgreSQL has no pg_resetwal",
);

async function runServerProgram(name: string, args: readonly string[], input = ""): Promise<void> {
  const options = { user: testUser, cwd: "/", env: {}, input, timeoutMs: HEAL_MS };
  const { code, stderr } = await runProgram(join(binaries.binDir, name), args, options);
  expect(code, stderr).toBe(0);
}

/** Creates a data directory with the sample's system identifier, timeline, roles and schema, just after its WAL. */
async function createDataDirectory(dataDir: string, sample: ClusterSample, sql: string): Promise<void> {
  await copyOfInitdb({ binaries, user: testUser, dataDir, walSegmentSizeMb: SEGMENT_MB });
  // The identifier is the first field in every version. `pg_resetwal --force` corrects the checksum.
  await using control = await open(join(dataDir, "global", "pg_control"), "r+");
  await control.write(BigUint64Array.of(BigInt(sample.reported.system_identifier)), 0, 8, 0);
  await runServerProgram("pg_resetwal", ["--force", `--next-wal-file=${sample.nextSegment}`, dataDir]);
  const script = [sample.roles.replace("CREATE ROLE postgres;", ""), sample.schema, sql].join("\n");
  const settings = ["-c", "exit_on_error=on", "-c", "wal_level=logical", "-c", "wal_log_hints=on"];
  await runServerProgram("postgres", ["--single", "-j", "-D", dataDir, ...settings, "postgres"], script);
}

/** The header of format 3, which every release has written. It must not follow a change of the product's code. */
function stateFileOf(body: string): string {
  const checksum = createHash("sha256").update(`3 ${body}`).digest("hex");
  return `QUORATE-STATE 3 ${Buffer.byteLength(body)} ${checksum}\n${body}`;
}

/** Replaces the recorded inode and creation time of each state directory, so that no node takes itself for a copy. */
function withLocations(stateFile: string, locations: ReadonlyMap<string, string>): string {
  const body = stateFile.slice(stateFile.indexOf("\n") + 1);
  expect(stateFileOf(body)).toBe(stateFile);
  return stateFileOf(locations.entries().reduce((text, [stored, actual]) => text.replaceAll(stored, actual), body));
}

async function write(path: string, content: string | Buffer): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(path, content, { mode: 0o600 });
}

/** @param sql runs before the first start, as if it had been the cluster's last change. */
export async function restoreSample(context: TestContext, sample: ClusterSample, sql = ""): Promise<TestCluster> {
  const cluster = await TestCluster.create(3, { cluster: CLUSTER }, (nodes) =>
    nodes.map((node) => ({
      ...node,
      zone: `zone-${node.id}`,
      ...(sample.nodes[node.id]?.witness && { witness: true }),
    })),
  );
  await dedicatedCluster(context, cluster);
  await configurePasswords(cluster, sample.passwords ?? {});
  const template = join(cluster.home.dir, "pgdata.template");
  await createDataDirectory(template, sample, sql);

  const locations = new Map<string, string>();
  for (const [id, { files }] of Object.entries(sample.nodes)) {
    const stateDir = join(cluster.node(id).dataDir, "state");
    await mkdir(stateDir, { recursive: true, mode: 0o700 });
    const [{ place }, actual] = [storedState(files[STATE_FILE] ?? ""), await directoryIdentity(stateDir)];
    if (place !== undefined && actual !== undefined) locations.set(place, actual);
  }
  for (const [id, { witness, files, segments }] of Object.entries(sample.nodes)) {
    const { dataDir } = cluster.node(id);
    if (!witness) await copyDirectory(template, join(dataDir, "pgdata"));
    for (const [path, text] of Object.entries(files))
      await write(
        join(dataDir, path),
        path === STATE_FILE ? withLocations(text, locations) : withValues(text, cluster),
      );
    for (const [path, base64] of Object.entries(segments)) {
      await write(join(dataDir, path), brotliDecompressSync(Buffer.from(base64, "base64")));
      await truncate(join(dataDir, path), SEGMENT_MB * 2 ** 20);
    }
    await promisify(execFile)("chown", ["-R", `${testUser.uid}:${testUser.gid}`, dataDir]);
  }
  return cluster;
}

/** A sample's cluster is paused. */
export async function startAndResume(cluster: TestCluster): Promise<void> {
  cluster.startAll();
  await cluster.untilStatus("all nodes to start", ({ nodes }) => nodes.every(({ reachable }) => reachable));
  expect(await paste(cluster, "quorate resume")).toMatchObject({ code: 0 });
}
