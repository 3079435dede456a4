/** The directory of a node of this host, and how its data is removed. */
import { existsSync, lstatSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Refusal } from "../../api/operation_schemas.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { deadlineAfter } from "../../platform/polling.js";
import { CommandFailed, EXIT } from "../errors.js";

/** What the command needs to know of sidecars and Postgres. main.ts hands it in. */
export interface NodeDataPorts {
  /** A command of root becomes Postgres' user for good: it follows no link of this user's as root. */
  readonly leaveRoot: (node: NodeConfig) => Promise<void>;
  /** Keeps every sidecar away from the state directory. */
  readonly lock: (
    stateDir: string,
  ) => Promise<
    | { readonly kind: "locked"; readonly lock: { release(): Promise<void> } }
    | { readonly kind: "refused"; readonly ownerPid: number | null; readonly message: string }
  >;
  /** The system that a sidecar of this node has made or taken over; null: none is known. */
  readonly knownSystem: (stateDir: string) => Promise<bigint | null>;
  readonly findPostmaster: (dataDir: string) => Promise<{ readonly pid: number } | null>;
  /** Tablespaces, and WAL on a disk of its own. */
  readonly outsideParts: (dataDir: string) => Promise<readonly { readonly path: string }[]>;
}

/** All that a sidecar keeps of its data. What it has put aside for people, such as `pgdata.kept-…`, stays. */
const DATA = ["pgdata", "pgdata.clone", "pgdata.old", "pgdata.swap"];
/** A witness keeps a log instead. */
const LOG = ["wal", "wal.new", "wal.old"];
/** The name of `pgdata` while it is removed. */
const GOING = "pgdata.removed";
const STATE = "state";
/** The fuse stops a Postgres without a sidecar after four to six times `detect`. */
const POSTGRES_ENDS_MS = 30_000;
const EVERY_MS = 100;

/** Whether the node has lived here. A `pgdata` without a state may be of another program. */
export function isHere({ data_dir }: NodeConfig): boolean {
  return existsSync(join(data_dir, STATE));
}

/** Why the data cannot be removed by removing `data_dir`; null: it can. */
export async function whyNotWhole({ data_dir, postgres }: NodeConfig, ports: NodeDataPorts): Promise<string | null> {
  if (postgres.data_dir !== null) return `its data is in ${postgres.data_dir}`;
  const dataDir = join(data_dir, "pgdata");
  if (existsSync(join(dataDir, "PG_VERSION")) && (await ports.knownSystem(join(data_dir, STATE))) === null)
    return `the state file does not know the data in ${dataDir}, which may be the only copy`;
  if (lstatSync(dataDir, { throwIfNoEntry: false })?.isSymbolicLink()) return `${dataDir} is a link`;
  const outside = await ports.outsideParts(dataDir);
  return outside.length === 0 ? null : `some of its data is in ${outside.map(({ path }) => path).join(" and ")}`;
}

export type Removed = { readonly removed: readonly string[]; readonly refusal: null } | { readonly refusal: Refusal };

/**
 * Removes data and state, while no sidecar can start. `pgdata` goes by a rename, so that Postgres never starts on half of it. The
 * state goes last: a sidecar that finds a state without data touches nothing, and this command can be repeated.
 * @param stillUnsafe looks once more, when nothing of the node runs.
 */
export async function removeData(
  { data_dir, witness }: NodeConfig,
  ports: NodeDataPorts,
  stillUnsafe: () => Promise<Refusal | null>,
): Promise<Removed> {
  const at = (name: string) => join(data_dir, name);
  const locked = await ports.lock(at(STATE));
  if (locked.kind === "refused") return { refusal: no("sidecar_runs", locked.message, "ask again") };
  try {
    const pid = await lastPostmaster(at("pgdata"), ports);
    if (pid !== null)
      return {
        refusal: no("postgres_runs", `its Postgres still runs (process ${pid})`, "ask again once it has ended"),
      };
    const refusal = await stillUnsafe();
    if (refusal !== null) return { refusal };
    const removed = [...DATA, ...(witness ? LOG : []), STATE].map(at).filter((path) => existsSync(path));
    if (existsSync(at("pgdata"))) await rename(at("pgdata"), at(GOING));
    for (const path of [at(GOING), ...removed]) await rm(path, { recursive: true, force: true });
    return { removed, refusal: null };
  } catch (error) {
    const { message } = error as Error;
    throw new CommandFailed(
      EXIT.failed,
      "data_partly_removed",
      `${data_dir} is removed in part: ${message}; mend that, and run the command again`,
    );
  } finally {
    await locked.lock.release();
  }
}

function no(code: string, reason: string, next_step: string): Refusal {
  return { code, reason, missing: [], next_step };
}

/** Waits until Postgres has ended. Returns its process id if that takes too long. */
async function lastPostmaster(dataDir: string, { findPostmaster }: NodeDataPorts): Promise<number | null> {
  const deadline = deadlineAfter(POSTGRES_ENDS_MS);
  for (; ; await sleep(EVERY_MS)) {
    const postmaster = await findPostmaster(dataDir);
    if (postmaster === null || deadline.hasPassed()) return postmaster?.pid ?? null;
  }
}
