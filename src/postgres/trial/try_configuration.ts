/**
 * Validates a node's settings and hba lines for `quorate config check`, without a sidecar and without changing
 * anything.
 */
import { spawn } from "node:child_process";
import { access, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { giveTo, spawnIdentity } from "../../platform/os_user.js";
import { programEnvironment } from "../../platform/program_environment.js";
import { initdb } from "../server/initdb.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { hbaRefused } from "../sql/configuration.js";
import { hbaTrouble, type RefusedLine } from "./accepted_hba.js";
import { dryStart } from "./dry_start.js";
import { findRefused, NothingHelps } from "./find_refused.js";
import { type Part, partsOf } from "./parts.js";
import { troubleOf, wouldNotStart } from "./troubles.js";

const TIMEOUT_MS = 30_000;

export interface Refusal extends Trouble {
  /** Path of the key under `postgres` in the configuration, or empty if the cause is elsewhere. */
  readonly key: readonly (string | number)[];
}

/** Creates a temporary cluster, because PostgreSQL needs a catalog to report errors in hba lines. */
export async function tryConfiguration(start: SafeStartOptions): Promise<readonly Refusal[]> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-check-"));
  try {
    await giveTo(start.user, folder);
    const { binaries, user, hba } = start;
    const empty = { ...start, dataDir: join(folder, "pgdata") };
    await initdb({ binaries, user, dataDir: empty.dataDir, superuser: hba.superuser, sync: false });
    const present = await access(join(start.dataDir, "global", "pg_control")).then(
      () => true,
      () => false,
    );
    const settings = await trySettings(present ? start : empty, folder);
    return [...settings, ...(await tryHba(empty, hba.userLines ?? [], folder))];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function trySettings(start: SafeStartOptions, folder: string): Promise<readonly Refusal[]> {
  const parts = await partsOf(start.dataDir, start.userSettings);
  try {
    const { refused } = await findRefused(parts, (tried) => dryStart(start, tried, folder));
    return refused.map((each) => ({ ...troubleOf(each), key: keyOf(each.parts[0], start.userSettings) }));
  } catch (error) {
    if (error instanceof NothingHelps) return [{ ...wouldNotStart(error.message), key: [] }];
    throw error;
  }
}

/** Part names are lowercased, whereas the configuration keeps the user's spelling. */
function keyOf(part: Part | undefined, settings: SafeStartOptions["userSettings"] = {}): Refusal["key"] {
  const name = Object.keys(settings).find((each) => each.toLowerCase() === part?.name);
  return part?.from === "settings" && name !== undefined ? ["settings", name] : [];
}

async function tryHba(start: SafeStartOptions, lines: readonly string[], folder: string): Promise<readonly Refusal[]> {
  if (lines.length === 0) return [];
  const path = join(folder, "pg_hba.conf");
  await writeFile(path, `${lines.join("\n")}\n`);
  await giveTo(start.user, path);
  const answer = await askAlone(start, path, hbaRefused(start.binaries.major));
  const first = readRefused(answer)[0];
  return first === undefined ? [] : [{ ...hbaTrouble(first, lines), key: ["hba", first.index] }];
}

/** Parses rows as single-user mode prints them: `1: line = "2"`, and so on. */
export function readRefused(answer: string): readonly RefusedLine[] {
  const lines = [...answer.matchAll(/\bline = "(\d+)"/g)].map(([, line]) => Number(line));
  const errors = [...answer.matchAll(/\berror = "(.*)"\t\(typeid/g)].map(([, error = ""]) => error);
  return errors.map((error, row) => ({ index: (lines[row] ?? 1) - 1, error }));
}

function askAlone({ binaries, user, dataDir }: SafeStartOptions, hbaFile: string, query: string): Promise<string> {
  return new Promise((done, fail) => {
    const args = ["--single", "-D", dataDir, "-c", `hba_file=${hbaFile}`, "postgres"];
    const child = spawn(join(binaries.binDir, "postgres"), args, {
      ...spawnIdentity(user),
      cwd: dataDir,
      env: programEnvironment(process.env),
      timeout: TIMEOUT_MS,
      killSignal: "SIGKILL" as const,
      stdio: ["pipe", "pipe", "pipe"] as const,
    });
    let output = "";
    let said = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      said += chunk.toString();
    });
    child.once("error", fail);
    child.once("close", (code) => {
      if (code === 0) done(output);
      else fail(new Error(`could not validate the hba lines: ${said.trim()}`));
    });
    child.stdin.end(`${query.replaceAll(/\s+/g, " ")};\n`);
  });
}
