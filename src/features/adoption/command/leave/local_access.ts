/** Carries `postgres.socket_dirs` and `postgres.ident` over to the files of a standalone server. */
import { choosePublicSockets } from "../../../../postgres/server/public_sockets.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { readUserMaps } from "../../../../postgres/validation/accepted_ident.js";

export interface StandaloneLocalAccess {
  readonly settings: Readonly<Record<string, string>>;
  /** Precede the user's lines. Null without public sockets, so that the old file's `local` lines are kept. */
  readonly localLines: readonly string[] | null;
  /** Null to leave the user name maps as they are. */
  readonly ident: readonly string[] | null;
}

const MAP = "os_superuser";

/** The server must be stopped. A directory that would prevent its start is omitted, and reported through `warn`. */
export async function standaloneLocalAccess(
  start: SafeStartOptions,
  warn: (text: string) => void,
): Promise<StandaloneLocalAccess> {
  const { user, hba, ident = [], socketDirs = [] } = start;
  const configured = ident.length > 0 ? ident : null;
  if (socketDirs.length === 0) return { settings: {}, localLines: null, ident: configured };
  const { dirs, skipped } = await choosePublicSockets(start);
  for (const { dir, reason } of skipped) warn(`omitted ${dir} from unix_socket_directories: ${reason}`);
  const needsMap = user.name !== hba.superuser;
  const method = needsMap ? `peer map=${MAP}` : "peer";
  const mapping = `${MAP} "${user.name}" "${hba.superuser}"`;
  return {
    settings: dirs.length === 0 ? {} : { unix_socket_directories: dirs.join(",") },
    localLines: ["all", "replication"].map((database) => `local ${database} "${hba.superuser}" ${method}`),
    ident: needsMap ? [...new Set([mapping, ...(await readUserMaps(start)).lines])] : configured,
  };
}
