/**
 * Validates a node's settings and hba lines for `quorate config check`, without a sidecar and without changing
 * anything.
 */

import { access, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isFailure } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { runSingleUser } from "../binaries/single_user.js";
import { NO_HUGE_PAGES } from "../server/huge_pages.js";
import { initdb } from "../server/initdb.js";
import { settingsText } from "../server/settings_file.js";
import { needsIdentFile, type SafeStartOptions } from "../server/start_options.js";
import { hbaErrorsQuery, IDENT_ERRORS } from "../sql/configuration.js";
import { hbaProblem, type RefusedLine } from "./accepted_hba.js";
import { findRefusedMaps, IDENT_KEY, identLineProblem, readUserMaps, type UserMaps } from "./accepted_ident.js";
import { omitDataDirFiles } from "./awaiting_clone.js";
import { dryStart } from "./dry_start.js";
import { findRefused } from "./find_rejected.js";
import { checkSessionLibraries } from "./libraries.js";
import { type Part, readConfigParts } from "./parts.js";
import { rejectedSettingProblem, wouldNotStartProblem } from "./problems.js";

const TIMEOUT_MS = 30_000;

export interface Refusal extends Problem<string> {
  /** Path of the key under `postgres` in the configuration, or empty if the cause is elsewhere. */
  readonly key: readonly (string | number)[];
  /** PostgreSQL's own message. */
  readonly detail?: string;
}

/**
 * PostgreSQL needs a catalog to report errors in hba lines, so this may create a temporary cluster. It does so only when
 * needed, because initdb takes minutes on a saturated host.
 * @param onUnchecked receives the parameters and rules that cannot be validated before the node has data.
 */
export async function validateConfiguration(
  options: SafeStartOptions,
  onUnchecked?: (names: readonly string[]) => void,
): Promise<readonly Refusal[]> {
  const isEmpty = !(await hasData(options));
  const { start, omitted } = isEmpty ? omitDataDirFiles(options) : { start: options, omitted: [] };
  if (omitted.length > 0) onUnchecked?.(omitted);
  const dir = await mkdtemp(join(tmpdir(), "quorate-check-"));
  try {
    await chownToUser(start.user, dir);
    const settings = await validateSettings(isEmpty ? await emptyCluster(start, dir) : start, dir);
    return [
      ...settings,
      ...(await validateHba(start, start.hba.userLines ?? [], dir)),
      ...(await validateIdent(start, dir)),
    ];
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

const hasData = ({ dataDir }: SafeStartOptions) =>
  access(join(dataDir, "global", "pg_control")).then(
    () => true,
    () => false,
  );

/** Creates the temporary cluster in `dir` at the first call. */
async function emptyCluster(start: SafeStartOptions, dir: string): Promise<SafeStartOptions> {
  const empty = { ...start, dataDir: join(dir, "pgdata") };
  const { binaries, user, dataDir, hba } = empty;
  if (!(await hasData(empty))) await initdb({ binaries, user, dataDir, superuser: hba.superuser, sync: false });
  return empty;
}

/** Uses the temporary cluster, because a library could crash the node's server. @returns the error output, or null. */
async function trySession(start: SafeStartOptions, settings: Record<string, string>, dir: string) {
  const path = join(dir, "session.conf");
  const own = { log_line_prefix: "", lc_messages: "C", shared_buffers: "16MB" };
  await writeFile(path, settingsText([], { ...settings, ...own }));
  await chownToUser(start.user, path);
  return (await runWithSetting(await emptyCluster(start, dir), `config_file=${path}`, "")).error;
}

async function validateSettings(start: SafeStartOptions, dir: string): Promise<readonly Refusal[]> {
  return validateParts(start, await readConfigParts(start.dataDir, start.userSettings), dir);
}

/** @param dir owned by PostgreSQL's OS user. */
export async function validateParts(
  start: SafeStartOptions,
  parts: readonly Part[],
  dir: string,
): Promise<readonly Refusal[]> {
  try {
    const { accepted, refused } = await findRefused(parts, (tried) => dryStart(start, tried, dir));
    const libraries = await checkSessionLibraries(accepted, (settings) => trySession(start, settings, dir));
    return [...refused, ...libraries].map((each) => ({
      ...rejectedSettingProblem(each, { major: start.binaries.major }),
      key: keyOf(
        each.parts.find(({ from }) => from === "settings"),
        start.userSettings,
      ),
      detail: each.serverError,
    }));
  } catch (error) {
    if (isFailure(error, "BASELINE_START_FAILED")) return [{ ...wouldNotStartProblem(error.message), key: [] }];
    throw error;
  }
}

/** Part names are lowercased, whereas the configuration keeps the user's spelling. */
function keyOf(part: Part | undefined, settings: SafeStartOptions["userSettings"] = {}): Refusal["key"] {
  const name = Object.keys(settings).find((each) => each.toLowerCase() === part?.name);
  return part?.from === "settings" && name !== undefined ? ["settings", name] : [];
}

async function validateHba(
  start: SafeStartOptions,
  lines: readonly string[],
  dir: string,
): Promise<readonly Refusal[]> {
  if (lines.length === 0) return [];
  const path = join(dir, "pg_hba.conf");
  await writeFile(path, `${lines.join("\n")}\n`);
  await chownToUser(start.user, path);
  const empty = await emptyCluster(start, dir);
  const queryOutput = await querySingleUser(empty, `hba_file=${path}`, hbaErrorsQuery(start.binaries.major));
  const first = parseHbaErrors(queryOutput)[0];
  return first === undefined ? [] : [hbaRefusal(first, lines)];
}

export function hbaRefusal(line: RefusedLine, lines: readonly string[]): Refusal {
  return { ...hbaProblem(line, lines), key: ["hba", line.index], detail: line.error };
}

async function validateIdent(start: SafeStartOptions, dir: string): Promise<readonly Refusal[]> {
  if (!needsIdentFile(start)) return [];
  const maps = await readUserMaps(start);
  const [first] = await findRefusedMaps(maps.lines, async (lines) => {
    const path = join(dir, "pg_ident.conf");
    await writeFile(path, `${lines.join("\n")}\n`);
    await chownToUser(start.user, path);
    return parseHbaErrors(await querySingleUser(await emptyCluster(start, dir), `ident_file=${path}`, IDENT_ERRORS));
  });
  return first === undefined ? [] : [identRefusal(first, maps)];
}

export function identRefusal(line: RefusedLine, maps: UserMaps): Refusal {
  const key = maps.source === IDENT_KEY ? ["ident", line.index] : [];
  return { ...identLineProblem(line, maps), key, detail: line.error };
}

/** Parses rows as single-user mode prints them: `1: line = "2"`, and so on. */
export function parseHbaErrors(queryOutput: string): readonly RefusedLine[] {
  const lines = [...queryOutput.matchAll(/\bline = "(\d+)"/g)].map(([, line]) => Number(line));
  const errors = [...queryOutput.matchAll(/\berror = "(.*)"\t\(typeid/g)].map(([, error = ""]) => error);
  return errors.map((error, row) => ({ index: (lines[row] ?? 1) - 1, error }));
}

async function querySingleUser(start: SafeStartOptions, setting: string, query: string): Promise<string> {
  const { output, error } = await runWithSetting(start, setting, `${query.replaceAll(/\s+/g, " ")};`);
  if (error !== null) throw new Error(`could not validate the authentication rules: ${error}`);
  return output;
}

async function runWithSetting(start: SafeStartOptions, setting: string, sql: string) {
  const session = { database: "postgres", args: ["-c", setting, ...NO_HUGE_PAGES], sql };
  const limit = { timeoutMs: TIMEOUT_MS, killSignal: "SIGKILL" } as const;
  const { failure, stdout, stderr } = await runSingleUser(start, session, limit);
  return { output: stdout, error: failure === null ? null : stderr.trim() || `the process ended with ${failure}` };
}
