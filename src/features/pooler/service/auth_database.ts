/** Without `auth_dbname`, PgBouncer runs `auth_query` in the client's database, whose owner decides what its names mean. */
import { compareVersion } from "../../../platform/tested_versions.js";
import { type DatabaseLine, optionOf } from "./database_lines.js";
import { errorFinding, type Finding } from "./finding.js";

/** 1.19 has the setting, but can crash with it. */
const SINCE = "1.20";

/**
 * @param config from SHOW CONFIG.
 * @param lines the databases of the cluster, whose options override it.
 */
export function checkAuthDatabase(
  version: string,
  config: ReadonlyMap<string, unknown>,
  lines: readonly DatabaseLine[],
): readonly Finding[] {
  const isUnsafe = (line: DatabaseLine) => {
    const isSet = (key: string) => (optionOf(line, key) ?? config.get(key) ?? "") !== "";
    return isSet("auth_user") && !isSet("auth_dbname");
  };
  // The agent has written no line before its first start.
  if (!(lines.length === 0 ? [{ name: "", options: {} }] : lines).some(isUnsafe)) return [];
  const what =
    "auth_user is set without auth_dbname: passwords are looked up in each client's database, whose owner can run " +
    "code as auth_user";
  const next =
    compareVersion(version, SINCE) < 0
      ? `install PgBouncer ${SINCE} or newer and set auth_dbname = postgres, or replace auth_user with an auth_file`
      : "auth_dbname = postgres";
  return [errorFinding("auth_dbname_missing", what, next)];
}
