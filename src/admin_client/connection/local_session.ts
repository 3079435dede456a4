/** `quorate psql --local`: a superuser session on this host's node that needs no sidecar, leader or quorum. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { inKubernetes } from "../../platform/deployment.js";
import { abortAfter } from "../../platform/polling.js";
import { requireNode } from "../configuration/lookup.js";
import { type AdminContext, writeLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requireClientTls } from "../sidecars/certificates.js";
import { fetchNodeStatus, mostCurrentStatus } from "../sidecars/status_query.js";
import { localCommand, nodeForLocalSession, type SessionFacts, sessionNotices } from "./local_notices.js";

interface Login extends SessionFacts {
  readonly kind: "ready";
  readonly socketDir: string;
  readonly loginRole: string;
  readonly options: string;
  close(): Promise<void>;
}

interface Failure {
  readonly kind: "not_local" | "denied" | "stopped" | "not_ready" | "refused";
  readonly detail: string;
}

/** Implemented by sidecar/node/local_login.ts. */
export type PrepareLocalLogin = (request: {
  readonly cluster: string;
  readonly node: NodeConfig;
  readonly database: string | undefined;
  readonly warn: (text: string) => void;
}) => Promise<Login | Failure>;

export interface LocalOptions {
  readonly node: string | undefined;
  readonly database: string | undefined;
  /** The user's PGOPTIONS. They take precedence. */
  readonly userOptions: string | undefined;
}

export interface LocalSession {
  readonly uri: string;
  /** libpq variables that would select another server, or demand what the socket does not offer. */
  readonly withheld: readonly string[];
  close(): Promise<void>;
}

const WITHHELD = [
  ...["PGHOSTADDR", "PGSERVICE", "PGTARGETSESSIONATTRS"],
  ...["PGCHANNELBINDING", "PGGSSENCMODE", "PGREQUIREAUTH", "PGREQUIREPEER"],
];

/** The status only refines the notices, so a sidecar that is down must not delay the session for long. */
const STATUS_DEADLINE_MS = 1_500;

/** Reports on stderr which guarantees the session lacks. */
export async function openLocalSession(
  context: AdminContext,
  config: ClusterConfig,
  prepare: PrepareLocalLogin,
  { node: flag, database, userOptions = "" }: LocalOptions,
): Promise<LocalSession> {
  const node = requireNode(context, config, flag);
  if (node.witness)
    throw new CommandFailed(
      EXIT.failed,
      "node_is_witness",
      `cannot connect to ${node.id}: a witness does not run PostgreSQL`,
      { hint: "run the command on a data node" },
    );
  const status = await statusIfAvailable(context, config);
  const warn = (text: string) => writeLines(context.stderr, `warning: ${text}`);
  const login = await prepare({ cluster: config.cluster, node, database, warn });
  if (login.kind !== "ready") throw loginFailed(node.id, login);
  for (const { severity, text } of sessionNotices(node.id, login, status))
    writeLines(context.stderr, `${severity}: ${text}`);
  const parameters = Object.entries({
    host: login.socketDir,
    port: node.postgres.port,
    options: `${login.options} ${userOptions}`.trim(),
    application_name: "quorate psql --local",
    ...(login.usesWalsender ? { replication: "database" } : {}),
  }).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  const [user, name] = [login.loginRole, login.database].map(encodeURIComponent);
  return { uri: `postgresql://${user}@/${name}?${parameters.join("&")}`, withheld: WITHHELD, close: login.close };
}

/** The hint for a connection that failed without `--local`. @param selected the node given with `--node`. */
export function localHint(
  { hosts }: AdminContext,
  config: ClusterConfig,
  status: StatusJson | null,
  selected?: string,
): string {
  const dataNodes = config.nodes.filter(({ witness }) => !witness);
  const configured = dataNodes.find(({ host }) => isOnThisHost(host, hosts)) ?? dataNodes[0];
  const node = selected ?? nodeForLocalSession(status) ?? configured?.id ?? "NODE";
  return `a local superuser session needs no leader, TCP listener or pg_hba.conf line: ${localCommand(node)}`;
}

/** Null if no sidecar responds, or this user has no certificate. The notices then state that the leader is unknown. */
async function statusIfAvailable(context: AdminContext, config: ClusterConfig): Promise<StatusJson | null> {
  try {
    const tls = await requireClientTls(context, config, undefined);
    // Emergency access must not wait for DNS.
    const fetch = (node: NodeConfig) =>
      fetchNodeStatus(config, node, tls, abortAfter(STATUS_DEADLINE_MS), STATUS_DEADLINE_MS);
    return mostCurrentStatus(await Promise.all(config.nodes.map(fetch)));
  } catch (error) {
    if (error instanceof CommandFailed) return null;
    throw error;
  }
}

function loginFailed(id: string, { kind, detail }: Failure): CommandFailed {
  const failed = (code: string, reason: string, hint: string) =>
    new CommandFailed(EXIT.failed, code, `could not connect to ${id}: ${reason} (${detail})`, { hint, layout: "open" });
  switch (kind) {
    case "not_local":
      return failed("node_not_local", "the node is not on this host", localCommand(id));
    case "denied":
      return failed(
        "socket_permission_denied",
        "permission denied",
        `run the command as ${inKubernetes() ? "" : "root (sudo) or as "}PostgreSQL's OS user.`,
      );
    case "stopped":
      return failed(
        "postgres_not_running",
        "PostgreSQL is not running",
        `start the sidecar of ${id}, which starts PostgreSQL. If the sidecar is running, quorate status and its log ` +
          "show the reason.",
      );
    case "not_ready":
      return failed(
        "postgres_not_ready",
        "PostgreSQL is running but does not accept SQL",
        "use another node, or retry later. quorate status shows whether the server is recovering or hangs.",
      );
    case "refused":
      return failed(
        "login_refused",
        "PostgreSQL rejects the login",
        "if you named a database, check its name. Without a name, the command uses postgres or template1.",
      );
  }
}
