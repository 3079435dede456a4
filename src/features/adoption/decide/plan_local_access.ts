/** Determines how an existing server's Unix sockets, authentication rules and user name maps carry over. */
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

export function planLocalAccess(facts: PlanFactsRow): LocalAccessPlan {
  const listed = (facts.socket_dirs ?? "").split(",").flatMap((dir) => dir.trim().replace(/^"(.*)"$/, "$1") || []);
  const maps = linesOfIdentFile(facts.ident);
  const keepsIdentFile = maps.some((line) => checkIdentLine(line) !== undefined);
  // With a public socket, the sidecar copies the maps into its own file, and would refuse the same lines.
  const socketDirs = keepsIdentFile ? [] : listed.filter(isSocketDir);
  const omitted = listed.filter((dir) => !socketDirs.includes(dir));
  const rule = socketDirs.length > 0 ? /^(host|local\s)/ : /^host/;
  const hba = facts.hba.split("\n").flatMap((line) => (rule.test(line.trim()) ? [line.trim()] : []));
  const hint = keepsIdentFile
    ? "postgres.socket_dirs needs user name maps that postgres.ident accepts, without references to other files"
    : "postgres.socket_dirs accepts only short absolute paths";
  const notes = [
    ...(omitted.length === 0 ? [] : [`There will be no Unix socket in ${omitted.join(", ")}: ${hint}.`]),
    ...(socketDirs.length > 0
      ? ["Through a Unix socket, only PostgreSQL's OS user and root will be able to log in as the superuser."]
      : facts.local_users.map(
          (user) => `${user} is connected through a Unix socket. Set postgres.socket_dirs, or use TCP instead.`,
        )),
  ];
  return { socketDirs, hba, ident: keepsIdentFile ? [] : maps, keepsIdentFile, notes };
}
