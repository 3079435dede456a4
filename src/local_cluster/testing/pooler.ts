/** Runs PgBouncer and its agent in front of the cluster, as on an application host (docs/connecting/pgbouncer.md). */

import { closeSync, constants, openSync } from "node:fs";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { chooseOsUser } from "../../platform/process/os_user.js";
import { requireChild } from "../../platform/process/start_child.js";
import type { ClusterPaths } from "../cluster_dir.js";
import { findBinary } from "../pgbouncer.js";
import { CLUSTER_DIR_VARIABLE } from "../processes.js";
import { logFile } from "../sidecars.js";
import { builtScriptPath } from "./built_script.js";

/** Name of the pooler's directory and log file. */
export const POOLER = "pooler";
/** The kernel's limit for the path of a Unix-domain socket. */
const SOCKET_PATH_MAX = 107;

/** The argument passed to the pooler's child process. */
export interface PoolerTask {
  /** Path of the PgBouncer binary. */
  readonly binary: string;
  /** Directory for PgBouncer's socket and files. */
  readonly directory: string;
  readonly port: number;
  /** The cluster's quorate.yaml. */
  readonly config: string;
  /**
   * PgBouncer and the agent both run as this user. PgBouncer refuses to run as root, and admits only its own user to
   * the console.
   */
  readonly uid: number;
  readonly gid: number;
}

/** @throws if PgBouncer is not installed. */
export function findBouncer(binary = findBinary("pgbouncer")): string {
  if (binary !== null) return binary;
  throw new Failure("POOLER_FAILED", "could not start the pooler: PgBouncer is not installed", {
    hint: "install the `pgbouncer` package, or remove `pooler: true`",
  });
}

/** Starts PgBouncer and its agent without waiting for them. They are stopped with the rest of the cluster. */
export async function startPooler(paths: ClusterPaths, binary: string, port: number): Promise<void> {
  const directory = join(paths.dir, POOLER);
  if (join(directory, `.s.PGSQL.${port}`).length > SOCKET_PATH_MAX)
    throw new Failure(
      "POOLER_FAILED",
      `could not start the pooler: path ${directory} is too long for a Unix-domain socket`,
      { hint: "set TMPDIR to a shorter path" },
    );
  const { uid, gid } = await chooseOsUser({});
  await mkdir(directory, { mode: 0o700 });
  const handle = await open(directory, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  await handle.chown(uid, gid).finally(() => handle.close());
  const task: PoolerTask = { binary, directory, port, config: paths.config, uid, gid };
  const log = openSync(logFile(paths, POOLER), "a");
  try {
    const child = requireChild(process.execPath, [builtScriptPath("pooler_main"), JSON.stringify(task)], {
      cwd: paths.dir,
      detached: true,
      stdio: ["ignore", log, log],
      env: { ...process.env, [CLUSTER_DIR_VARIABLE]: paths.dir },
    });
    child.unref();
  } finally {
    closeSync(log);
  }
}
