/** Runs PgBouncer and its Quorate agent in front of a local cluster. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants, existsSync } from "node:fs";
import { mkdir, open, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { HOST } from "./plan.js";
import { quorateCommand } from "./sidecars.js";

export interface BouncerPlace {
  readonly program: string;
  /** Directory for PgBouncer's files and socket. Created if missing. */
  readonly folder: string;
  readonly port: number;
  /** PgBouncer refuses to run as root. */
  readonly user: { readonly drop: boolean; readonly uid: number; readonly gid: number };
}

/** The included file that lists the database hosts. */
export const hostsFile = ({ folder }: Pick<BouncerPlace, "folder">): string => join(folder, "quorate.ini");

/** Finds a binary in PATH or the sbin directories, which are often only in root's PATH. Null if it is not installed. */
export function programNamed(name: string): string | null {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/usr/local/sbin"];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path)) ?? null;
}

/** A configuration that passes `quorate pooler --check`. Only roles in the `users` file can connect. */
export function bouncerConfig(
  { folder, port }: Pick<BouncerPlace, "folder" | "port">,
  authentication: "trust" | "scram-sha-256",
): string {
  return `[databases]
%include ${hostsFile({ folder })}
[pgbouncer]
listen_addr = ${HOST}
listen_port = ${port}
unix_socket_dir = ${folder}
logfile = ${join(folder, "log")}
auth_type = ${authentication}
auth_file = ${join(folder, "users")}
pool_mode = transaction
max_client_conn = 500
server_check_delay = 0
server_login_retry = 0.1
server_connect_timeout = 3
query_wait_timeout = 60
server_tls_sslmode = disable
`;
}

/**
 * Writes PgBouncer's files. As on the nodes, the user `postgres` needs no password.
 * @param settings additional lines that override the defaults.
 */
export async function prepareBouncer(place: BouncerPlace, settings = ""): Promise<void> {
  const { folder, user } = place;
  await mkdir(folder, { recursive: true });
  const config = bouncerConfig(place, "trust") + settings;
  const files = [
    [join(folder, "pgbouncer.ini"), config],
    [join(folder, "users"), '"postgres" ""\n'],
    [hostsFile(place), `* = host=${HOST} port=1\n`],
  ] as const;
  for (const [path, text] of files) await writeFile(path, text);
  if (!user.drop) return;
  for (const path of [folder, ...files.map(([path]) => path)]) {
    const made = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    await made.chown(user.uid, user.gid).finally(() => made.close());
  }
}

export function runBouncer(place: BouncerPlace): ChildProcess {
  return runAs(place.user, place.program, [join(place.folder, "pgbouncer.ini")]);
}

/** @param config the cluster's quorate.yaml. */
export function runPooler(place: BouncerPlace, config: string, more: readonly string[] = []): ChildProcess {
  const where = ["--console", place.folder, "--port", `${place.port}`, "--file", hostsFile(place)];
  return runAs(place.user, process.execPath, [quorateCommand(), "pooler", ...where, "-c", config, ...more]);
}

function runAs({ drop, uid, gid }: BouncerPlace["user"], program: string, args: readonly string[]): ChildProcess {
  const child = spawn(program, args, { ...(drop ? { uid, gid } : {}), cwd: "/", stdio: ["ignore", "ignore", "pipe"] });
  // Drain stderr, or the process would block when the pipe fills.
  child.stderr?.resume();
  return child;
}

export async function endChild(child: ChildProcess | null): Promise<void> {
  if (child === null || child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill("SIGKILL");
  await ended;
}
