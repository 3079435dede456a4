import { closeSync, existsSync, openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Failure } from "../core/failure.js";
import { requireChild } from "../platform/process/start_child.js";
import type { ClusterPaths } from "./cluster_dir.js";
import { readEntry } from "./proc_files.js";
import { CLUSTER_DIR_VARIABLE } from "./processes.js";

/** A `quorate run` process of a local cluster. */
export interface Sidecar {
  readonly id: string;
  readonly pid: number;
  /** The exit status, or null while the process is running. */
  exit(): string | null;
}

/** The path of the `quorate` command. It always runs the build in dist, even if the caller runs from source. */
export function quorateCommand(): string {
  // The built module is directly in dist; the source file is one directory deeper.
  const above = ["..", "../.."].map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const root = above.find((dir) => existsSync(join(dir, "package.json"))) ?? "";
  const built = join(root, "dist/main.js");
  if (!existsSync(built)) throw new Failure("NOT_BUILT", `${built} does not exist`, { hint: "run `npm run build`" });
  return join(root, "bin/quorate.js");
}

export function logFile(paths: ClusterPaths, id: string): string {
  return join(paths.logs, `${id}.log`);
}

/**
 * Starts `quorate run` in a new session. Ctrl-C then reaches only the parent, which stops the sidecars cleanly, and
 * with --keep the sidecars outlive it.
 * @param entryPoint the command to run. Upgrade tests pass another version.
 */
export function startSidecar(
  paths: ClusterPaths,
  id: string,
  extraArgs: readonly string[] = [],
  entryPoint: string = quorateCommand(),
): Sidecar {
  // PostgreSQL outlives a killed sidecar only while this process exists to clean up.
  const owner = `${process.pid}:${readEntry(process.pid)?.startTicks}`;
  const log = openSync(logFile(paths, id), "a");
  try {
    const child = requireChild(process.execPath, [entryPoint, "run", "-c", paths.config, "--node", id, ...extraArgs], {
      cwd: paths.dir,
      detached: true,
      stdio: ["ignore", log, log],
      env: { ...process.env, [CLUSTER_DIR_VARIABLE]: paths.dir, QUORATE_DEMO_OWNER: owner },
    });
    let exit: string | null = null;
    child.once("exit", (code, signal) => {
      exit = signal ?? `exit code ${code}`;
    });
    child.unref();
    return { id, pid: child.pid, exit: () => exit };
  } finally {
    closeSync(log);
  }
}

/** The last lines of a sidecar's log, condensed for a terminal. */
export async function logTail(paths: ClusterPaths, id: string, lines: number): Promise<string> {
  const text = await readFile(logFile(paths, id), "utf8").catch(() => "");
  return text.trimEnd().split("\n").slice(-lines).map(shorten).join("\n");
}

/** The PostgreSQL installation that a sidecar selected, according to its log. */
export async function readSelectedPostgres(paths: ClusterPaths, id: string): Promise<SelectedPostgres | null> {
  const text = await readFile(logFile(paths, id), "utf8").catch(() => "");
  for (const line of text.split("\n")) {
    const entry = parse(line);
    if (entry.mark === "started" && typeof entry.postgres === "string" && typeof entry.source === "string")
      return { version: entry.postgres, source: entry.source };
  }
  return null;
}

export interface SelectedPostgres {
  readonly version: string;
  /** configured, path, distribution or npm. */
  readonly source: string;
}

function shorten(line: string): string {
  const { time, level, msg } = parse(line);
  const clock = typeof time === "string" ? time.slice(11, 23) : "";
  return typeof msg === "string" ? `  ${clock} ${String(level).padEnd(5)} ${msg}` : `  ${line}`;
}

function parse(line: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    // Node.js writes plain text when it crashes.
    return {};
  }
}
