import type { WalSample } from "../../core/messages/unadopted.js";
import type { NodeId, Ruleset } from "../../core/ruleset/ruleset.js";
import type { PostmasterPid } from "../data_directory/postmaster_pid.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { Session } from "../session/session.js";

export interface AdoptionOptions {
  readonly start: SafeStartOptions;
  /** Of the superuser, if the configuration has one: a Postgres that another program started may ask for it. */
  readonly password: string | null;
  /** Of the followers' role, if the configuration has one: then the role may exist. */
  readonly replicationPassword: string | null;
  /** The rules with which this node would begin. */
  readonly rules: () => Ruleset;
  /** What the other nodes tell of their logs. */
  readonly samples: () => readonly { readonly node: NodeId; readonly sample: WalSample }[];
}

/** A superuser's session on a Postgres that another program started, by the socket that it tells of. */
export function openForeign(
  { start, password }: Pick<AdoptionOptions, "start" | "password">,
  { port, socketDir }: PostmasterPid,
  database = "postgres",
): Promise<Session> {
  if (port === null || socketDir === null)
    throw new Error("it has no local socket; set unix_socket_directories, so that the sidecar can look at it");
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
