/**
 * Converts a stopped node into a standalone PostgreSQL server. A primary is not changed until it is verified to be the
 * last leader. Then the sidecar state is moved aside first, so that the node belongs to no cluster, and an interrupted
 * run can be resumed.
 */

import { existsSync } from "node:fs";
import { type FileHandle, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { postgresDirOf } from "../../config/cluster_config.js";
import { whyNotLastLeader } from "../../core/proposal/last_leader.js";
import type { Durable } from "../../core/state/durable.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import { holdsData } from "../../postgres/data_directory/data_dir.js";
import { findPostmaster } from "../../postgres/data_directory/postmaster_pid.js";
import { previousFuse } from "../../postgres/fuse/fuse.js";
import { type PlainFiles, writePlainFiles } from "../../postgres/leaving/plain_files.js";
import { endAsPrimary, endAsStandby, type Stood, startOnce } from "../../postgres/leaving/settle_data.js";
import { fence } from "../../postgres/server/fence.js";
import { wasStartedHere } from "../../postgres/server/postmaster_record.js";
import type { SafeStartOptions } from "../../postgres/server/start_options.js";
import { passwordFileOf, whyNotRead } from "../../postgres/session/conninfo.js";
import { removeSocketDir } from "../../postgres/session/socket_dir.js";
import { durableCodec } from "../../store/durable_codec.js";
import { lockDirectory } from "../../store/lock.js";
import { STATE_FILE_NAME, StateFile } from "../../store/state_file.js";
import { leaveRootFor, postgresOf } from "../privileges/command.js";
import { openDebianFiles } from "../privileges/debian_files.js";
import { dropReserves } from "../reserves.js";
import { startOptionsOf } from "../start_options.js";
import { findDataDir } from "../state.js";
import type { LeaveOrder, LeaveOutcome, Left } from "./steps.js";
import { hbaLines, nextSteps, stepsOf } from "./steps.js";

/** If only the sidecar was stopped, its fencing watchdog stops PostgreSQL after four to six times `detect`. */
const POSTGRES_ENDS_MS = 30_000;
const FUSE_LOOK_MS = 20;
const LOOK_MS = 100;
/** Written when the node leaves the cluster. A run that was interrupted earlier has changed nothing. */
const DECIDED = "decided";

/** Permanently drops root privileges, if any, to the PostgreSQL OS user. */
export async function leaveCluster(order: LeaveOrder): Promise<LeaveOutcome> {
  const { data_dir } = order.node;
  // The PostgreSQL OS user may be unable to distinguish a missing directory from an inaccessible one.
  if (!existsSync(data_dir)) return notHere(join(data_dir, "state"));
  const ofRoot = await openDebianFiles(postgresDirOf(order.node));
  try {
    await leaveRootFor(order.node);
    return await makePlain(order, ofRoot);
  } finally {
    for (const file of ofRoot.values()) await file.close();
  }
}

async function makePlain(order: LeaveOrder, ofRoot: ReadonlyMap<string, FileHandle>): Promise<LeaveOutcome> {
  const { node, as } = order;
  const places = { state: join(node.data_dir, "state"), work: join(node.data_dir, "leaving") };
  const dataDir = await findDataDir(node);
  const decided = await readDecided(places.work);
  const hasState = existsSync(join(places.state, STATE_FILE_NAME));
  if (!hasState && decided === null) return notHere(places.state);
  if (!(await holdsData(dataDir)))
    return no("no_data", `${dataDir} is not a PostgreSQL data directory`, "check data_dir in the configuration");
  if (decided !== null && decided !== as.kind)
    return no(
      "other_role",
      `an interrupted command was converting ${node.id} to a standalone ${decided}`,
      `complete that conversion first: quorate leave${decided === "standby" ? " --standby" : ""}`,
    );
  const locked = await lockDirectory(hasState ? places.state : places.work);
  if (locked.kind === "refused")
    return no("sidecar_runs", locked.message, "run quorate pause, then stop the sidecar of this node");
  try {
    const { user, binaries } = await postgresOf(node);
    const start = startOptionsOf(node, { binaries: () => binaries, user, dataDir, stateDir: places.work });
    const running = order.dryRun ? ((await findPostmaster(dataDir))?.pid ?? null) : await stillRuns(start, order.warn);
    // The previous fencing watchdog polls this directory a few more times, and would kill the server started below.
    if (running === null) await untilItsEnd(await previousFuse(places.state));
    if (running !== null)
      return no(
        "postgres_runs",
        `PostgreSQL is running in ${dataDir} (PID ${running})`,
        "stop PostgreSQL, then run the command again",
      );
    const file = as.kind === "standby" && as.conninfo !== null ? passwordFileOf(as.conninfo) : null;
    const unread = file === null ? null : await whyNotRead(file);
    if (unread !== null)
      return no(
        "password_file",
        `PostgreSQL would ignore password file ${file}: ${unread}`,
        `set the owner of the file to ${user.name} and its mode to 600, then run the command again`,
      );
    const durable = decided === null ? await readState(order, places.state, dataDir) : null;
    const isProven = as.kind === "standby" || durable === null;
    if (order.dryRun && isProven) return { left: null, refusal: null, would: await stepsOf(order, dataDir) };
    const stood = await startOnce(start, (text) => order.warn(text));
    const refusal = isProven
      ? null
      : whyNotLastLeader({ ...stood, ...as, ...durable, self: node.id, promise: durable.promise.term });
    if (refusal !== null || order.dryRun) {
      await stood.instance.stop();
      await rm(places.work, { recursive: true, force: true });
      return refusal !== null
        ? { left: null, refusal }
        : { left: null, refusal: null, would: await stepsOf(order, dataDir) };
    }
    await dropReserves(places.state, dataDir);
    await belongToNone(order, places, decided === null ? user : null).catch(async (error: unknown) => {
      await stood.instance.fence();
      throw error;
    });
    const left = await finish(order, start, stood, ofRoot);
    await removeSocketDir(start);
    await rm(places.work, { recursive: true, force: true });
    return { left, refusal: null };
  } finally {
    await locked.lock.release();
  }
}

/**
 * Moves the sidecar state aside. @param user the owner of the marker file, which is written first; null if it already
 * exists.
 */
async function belongToNone(
  { node, as }: LeaveOrder,
  { state, work }: { readonly state: string; readonly work: string },
  user: OsUser | null,
): Promise<void> {
  if (user !== null) await writeFileDurably({ path: join(work, DECIDED), content: `${as.kind}\n`, user });
  if (!existsSync(join(state, STATE_FILE_NAME))) return;
  await rename(state, `${state}.left-${Date.now()}`);
  await syncDirectory(node.data_dir);
}

async function finish(
  order: LeaveOrder,
  start: SafeStartOptions,
  stood: Stood,
  ofRoot: ReadonlyMap<string, FileHandle>,
): Promise<Left> {
  const { node, config, as } = order;
  const { dataDir, binaries, user } = start;
  const ended = as.kind === "primary" ? await endAsPrimary(stood) : await endAsStandby(stood);
  const files: PlainFiles = await writePlainFiles({
    dataDir,
    binaries,
    user,
    settings: stood.settings,
    hba: hbaLines(config, node),
    conninfo: as.kind === "standby" ? as.conninfo : null,
    ofRoot,
  });
  // `pg_ctl restart` would reuse the sidecar's command line from this file.
  await rm(join(dataDir, "postmaster.opts"), { force: true });
  if (as.kind === "primary") await rm(join(dataDir, "standby.signal"), { force: true });
  await syncDirectory(dataDir);
  return { timeline: ended.timeline, kept: files.kept, next: nextSteps({ order, start, files, ended }) };
}

function notHere(state: string): LeaveOutcome {
  return no(
    "not_here",
    `no sidecar state found in ${state}`,
    "run the command on the node's host; if this is that host, the node is already a standalone PostgreSQL server",
  );
}

function no(code: string, reason: string, next_step: string): LeaveOutcome {
  return { left: null, refusal: { code, reason, next_step, missing: [] } };
}

async function readDecided(work: string): Promise<"primary" | "standby" | null> {
  const text = await readFile(join(work, DECIDED), "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return "";
    throw error;
  });
  const said = text.trim();
  return said === "primary" || said === "standby" ? said : null;
}

/** Waits for PostgreSQL to exit, and returns its PID if it does not. Fences a server left by an interrupted run. */
async function stillRuns(start: SafeStartOptions, tell: LeaveOrder["warn"]): Promise<number | null> {
  let told = false;
  for (const deadline = deadlineAfter(POSTGRES_ENDS_MS); ; await delay(LOOK_MS)) {
    const postmaster = await findPostmaster(start.dataDir);
    if (postmaster === null) return null;
    if (!told)
      tell(
        `waiting for PostgreSQL (PID ${postmaster.pid}) to exit, which happens a few seconds after its sidecar stops`,
      );
    told = true;
    if (await wasStartedHere(start, postmaster)) await fence({ dataDir: start.dataDir });
    else if (deadline.hasPassed()) return postmaster.pid;
  }
}

async function untilItsEnd(fuseBurns: () => boolean): Promise<void> {
  await pollUntil(deadlineAfter(POSTGRES_ENDS_MS), FUSE_LOOK_MS, () => !fuseBurns());
}

/** @throws if the state belongs to another node or another data directory. */
async function readState({ config, node }: LeaveOrder, directory: string, dataDir: string): Promise<Durable> {
  const file = new StateFile<Durable>({ directory, cluster: config.cluster, node: node.id, codec: durableCodec });
  const read = await file.read();
  if (read.kind !== "ok")
    throw new Error(read.kind === "refused" ? read.refusal.message : `state file ${file.path} no longer exists`);
  const { systemIdentifier } = await readControlData(dataDir);
  if (read.value.systemIdentifier === String(systemIdentifier) && read.value.hadData) return read.value;
  throw new Error(
    `state file of ${node.id} does not match the data in ${dataDir}: no sidecar has managed that PostgreSQL instance`,
  );
}
