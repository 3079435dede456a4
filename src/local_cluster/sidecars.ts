import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { DemoHome } from "./home.js";
import { HOME_VARIABLE } from "./processes.js";

/** One `quorate run` that the demo started. */
export interface Sidecar {
  readonly id: string;
  readonly pid: number;
  /** Null while it runs. */
  exit(): string | null;
}

/** The command that people type. It runs what is in dist, also for a caller from the sources. */
export function quorateCommand(): string {
  // Built, this module lies in dist itself; its source lies a folder deeper.
  const above = ["..", "../.."].map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const root = above.find((folder) => existsSync(join(folder, "package.json"))) ?? "";
  const built = join(root, "dist/main.js");
  if (!existsSync(built)) throw new Error(`${built} does not exist; build it with \`npm run build\``);
  return join(root, "bin/quorate.js");
}

export function logFile(home: DemoHome, id: string): string {
  return join(home.logs, `${id}.log`);
}

/**
 * Runs the command that a person would type, in a session of its own. So Ctrl-C reaches the demo alone, which ends the
 * sidecars in order, and the sidecars of a kept demo outlive it.
 * @param program the command; a test of upgrades starts another version.
 */
export function startSidecar(
  home: DemoHome,
  id: string,
  more: readonly string[] = [],
  program: string = quorateCommand(),
): Sidecar {
  const log = openSync(logFile(home, id), "a");
  try {
    const child = spawn(process.execPath, [program, "run", "-c", home.config, "--node", id, ...more], {
      cwd: home.dir,
      detached: true,
      stdio: ["ignore", log, log],
      env: { ...process.env, [HOME_VARIABLE]: home.dir },
    });
    let exit: string | null = null;
    child.once("error", (error) => {
      exit = error.message;
    });
    child.once("exit", (code, signal) => {
      exit = signal ?? `exit code ${code}`;
    });
    child.unref();
    if (child.pid === undefined) throw new Error(`${process.execPath} could not be started`);
    return { id, pid: child.pid, exit: () => exit };
  } finally {
    closeSync(log);
  }
}

/** The last lines of a sidecar's log, short enough for a terminal. */
export async function logTail(home: DemoHome, id: string, lines: number): Promise<string> {
  const text = await readFile(logFile(home, id), "utf8").catch(() => "");
  return text.trimEnd().split("\n").slice(-lines).map(shorten).join("\n");
}

/** The Postgres that a sidecar has found, from its log. */
export async function postgresFound(home: DemoHome, id: string): Promise<PostgresFound | null> {
  const text = await readFile(logFile(home, id), "utf8").catch(() => "");
  for (const line of text.split("\n")) {
    const entry = parse(line);
    if (entry.mark === "started" && typeof entry.postgres === "string" && typeof entry.source === "string")
      return { version: entry.postgres, source: entry.source };
  }
  return null;
}

export interface PostgresFound {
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
