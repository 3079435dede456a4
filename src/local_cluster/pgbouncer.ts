/** Runs PgBouncer and its Quorate agent in front of a local cluster. */
import type { ChildProcess, SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { constants, existsSync } from "node:fs";
import { mkdir, open, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { PGBOUNCER_LINES } from "../config/pgbouncer_settings.js";
import { requireChild } from "../platform/process/start_child.js";
import { HOST } from "./plan.js";
import { quorateCommand } from "./sidecars.js";

export interface BouncerOptions {
  readonly binary: string;
  /** Directory for PgBouncer's files and socket. Created if missing. */
  readonly directory: string;
  readonly port: number;
  /** PgBouncer refuses to run as root. */
  readonly user: { readonly drop: boolean; readonly uid: number; readonly gid: number };
}

/** The included file that lists the database hosts. */
export const hostsFile = ({ directory: dir }: Pick<BouncerOptions, "directory">): string => join(dir, "quorate.ini");

/** Finds a binary in PATH or the sbin directories, which are often only in root's PATH. Null if it is not installed. */
export function findBinary(name: string): string | null {
  const dirs = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/usr/local/sbin"];
  return dirs.map((dir) => join(dir, name)).find((path) => existsSync(path)) ?? null;
}

/** A configuration that passes `quorate pooler --check`. Only roles in the `users` file can connect. */
export function bouncerConfig(
  { directory: dir, port }: Pick<BouncerOptions, "directory" | "port">,
  authentication: "trust" | "scram-sha-256",
): string {
  return `[databases]
%include ${hostsFile({ directory: dir })}
[pgbouncer]
listen_addr = ${HOST}
listen_port = ${port}
unix_socket_dir = ${dir}
logfile = ${join(dir, "log")}
auth_type = ${authentication}
auth_file = ${join(dir, "users")}
max_client_conn = 500
${PGBOUNCER_LINES.join("\n")}
server_tls_sslmode = disable
`;
}

/**
 * Writes PgBouncer's files. As on the nodes, the user `postgres` needs no password.
 * @param settings additional lines that override the defaults.
 */
export async function prepareBouncer(options: BouncerOptions, settings = ""): Promise<void> {
  const { directory: dir, user } = options;
  await mkdir(dir, { recursive: true });
  const config = bouncerConfig(options, "trust") + settings;
  const files = [
    [join(dir, "pgbouncer.ini"), config],
    [join(dir, "users"), '"postgres" ""\n'],
    [hostsFile(options), `* = host=${HOST} port=1\n`],
  ] as const;
  for (const [path, text] of files) await writeFile(path, text);
  if (!user.drop) return;
  for (const path of [dir, ...files.map(([path]) => path)]) {
    const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    await handle.chown(user.uid, user.gid).finally(() => handle.close());
  }
}

export function runBouncer(options: BouncerOptions): ChildProcess {
  return runAs(options.user, options.binary, [join(options.directory, "pgbouncer.ini")]);
}

/** @param config the cluster's quorate.yaml. */
export function runPooler(options: BouncerOptions, config: string, extraArgs: readonly string[] = []): ChildProcess {
  const locationArgs = ["--console", options.directory, "--port", `${options.port}`, "--file", hostsFile(options)];
  return runAs(options.user, process.execPath, [
    quorateCommand(),
    "pooler",
    ...locationArgs,
    "-c",
    config,
    ...extraArgs,
  ]);
}

function runAs({ drop, uid, gid }: BouncerOptions["user"], binary: string, args: readonly string[]): ChildProcess {
  const options: SpawnOptions = { ...(drop ? { uid, gid } : {}), cwd: "/", stdio: ["ignore", "ignore", "pipe"] };
  const child = requireChild(binary, args, options);
  // Drain stderr, or the process would block when the pipe fills.
  child.stderr?.resume();
  return child;
}

export async function killChild(child: ChildProcess | null): Promise<void> {
  if (child === null || child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, "exit");
  child.kill("SIGKILL");
  await ended;
}
