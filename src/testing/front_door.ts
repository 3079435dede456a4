/** PgBouncer and its agent before the cluster, as on the host of an application: docs/connecting/pgbouncer.md */
import { spawn } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import type { DemoHome } from "../local_cluster/home.js";
import { programNamed } from "../local_cluster/pgbouncer.js";
import { HOME_VARIABLE } from "../local_cluster/processes.js";
import { logFile } from "../local_cluster/sidecars.js";
import { chooseOsUser } from "../platform/os_user.js";
import { builtProgram } from "./built_program.js";

/** As the log of both is called. */
export const POOLER = "pooler";
/** The kernel takes no longer path of a socket. */
const SOCKET_PATH_MAX = 107;

/** What front_door_main.ts is told. */
export interface FrontDoorTask {
  /** PgBouncer. */
  readonly program: string;
  /** Of its socket and files. */
  readonly folder: string;
  readonly port: number;
  /** The cluster's quorate.yaml. */
  readonly config: string;
  /** Both run as this user: PgBouncer refuses root, and lets only its own user into the console. */
  readonly uid: number;
  readonly gid: number;
}

/** @throws if there is none. */
export function findBouncer(found = programNamed("pgbouncer")): string {
  if (found !== null) return found;
  throw new Error(
    "pooler: PgBouncer is not installed on this machine; install the package `pgbouncer`, or leave out `pooler: true`",
  );
}

/** Starts both, and returns at once. They end with all other processes of the cluster. */
export async function openFrontDoor(home: DemoHome, program: string, port: number): Promise<void> {
  const folder = join(home.dir, POOLER);
  if (join(folder, `.s.PGSQL.${port}`).length > SOCKET_PATH_MAX)
    throw new Error(`pooler: ${folder} is too long for a socket; set TMPDIR to a shorter path`);
  const { uid, gid } = await chooseOsUser({});
  await mkdir(folder, { mode: 0o700 });
  const made = await open(folder, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  await made.chown(uid, gid).finally(() => made.close());
  const task: FrontDoorTask = { program, folder, port, config: home.config, uid, gid };
  const log = openSync(logFile(home, POOLER), "a");
  try {
    const child = spawn(process.execPath, [builtProgram("front_door_main"), JSON.stringify(task)], {
      cwd: home.dir,
      detached: true,
      stdio: ["ignore", log, log],
      env: { ...process.env, [HOME_VARIABLE]: home.dir },
    });
    // A client that cannot connect tells of it.
    child.on("error", () => undefined);
    child.unref();
  } finally {
    closeSync(log);
  }
}
