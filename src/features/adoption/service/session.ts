import { Failure } from "../../../core/failure.js";
import type { AdoptionBlocker, WalSample } from "../../../core/messages/unmanaged.js";
import type { NodeId, Ruleset } from "../../../core/ruleset/ruleset.js";
import type { PostmasterPid } from "../../../postgres/data_directory/postmaster_pid.js";
import type { SafeStartOptions } from "../../../postgres/server/start_options.js";
import { Session } from "../../../postgres/session/session.js";

/**
 * Null unless the data is a copy of a source on other hosts. A `sealed` copy is stopped at the source's final checkpoint,
 * and a `nominated` one also takes the primary's part in the adoption.
 */
export type CopyRole = "following" | "sealed" | "nominated" | null;

export interface AdoptionOptions {
  readonly copyRole?: () => CopyRole;
  /** Why the node cannot use its state. A private server may then be running on the data. */
  readonly inactive?: (() => Promise<AdoptionBlocker>) | null;
  readonly start: SafeStartOptions;
  /** The superuser's password, if configured. An unmanaged server may require it. */
  readonly password: string | null;
  /** The replication role's password, if configured. In that case the role may already exist. */
  readonly replicationPassword: string | null;
  /** The data nodes whose configuration has no hba rules. */
  readonly withoutHba: readonly string[];
  /** The initial ruleset that this node would bootstrap with. */
  readonly initialRuleset: () => Ruleset;
  /** The WAL samples reported by the other nodes. */
  readonly samples: () => readonly { readonly node: NodeId; readonly sample: WalSample }[];
}

/** Opens a superuser session on the server to adopt, by default in database `postgres`. */
export type OpenSession = (database?: string) => Promise<Pick<Session, "query" | "close">>;

/** Opens a superuser session on an unmanaged server, through the socket listed in its postmaster.pid. */
export function openUnmanagedSession(
  { start, password }: Pick<AdoptionOptions, "start" | "password">,
  { port, socketDir }: PostmasterPid,
  database = "postgres",
): Promise<Session> {
  if (port === null || socketDir === null)
    throw new Failure("SESSION_FAILED", "the server has no Unix socket", {
      hint: "set unix_socket_directories so that the sidecar can connect",
    });
  const { binaries, hba } = start;
  return Session.open({
    socketDir,
    port,
    major: binaries.major,
    superuser: hba.superuser,
    database,
    applicationName: "quorate adopt",
    synchronousCommit: "local",
    ...(password === null ? {} : { password }),
  });
}
