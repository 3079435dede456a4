/** Runs PgBouncer and its Quorate agent in front of a local cluster. */
import type { ChildProcess, SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:fs";
import { mkdir, open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type BouncerLocation, bouncerConfig, hostsFile } from "../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { requireChild } from "../../../src/platform/process/start_child.js";

export interface BouncerOptions extends BouncerLocation {
  readonly binary: string;
  /** PgBouncer refuses to run as root. */
  readonly user: { readonly drop: boolean; readonly uid: number; readonly gid: number };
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
