/** The disks of a cluster that has lost all its hosts. Each test starts from a copy of them. */
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import type { Durable } from "../../../../../src/core/state/durable.js";
import { forceRemovalShape } from "../../../../../src/features/quorum_loss/schema.js";
import { chooseOsUser, chownToUser } from "../../../../../src/platform/process/os_user.js";
import { runProgram } from "../../../../../src/platform/process/run_program.js";
import { durableCodec } from "../../../../../src/sidecar/state_files/durable_codec.js";
import { STATE_FILE_NAME } from "../../../../../src/sidecar/state_files/state_file.js";
import { parseState, serializeState } from "../../../../../src/sidecar/state_files/state_format.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../../harness/cluster.js";
import { paste, untilAdvised } from "../../../harness/hints.js";
import { waitFor } from "../../../harness/waiting.js";
import { addRepository } from "../../backup/harness/backup_repository.js";

export const COUNT = "select count(*) from kept";
export const ADD_ROWS = "insert into kept select generate_series(1, 100)";
export const ROWS = { stale: "100", archived: "200", all: "300" };
export const OBSERVER = "n4";

export interface LostCluster {
  readonly cluster: TestCluster;
  readonly leader: string;
  readonly follower: string;
  readonly other: string;
  /** Puts a disk back. The follower also has a `stale` one. */
  attach(id: string, disk?: "stale"): Promise<void>;
}

const copy = (from: string, to: string) => promisify(execFile)("cp", ["-a", from, to]);
const remove = (path: string) => rm(path, { recursive: true, force: true });

export const pgdataOf = (cluster: TestCluster, id: string) => join(cluster.node(id).dataDir, "pgdata");
export const stateOf = (cluster: TestCluster, id: string, name = "") => join(cluster.node(id).dataDir, "state", name);

export async function editState(cluster: TestCluster, id: string, change: Partial<Durable>): Promise<void> {
  const path = stateOf(cluster, id, STATE_FILE_NAME);
  const state = parseState(path, await readFile(path), durableCodec);
  if (state.kind !== "ok") throw new Error(state.refusal.message);
  await writeFile(path, serializeState(state.identity, { ...state.value, ...change }, durableCodec));
}

export function untilRows(cluster: TestCluster, id: string, rows: string): Promise<void> {
  const hasRows = async () => (await cluster.queryValue(id, COUNT).catch(() => null)) === rows;
  return waitFor(`${rows} rows on ${id}`, HEAL_MS, hasRows);
}

async function runAndLose(cluster: TestCluster): Promise<LostCluster> {
  const path = (name: string) => join(cluster.home.dir, name);
  const repository = await addRepository(cluster);
  cluster.startAll();
  const leader = await cluster.leader();
  const [follower = "", other = ""] = cluster.others(leader);
  await cluster.queryValue(leader, `create table kept (n int); ${ADD_ROWS}`);
  await untilRows(cluster, follower, ROWS.stale);
  await cluster.killNode(follower);
  await copy(path(follower), path("stale.saved"));
  cluster.start(follower);
  await cluster.queryValue(leader, ADD_ROWS);
  await repository.archiveAll(leader);
  await cluster.queryValue(leader, ADD_ROWS);
  for (const id of cluster.ids) await untilRows(cluster, id, ROWS.all);
  await cluster.killNodes(cluster.ids);
  // The operator begins some minutes after the loss. staging.pg.test.ts has one who begins at once.
  await promisify(execFile)("find", [path("repository"), "-exec", "touch", "-d", "5 minutes ago", "{}", "+"]);
  for (const name of [...cluster.ids, "repository", "logs", "quorate.yaml"])
    await copy(path(name), path(`${name}.saved`));
  const attach = async (id: string, disk: string = id) => {
    await remove(path(id));
    await copy(path(`${disk}.saved`), path(id));
    // It stands for the same disk, and not for a copy.
    await editState(cluster, id, { location: undefined });
  };
  return { cluster, leader, follower, other, attach };
}

/** Three members, an observer and a repository. A test begins with the repository alone. */
export function lostCluster(): () => LostCluster {
  let cluster: TestCluster;
  let lost: LostCluster;
  const reset = async () => {
    await cluster.killNodes(cluster.ids);
    for (const id of cluster.ids) await remove(cluster.node(id).dataDir);
    for (const path of [join(cluster.home.dir, "repository"), cluster.home.logs, cluster.home.config]) {
      await remove(path);
      await copy(`${path}.saved`, path);
    }
  };
  beforeAll(async () => {
    cluster = await TestCluster.create(4, {}, (nodes) =>
      nodes.map((node) => (node.id === OBSERVER ? { ...node, keys: { observer: true } } : node)),
    );
    lost = await runAndLose(cluster);
    await reset();
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`);
    await reset();
  });
  afterAll(() => cluster.destroy());
  return () => lost;
}

/** Opens a stopped directory as a primary without Quorate, and returns the first value of the statement. */
export async function runByHand(dir: string, sql: string): Promise<string | undefined> {
  for (const name of ["standby.signal", "postmaster.pid"]) await rm(join(dir, name), { force: true });
  const postgres = join((await clusterBinaries()).binDir, "postgres");
  const args = ["--single", "-D", dir, "-c", "synchronous_commit=local", "-c", "exit_on_error=on", "postgres"];
  const options = { user: await chooseOsUser({}), cwd: "/", env: {}, input: `${sql}\n`, timeoutMs: HEAL_MS };
  const { code, stdout, stderr } = await runProgram(postgres, args, options);
  expect(code, stderr).toBe(0);
  return / = "(.*?)"/.exec(stdout)?.[1];
}

export async function rowsInPlainPostgres(cluster: TestCluster, id: string): Promise<string | undefined> {
  const dir = await mkdtemp(join(cluster.home.dir, "plain"));
  await chownToUser(await chooseOsUser({}), dir);
  await copy(pgdataOf(cluster, id), dir);
  return runByHand(join(dir, "pgdata"), COUNT).finally(() => remove(dir));
}

export async function forceRemove(cluster: TestCluster, args: string) {
  const { stdout, stderr } = await paste(cluster, `quorate force-remove ${args} --json`);
  expect(stdout, stderr).toContain("quorate.give_up/1");
  return forceRemovalShape.parse(JSON.parse(stdout));
}

/** Runs the command once `quorate status` prints it. For a voter, the status refers to `quorate explain`. */
export async function followStatus(cluster: TestCluster, command: string) {
  const isDirect = command.includes("--keep");
  const status = await untilAdvised(cluster, isDirect ? command : "quorate force-remove");
  const hint = isDirect ? status : (await paste(cluster, "quorate explain")).stdout;
  expect(hint).toContain(command);
  const result = await forceRemove(cluster, `${command.replace("quorate force-remove", "")} --yes`);
  expect(result, JSON.stringify(result)).toMatchObject({ ok: true });
  return result;
}

/** The archive may have later rows, after a segment switch by a backup or by `archive_timeout`. */
export async function expectWritable(cluster: TestCluster, id: string, rows: string | undefined): Promise<void> {
  const found = await cluster.queryValue(id, `create table written (); ${COUNT}`);
  expect(Number(found)).toBeGreaterThanOrEqual(Number(rows));
}
