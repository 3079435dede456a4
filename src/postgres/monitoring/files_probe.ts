/** Checks the files that clients need but the sidecar's sessions do not: the data disk, tablespaces and session libraries. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { libraryExists } from "../server/library_path.js";
import { oneRow } from "../session/runner.js";
import { libraryNames } from "../validation/libraries.js";
import type { PathResult } from "./client_path_monitor.js";
import {
  DataDiskProbe,
  HANGS,
  NO_RESPONSE,
  probeDirectory,
  StorageProbe,
  type WaitFor,
  writeCounterOf,
} from "./storage_probe.js";

type Row = {
  /** `has_all_databases`: no application can log in without it. */
  tablespaces: { oid: string; name: string; has_all_databases: boolean }[];
  /** Values of `session_preload_libraries`. Unlike `local_preload_libraries`, an ordinary role cannot set it. */
  common_libraries: string | null;
  /** Those of single roles and databases. */
  other_libraries: string[];
  library_path: string;
  libdir: string;
};

/** The sidecar's sessions override the parameter, so its global value is read from the files. */
const CLIENT_FILES = `
  with libraries as (
         select setdatabase = 0 and setrole = 0 as is_common, substr(item, strpos(item, '=') + 1) as names
           from pg_db_role_setting, unnest(setconfig) item
          where starts_with(item, 'session_preload_libraries=')
            and not exists (select from unnest(setconfig) other where starts_with(other, 'dynamic_library_path=')))
  select array(select json_build_object(
                        'oid', t.oid, 'name', spcname,
                        'has_all_databases', (select bool_and(dattablespace = t.oid) is true from pg_database
                                               where datallowconn and datname not in ('postgres', 'template1')))
                 from pg_tablespace t
                where spcname not in ('pg_default', 'pg_global')) as tablespaces,
         coalesce((select names from libraries where is_common),
                  (select setting from pg_file_settings where lower(name) = 'session_preload_libraries'
                    order by seqno desc limit 1)) as common_libraries,
         array(select distinct names from libraries where not is_common) as other_libraries,
         current_setting('dynamic_library_path') as library_path,
         (select setting from pg_config() where name = 'PKGLIBDIR') as libdir`;

/** What fails without a file. */
type Extent = "all_logins" | "data" | "some_logins";

export class FilesProbe {
  private readonly dataDisk = new DataDiskProbe();
  private readonly others = new StorageProbe<PathResult>();
  private subject = "";

  /** Never rejects. @param isCompared a server has failed, so the result may decide whether this one replaces it. */
  async run(instance: Instance, isCompared: boolean): Promise<PathResult> {
    // Before the query, which a hung disk can block.
    const fault = await this.dataDisk.run(instance.start, isCompared ? "any" : "separate");
    if (fault !== null) return { ...failure("the data directory", fault), isDiskFault: true };
    // The other probes report a server that cannot be queried.
    const row = await oneRow<Row>(instance.background, CLIENT_FILES).catch(() => null);
    if (row === null) return { kind: "unknown" };
    const result = await this.others.run((waitFor) => this.check(instance, row, waitFor));
    return result === HANGS ? failure(this.subject, NO_RESPONSE) : result;
  }

  /** Never rejects. */
  async hasWorkingDataDisk({ start }: Instance): Promise<boolean> {
    return (await this.dataDisk.run(start, "any")) === null;
  }

  /** Checks the files in the order of how many clients need them, so that the first failure is the widest. */
  private async check({ start: { dataDir, binaries } }: Instance, row: Row, waitFor: WaitFor): Promise<PathResult> {
    const libraries = (extent: Extent, settings: readonly string[]) =>
      settings.flatMap(libraryNames).map((name) => ({
        extent,
        subject: `library "${name}" of session_preload_libraries`,
        run: () => checkLibrary(name, row, dataDir),
      }));
    const tablespaces = (extent: Extent, hasAll: boolean) =>
      row.tablespaces
        .filter(({ has_all_databases }) => has_all_databases === hasAll)
        .map(({ oid, name }) => ({
          extent,
          subject: `tablespace "${name}"`,
          run: () => checkTablespace(join(dataDir, "pg_tblspc", oid), binaries.major, waitFor),
        }));
    for (const { extent, subject, run } of [
      ...libraries("all_logins", [row.common_libraries ?? ""]),
      ...tablespaces("all_logins", true),
      ...tablespaces("data", false),
      ...libraries("some_logins", row.other_libraries),
    ]) {
      this.subject = subject;
      waitFor(() => null);
      try {
        await run();
      } catch (error) {
        const failsLogin = extent === "all_logins" && hasCode(error, "ENOENT", "EACCES", "EIO");
        return {
          ...failure(subject, errorMessage(error)),
          failsLogin,
          ...(extent === "some_logins" && { isPartial: true }),
        };
      }
    }
    return { kind: "passed" };
  }
}

function failure(subject: string, reason: string): Extract<PathResult, { kind: "failed" }> {
  return { kind: "failed", error: `could not use ${subject}: ${reason}`, failsLogin: false };
}

async function checkTablespace(location: string, major: number, waitFor: WaitFor): Promise<void> {
  waitFor(await writeCounterOf(location));
  const versions = (await readdir(location)).filter((name) => name.startsWith(`PG_${major}_`));
  if (versions.length === 0) throw new Failure("ENOENT", `${location} has no directory of PostgreSQL ${major}`);
  for (const version of versions) await readdir(join(location, version));
  // A file in the version's directory could make DROP TABLESPACE fail. PostgreSQL itself no longer writes here.
  await probeDirectory(location);
}

async function checkLibrary(name: string, { library_path: path, libdir }: Row, dataDir: string): Promise<void> {
  if (!(await libraryExists(name, { path, libdir, dataDir }))) throw new Failure("ENOENT", "the file does not exist");
}
