/** Removes the data of a local node. */

import { existsSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { NodeDataDeletion, StoredFacts } from "../../core/retention/facts.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import { deadlineAfter } from "../../platform/polling.js";
import { type RequestedSource, setRequestedSource } from "../../platform/requested_source.js";
import { deleteNodeData, hasNodeData, keepNodeData } from "../../postgres/data_replacement/deletion.js";
import { endFailsafeProcess } from "../../postgres/watchdog_files/pid_file.js";
import { CommandFailed, EXIT } from "../errors.js";
import { postgresExitTimeoutMs } from "./postgres_exit.js";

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
  /** Null unless the state file is readable and records data of this node. */
  readonly storedState: (stateDir: string, node: string) => Promise<StoredFacts | null>;
  readonly findPostmaster: (dataDir: string) => Promise<{ readonly pid: number } | null>;
  /** Finds tablespaces and WAL stored outside the data directory. */
  readonly outsideParts: (dataDir: string) => Promise<readonly { readonly path: string }[]>;
}

const STATE_DIR = "state";
const POLL_INTERVAL_MS = 100;

/** Whether the node has run on this host. A `pgdata` without a state directory may belong to another application. */
export function hasLocalState({ data_dir }: NodeConfig): boolean {
  return existsSync(join(data_dir, STATE_DIR));
}

/** The facts that only this host has. They need no running sidecar. */
export async function readLocalFacts({ id, data_dir, postgres, witness }: NodeConfig, ports: NodeDataPorts) {
  const stored = await ports.storedState(join(data_dir, STATE_DIR), id);
  const hasData = await hasNodeData(witness ? join(data_dir, "wal") : (postgres.data_dir ?? join(data_dir, "pgdata")));
  return { node: id, isWitness: witness, hasData, stored };
}

/** Nothing shows whether the leader has all commits of such data, so it is kept. */
export function isUnrecorded({ hasData, stored }: NodeDataDeletion): boolean {
  return hasData && stored === null;
}

export type RemovalSafety =
  { readonly deletion: NodeDataDeletion; readonly refusal: null } | { readonly refusal: Refusal };

/** Returns why the data cannot be removed by deleting it from `data_dir`, or null if it can. */
export async function dataRemovalBlocker(
  { data_dir, postgres }: NodeConfig,
  ports: NodeDataPorts,
): Promise<string | null> {
  if (postgres.data_dir !== null) return `the node's data directory is ${postgres.data_dir}, set by postgres.data_dir`;
  const dataDir = join(data_dir, "pgdata");
  if (lstatSync(dataDir, { throwIfNoEntry: false })?.isSymbolicLink()) return `${dataDir} is a symbolic link`;
  const outside = await ports.outsideParts(dataDir);
  return outside.length === 0
    ? null
    : `part of the node's data is stored in ${outside.map(({ path }) => path).join(" and ")}`;
}

export type RemovalResult =
  | { readonly removed: readonly string[]; readonly kept?: string; readonly refusal: null }
  | { readonly refusal: Refusal };

/**
 * Removes the data and state while holding the lock that keeps sidecars from starting.
 * @param recheckSafety repeats the safety check once all processes of the node have exited.
 * @param from the source of the next clone. By default the sidecar chooses it.
 */
export async function removeData(
  { config, node: { data_dir } }: { readonly config: ClusterConfig; readonly node: NodeConfig },
  ports: NodeDataPorts,
  recheckSafety: () => Promise<RemovalSafety>,
  from: RequestedSource | null = null,
): Promise<RemovalResult> {
  const pathOf = (name: string) => join(data_dir, name);
  const locked = await ports.lock(pathOf(STATE_DIR));
  if (locked.kind === "refused") return { refusal: makeRefusal("sidecar_runs", locked.message, "try again") };
  try {
    const pid = await waitForPostmasterExit(data_dir, ports, config.timings);
    if (pid !== null)
      return {
        refusal: makeRefusal(
          "postgres_runs",
          `PostgreSQL is still running on this node (PID ${pid})`,
          "try again after it has stopped",
        ),
      };
    const safety = await recheckSafety();
    if (safety.refusal !== null) return safety;
    await setRequestedSource(pathOf("pgdata"), from);
    if (isUnrecorded(safety.deletion))
      return { removed: [], kept: await keepNodeData(data_dir, safety.deletion.isWitness), refusal: null };
    return { removed: await deleteNodeData(data_dir, safety.deletion), refusal: null };
  } catch (error) {
    const { message } = error as Error;
    throw new CommandFailed(
      EXIT.failed,
      "data_partly_removed",
      `could not completely remove the data in ${data_dir}: ${message}`,
      { hint: "fix the error and run the command again" },
    );
  } finally {
    await locked.lock.release();
  }
}

function makeRefusal(code: string, reason: string, next_step: string): Refusal {
  return { code, reason, missing: [], next_step };
}

/** Waits for PostgreSQL to exit. Returns the postmaster's PID on timeout. */
async function waitForPostmasterExit(
  nodeDir: string,
  { findPostmaster }: NodeDataPorts,
  timings: ClusterConfig["timings"],
): Promise<number | null> {
  const deadline = deadlineAfter(postgresExitTimeoutMs(timings));
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    const postmaster = await findPostmaster(join(nodeDir, "pgdata"));
    if (postmaster === null || deadline.hasPassed()) return postmaster?.pid ?? null;
    await endFailsafeProcess(join(nodeDir, STATE_DIR));
  }
}
