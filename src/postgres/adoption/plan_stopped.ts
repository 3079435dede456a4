/** What the files of a stopped Postgres tell of the configuration with which it would start. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { chooseOsUser } from "../../platform/os_user.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import { holdsData } from "../data_directory/data_dir.js";
import { findFitting, majorOfData } from "../programs/fitting.js";
import { type ConfigOf, shownSetting } from "../programs/shown_setting.js";
import type { PlanFactsRow, PlanSettingRow } from "../sql/adoption.js";
import { partsOf, settingValue } from "../trial/parts.js";
import { hasLogicalSlot } from "./files_seen.js";
import { lastCommandLine } from "./last_command_line.js";
import { configBeside, usualConfig } from "./usual_config.js";

export interface FilesTell {
  readonly facts: PlanFactsRow;
  readonly rows: readonly PlanSettingRow[];
  readonly notes: readonly string[];
}

export const NOT_KNOWN =
  "It does not run. Only a running one tells of these: its standbys (name them below nodes), clients that come by the local socket, unlogged tables with rows, and lines of pg_hba.conf that Postgres refuses. Start it and run this again to see them.";

/** @throws with the reason, and what to do. */
export async function lookAtFiles(target: string): Promise<FilesTell> {
  const dataDir = resolve(target);
  if (!(await holdsData(dataDir)))
    throw new Error(`${dataDir} is no data directory of Postgres; name the folder with PG_VERSION, or a connection`);
  const user = await chooseOsUser({ dataDir });
  const { binaries } = await findFitting({ configured: null, user, dataDir }, majorOfData(dataDir));
  const given = await lastCommandLine(dataDir);
  const named = given.get("config_file");
  // A file that is gone was written by a sidecar, or by a program that makes it anew at each start.
  const { folder } = named !== undefined && existsSync(named) ? configBeside(named) : await usualConfig(dataDir);
  const config: ConfigOf = { binaries, user, folder };
  const shown = (name: string) => shownSetting(config, name);
  const port = await shown("port").catch((cause: Error) => {
    throw new Error(`Postgres refuses ${join(folder, "postgresql.conf")}: ${cause.message}; mend that first`, {
      cause,
    });
  });
  const standby = existsSync(join(dataDir, "standby.signal"));
  const facts: PlanFactsRow = {
    version: binaries.version,
    data_directory: dataDir,
    in_recovery: standby,
    standbys: [],
    local_users: [],
    port: Number(given.get("port") ?? port),
    hba: await readFile(given.get("hba_file") ?? (await shown("hba_file")), "utf8"),
    ident: await readFile(given.get("ident_file") ?? (await shown("ident_file")), "utf8").catch((error: unknown) => {
      if (hasCode(error, "ENOENT")) return "";
      throw error;
    }),
    standby_slots: [],
    idle_slots: [],
    logical_slots: (await hasLogicalSlot(dataDir)) ? ["a logical slot"] : [],
  };
  const archives = (given.get("archive_mode") ?? (await shown("archive_mode"))) !== "off";
  const rows = await settingsOf(config, dataDir, given);
  return { facts, rows: archives ? rows : rows.map(asDisabled), notes: [NOT_KNOWN] };
}

/** The later one wins: `postgresql.conf` and what it includes, ALTER SYSTEM, the command line. */
async function settingsOf(
  config: ConfigOf,
  dataDir: string,
  given: ReadonlyMap<string, string>,
): Promise<PlanSettingRow[]> {
  const own = (await partsOf(config.folder)).filter(({ from }) => from === "own");
  const written = new Map([
    ...own.map((part) => [part.name, settingValue(part)] as const),
    ...Object.entries(await readAutoConf(dataDir)),
  ]);
  written.set("ident_file", "");
  const rows: PlanSettingRow[] = [];
  for (const [name, text] of written)
    if (!given.has(name)) rows.push({ name, value: readable(await shownSetting(config, name), text) });
  for (const [name, value] of given) rows.push({ name, value });
  return rows.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** As a running Postgres says it. */
function asDisabled(row: PlanSettingRow): PlanSettingRow {
  return row.name === "archive_command" ? { ...row, value: "(disabled)" } : row;
}

/** Postgres shows `16384` where the file says `128MB`. */
function readable(shown: string, written: string): string {
  return /^-?\d+$/.test(shown) && /^\d+\s*[a-zA-Z]+$/.test(written) ? written : shown;
}
