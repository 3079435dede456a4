/** Determines how an existing server's Unix sockets, authentication rules and user name maps carry over. */

import { REJECT_ALL, splitLines, withAbsoluteFiles } from "../../../postgres/hba_lines.js";
import { checkIdentLine, linesOfIdentFile } from "../../../postgres/ident_lines.js";
import { isSocketDir } from "../../../postgres/managed_settings.js";
import type { PlanFactsRow } from "../service/sql.js";

export interface LocalAccessPlan {
  readonly socketDirs: readonly string[];
  readonly hba: readonly string[];
  readonly ident: readonly string[];
  /** Whether the maps need the original file, because `postgres.ident` would not accept them. */
  readonly keepsIdentFile: boolean;
  readonly notes: readonly string[];
}

/** @param hbaFile the path of pg_hba.conf. */
export function planLocalAccess(facts: PlanFactsRow, hbaFile: string): LocalAccessPlan {
  const listed = (facts.socket_dirs ?? "").split(",").flatMap((dir) => dir.trim().replace(/^"(.*)"$/, "$1") || []);
  const maps = linesOfIdentFile(facts.ident);
  const keepsIdentFile = maps.some((line) => checkIdentLine(line) !== undefined);
  // With a public socket, the sidecar copies the maps into its own file, and would refuse the same lines.
  const socketDirs = keepsIdentFile ? [] : listed.filter(isSocketDir);
  const omitted = listed.filter((dir) => !socketDirs.includes(dir));
  const { hba, notes: hbaNotes } = planHba(facts.hba, hbaFile, socketDirs.length > 0);
  const hint = keepsIdentFile
    ? "postgres.socket_dirs needs user name maps that postgres.ident accepts, without references to other files"
    : "postgres.socket_dirs accepts only short absolute paths";
  const notes = [
    ...hbaNotes,
    ...loginNotes(facts),
    ...(omitted.length === 0 ? [] : [`There will be no Unix socket in ${omitted.join(", ")}: ${hint}.`]),
    ...(socketDirs.length > 0
      ? ["Through a Unix socket, only PostgreSQL's OS user and root will be able to log in as the superuser."]
      : facts.local_users.map(
          (user) => `${user} is connected through a Unix socket. Set postgres.socket_dirs, or use TCP instead.`,
        )),
  ];
  return { socketDirs, hba, ident: keepsIdentFile ? [] : maps, keepsIdentFile, notes };
}

/** The first matching line decides, so the result ends before an include, whose lines may reject a client. */
function planHba(text: string, path: string, hasSocket: boolean): Pick<LocalAccessPlan, "hba" | "notes"> {
  const lines = splitLines(text).map((line) => line.replace(/^"(\w+)"/, "$1"));
  const end = lines.findIndex((line) => !/^(host|local\s)/.test(line));
  const kept = (end === -1 ? lines : lines.slice(0, end)).filter((line) => hasSocket || line.startsWith("host"));
  const incomplete =
    `postgres.hba ends before rule ${end + 1} of ${path}, which is invalid or includes a file. Add the remaining ` +
    "rules yourself, or their clients are rejected.";
  return {
    hba: kept.length === 0 ? [REJECT_ALL] : kept.map((line) => withAbsoluteFiles(line, path)),
    notes: end === -1 ? [] : [incomplete],
  };
}

/** Before the adoption, the sidecar logs in on the server's Unix socket. It sends a password only with SCRAM. */
function loginNotes({ superuser, hba }: PlanFactsRow): readonly string[] {
  if (superuser == null) return [];
  const method = socketMethod(hba, superuser);
  if (method === undefined || method === "peer" || method === "trust") return [];
  const rule = `The Unix socket authenticates ${superuser} with method ${method}.`;
  const usePeer = `allow peer authentication for ${superuser} in the server's pg_hba.conf`;
  return method === "scram-sha-256" || method === "md5"
    ? [`${rule} Set postgres.superuser.password_file (the password must be stored for SCRAM), or ${usePeer}.`]
    : [`${rule} The sidecar cannot use that: ${usePeer}.`];
}

/** The method of the first rule for this role and database `postgres`. Groups and included files are not resolved. */
function socketMethod(hba: string, role: string): string | undefined {
  const lists = (field: string, name: string) => field.split(",").some((each) => each === "all" || each === name);
  return hba
    .split("\n")
    .map((line) => line.replace(/#.*/, "").replaceAll('"', "").replace(/,\s+/g, ",").trim().split(/\s+/))
    .find(
      ([type, databases = "", users = ""]) => type === "local" && lists(databases, "postgres") && lists(users, role),
    )?.[3];
}
