/** Removes the data of a local node. */
import { existsSync, lstatSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Refusal } from "../../api/operation_schemas.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { deadlineAfter } from "../../platform/polling.js";
import { type RequestedSource, setRequestedSource } from "../../platform/requested_source.js";
import { CommandFailed, EXIT } from "../errors.js";

/** The sidecar and PostgreSQL operations that the command needs. Injected by main.ts. */
export interface NodeDataPorts {
  /**
   * Switches permanently from root to the PostgreSQL user, so that symbolic links owned by that user are never followed
   * as root.
   */
  readonly dropRoot: (node: NodeConfig) => Promise<void>;
  /** Locks the state directory, so that no sidecar can start. */
  readonly lock: (
    stateDir: string,
  ) => Promise<
    | { readonly kind: "locked"; readonly lock: { release(): Promise<void> } }
    | { readonly kind: "refused"; readonly ownerPid: number | null; readonly message: string }
  >;
  /** The system identifier of the data that this node's sidecar created or adopted, or null if none is recorded. */
  readonly storedSystemIdentifier: (stateDir: string) => Promise<bigint | null>;
  readonly findPostmaster: (dataDir: string) => Promise<{ readonly pid: number } | null>;
  /** Finds tablespaces and WAL stored outside the data directory. */
  readonly outsideParts: (dataDir: string) => Promise<readonly { readonly path: string }[]>;
}

/**
 * All data directories that a sidecar manages. Those preserved for the operator, such as `pgdata.kept-…`, are not
 * removed.
 */
const DATA_DIRS = ["pgdata", "pgdata.clone", "pgdata.old", "pgdata.swap"];
/** The directories of a witness, which stores only WAL. */
const WITNESS_DIRS = ["wal", "wal.new", "wal.old"];
/** The name of `pgdata` while it is being removed. */
const REMOVING_DIR = "pgdata.removed";
const STATE_DIR = "state";
/** Without a sidecar, the fencing watchdog stops PostgreSQL after four to six times `detect`. */
const POSTGRES_EXIT_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 100;

/** Whether the node has run on this host. A `pgdata` without a state directory may belong to another application. */
export function hasLocalState({ data_dir }: NodeConfig): boolean {
  return existsSync(join(data_dir, STATE_DIR));
}

/** Returns why the data cannot be removed by deleting it from `data_dir`, or null if it can. */
export async function dataRemovalBlocker(
  { data_dir, postgres }: NodeConfig,
  ports: NodeDataPorts,
): Promise<string | null> {
  if (postgres.data_dir !== null) return `the node's data directory is ${postgres.data_dir}, set by postgres.data_dir`;
  const dataDir = join(data_dir, "pgdata");
  if (
    existsSync(join(dataDir, "PG_VERSION")) &&
    (await ports.storedSystemIdentifier(join(data_dir, STATE_DIR))) === null
  )
    return `the state file has no record of the data in ${dataDir}, which may be the only copy`;
  if (lstatSync(dataDir, { throwIfNoEntry: false })?.isSymbolicLink()) return `${dataDir} is a symbolic link`;
  const outside = await ports.outsideParts(dataDir);
  return outside.length === 0
    ? null
    : `part of the node's data is stored in ${outside.map(({ path }) => path).join(" and ")}`;
}

export type RemovalResult =
  | { readonly removed: readonly string[]; readonly refusal: null }
  | { readonly refusal: Refusal };

/**
 * Removes the data and state while holding the lock that keeps sidecars from starting. `pgdata` is renamed first, so
 * that PostgreSQL never starts on a partial directory. The state is removed last: a sidecar that finds state without
 * data changes nothing, and the command can be repeated.
 * @param recheckSafety repeats the safety check once all processes of the node have exited.
 * @param from the source of the next clone. By default the sidecar chooses it.
 */
export async function removeData(
  { data_dir, witness }: NodeConfig,
  ports: NodeDataPorts,
  recheckSafety: () => Promise<Refusal | null>,
  from: RequestedSource | null = null,
): Promise<RemovalResult> {
  const pathOf = (name: string) => join(data_dir, name);
  const locked = await ports.lock(pathOf(STATE_DIR));
  if (locked.kind === "refused") return { refusal: makeRefusal("sidecar_runs", locked.message, "try again") };
  try {
    const pid = await waitForPostmasterExit(pathOf("pgdata"), ports);
    if (pid !== null)
      return {
        refusal: makeRefusal(
          "postgres_runs",
          `PostgreSQL is still running on this node (PID ${pid})`,
          "try again after it has stopped",
        ),
      };
    const refusal = await recheckSafety();
    if (refusal !== null) return { refusal };
    const removed = [...DATA_DIRS, ...(witness ? WITNESS_DIRS : []), STATE_DIR]
      .map(pathOf)
      .filter((path) => existsSync(path));
    await setRequestedSource(pathOf("pgdata"), from);
    if (existsSync(pathOf("pgdata"))) await rename(pathOf("pgdata"), pathOf(REMOVING_DIR));
    for (const path of [pathOf(REMOVING_DIR), ...removed]) await rm(path, { recursive: true, force: true });
    return { removed, refusal: null };
  } catch (error) {
    const { message } = error as Error;
    throw new CommandFailed(
      EXIT.failed,
      "data_partly_removed",
      `could not completely remove the data in ${data_dir}: ${message}. Hint: fix the error and run the command ` +
        "again.",
    );
  } finally {
    await locked.lock.release();
  }
}

function makeRefusal(code: string, reason: string, next_step: string): Refusal {
  return { code, reason, missing: [], next_step };
}

/** Waits for PostgreSQL to exit. Returns the postmaster's PID on timeout. */
async function waitForPostmasterExit(dataDir: string, { findPostmaster }: NodeDataPorts): Promise<number | null> {
  const deadline = deadlineAfter(POSTGRES_EXIT_TIMEOUT_MS);
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    const postmaster = await findPostmaster(dataDir);
    if (postmaster === null || deadline.hasPassed()) return postmaster?.pid ?? null;
  }
}
