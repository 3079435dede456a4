/** Builds connection URIs for the whole cluster or for one node. */
import { access } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { formatHostPort } from "../../platform/host_port.js";
import { requireNode } from "../configuration/lookup.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requireClientTls } from "../sidecars/certificates.js";
import { fetchAllStatuses, mostCurrentStatus, noSidecarAnswered } from "../sidecars/status_query.js";

/** sun_path has 108 bytes on Linux, the final NUL included. */
const SOCKET_PATH_BYTES_MAX = 107;

export interface ClientOptions {
  /** Defaults to the superuser. */
  readonly user?: string;
  readonly database: string;
  readonly preferStandby: boolean;
}

export async function requireClusterUri(
  context: AdminContext,
  config: ClusterConfig,
  node: string | undefined,
): Promise<string> {
  return (await requireCluster(context, config, node)).uri;
}

/** Fetches the members from the sidecars, because the file may predate the last membership change. */
export async function requireCluster(
  context: AdminContext,
  config: ClusterConfig,
  node: string | undefined,
): Promise<StatusJson & { readonly uri: string }> {
  if (node !== undefined) requireNode(context, config, node);
  const responses = await fetchAllStatuses(config, await requireClientTls(context, config, node));
  const status = mostCurrentStatus(responses);
  if (status === null) throw noSidecarAnswered(responses, "start a sidecar; quorate status shows how");
  const { uri } = status;
  if (uri !== null) return { ...status, uri };
  const detail = status.blocked === null ? "" : ` (${status.blocked.reason})`;
  throw new CommandFailed(EXIT.failed, "not_bootstrapped", `the cluster has not been bootstrapped yet${detail}`, {
    hint: "run quorate status",
  });
}

/** The URI of one node, built from the configuration. Works without a sidecar. */
function nodeUri({ host, postgres }: NodeConfig, { user, database }: ClientOptions): string {
  const login = encodeURIComponent(user ?? postgres.superuser.user);
  return `postgresql://${login}@${formatHostPort(host, postgres.port)}/${encodeURIComponent(database)}`;
}

/** The directory of the Unix-domain socket through which the sidecar connects to PostgreSQL. */
export function socketDirectory({ data_dir }: NodeConfig): string {
  return join(data_dir, "state", "socket");
}

/**
 * Returns the socket directory, or null if the node is not local, the user has no access, or the path is too long for
 * psql.
 */
async function usableSocketDirectory(node: NodeConfig): Promise<string | null> {
  const directory = socketDirectory(node);
  const socket = join(directory, `.s.PGSQL.${node.postgres.port}`);
  if (Buffer.byteLength(socket) > SOCKET_PATH_BYTES_MAX) return null;
  return access(socket).then(
    () => directory,
    () => null,
  );
}

/**
 * The URI of the node's Unix-domain socket, where the superuser needs no password. Null if the socket is not usable.
 */
export async function socketUri(
  node: NodeConfig,
  { database }: Pick<ClientOptions, "database">,
): Promise<string | null> {
  const directory = await usableSocketDirectory(node);
  if (directory === null) return null;
  const { postgres } = node;
  const login = encodeURIComponent(postgres.superuser.user);
  const address = `host=${encodeURIComponent(directory)}&port=${postgres.port}`;
  return `postgresql://${login}@/${encodeURIComponent(database)}?${address}`;
}

/**
 * Prepends the node's socket to the hosts in the URI, because a dump being restored may change the superuser password
 * and then reconnect. If another node becomes leader, libpq moves on to the next host.
 */
async function prependSocket(uri: string, node: NodeConfig): Promise<string> {
  const directory = await usableSocketDirectory(node);
  // libpq would split a path with a comma into two hosts.
  if (directory === null || directory.includes(",")) return uri;
  return uri.replace("@", () => `@${encodeURIComponent(directory)}:${node.postgres.port},`);
}

/** @param uri in the form that the sidecars report: superuser, all hosts, database `postgres`, read-write. */
export function splitUri(uri: string): { readonly superuser: string; readonly hosts: string } {
  const [, superuser = "", hosts = ""] = /^postgresql:\/\/([^@/]*)@([^/]*)\//.exec(uri) ?? [];
  return { superuser, hosts };
}

export function clientUri(uri: string, { user, database, preferStandby }: ClientOptions): string {
  const { superuser, hosts } = splitUri(uri);
  const login = user === undefined ? superuser : encodeURIComponent(user);
  const kind = preferStandby ? "prefer-standby" : "read-write";
  return `postgresql://${login}@${hosts}/${encodeURIComponent(database)}?target_session_attrs=${kind}`;
}

interface PsqlTarget extends ClientOptions {
  readonly node?: string;
}

/**
 * Prefers the socket on the leader's host, which needs no password, because the password may have been changed with
 * SQL.
 */
export async function superuserUri(
  { uri, node }: Pick<ConnectionTarget, "uri" | "node">,
  options: PsqlTarget,
  password: string | null,
): Promise<string> {
  if (node === undefined) return uri;
  // The superuser of an adopted server may have no password at all, as on Debian.
  if (password === null) return (await socketUri(node, options)) ?? uri;
  // An explicitly selected node may be rejecting clients. Its socket would bypass that and expose rows that no quorum
  // has flushed.
  return options.node === undefined ? prependSocket(uri, node) : uri;
}

interface ConnectionTarget {
  readonly uri: string;
  /** The node that the URI leads to, if known. */
  readonly node: NodeConfig | undefined;
  /** Null if a node was selected, which needs no sidecar. */
  readonly status: StatusJson | null;
}

export async function resolveConnectionTarget(
  context: AdminContext,
  config: ClusterConfig,
  options: PsqlTarget,
): Promise<ConnectionTarget> {
  if (options.node !== undefined) {
    const node = requireNode(context, config, options.node);
    if (node.witness)
      throw new CommandFailed(
        EXIT.failed,
        "node_is_witness",
        `cannot connect to ${node.id}: a witness does not run PostgreSQL`,
        { hint: "omit --node to connect to the leader" },
      );
    return { uri: nodeUri(node, options), node, status: null };
  }
  const status = await requireCluster(context, config, undefined);
  const { uri, leader, established } = status;
  // The socket always admits the superuser, but clients may only connect to an established leader.
  const targetsLeader = established && !options.preferStandby;
  return {
    uri: clientUri(uri, options),
    node: targetsLeader ? config.nodes.find(({ id }) => id === leader) : undefined,
    status,
  };
}
