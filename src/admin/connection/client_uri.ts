/** Builds connection URIs for the whole cluster or for one node. */
import { access } from "node:fs/promises";
import { join } from "node:path";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { requireNode } from "../configuration/lookup.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requireMaterial } from "../sidecars/certificates.js";
import { type Answer, ask, best } from "../sidecars/status_query.js";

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
  const answers = await ask(config, await requireMaterial(context, config, node));
  const known = best(answers);
  if (known === null) throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", silentText(answers));
  const { uri } = known;
  if (uri !== null) return { ...known, uri };
  const why = known.blocked === null ? "" : ` (${known.blocked.reason})`;
  throw new CommandFailed(
    EXIT.failed,
    "not_bootstrapped",
    `the cluster has not been bootstrapped yet${why}. Hint: run quorate status.`,
  );
}

function silentText(answers: readonly Answer[]): string {
  const reasons = answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
  return `could not reach any sidecar: ${reasons}. Hint: start a sidecar; quorate status shows how.`;
}

/** The URI of one node, built from the configuration. Works without a sidecar. */
function nodeUri({ host, postgres }: NodeConfig, { user, database }: ClientOptions): string {
  const login = encodeURIComponent(user ?? postgres.superuser.user);
  const place = host.includes(":") ? `[${host}]` : host;
  return `postgresql://${login}@${place}:${postgres.port}/${encodeURIComponent(database)}`;
}

/** The directory of the Unix-domain socket through which the sidecar connects to PostgreSQL. */
export function socketFolder({ data_dir }: NodeConfig): string {
  return join(data_dir, "state", "socket");
}

/**
 * Returns the socket directory, or null if the node is not local, the user has no access, or the path is too long for
 * psql.
 */
async function socketHere(node: NodeConfig): Promise<string | null> {
  const folder = socketFolder(node);
  const socket = join(folder, `.s.PGSQL.${node.postgres.port}`);
  if (Buffer.byteLength(socket) > SOCKET_PATH_BYTES_MAX) return null;
  return access(socket).then(
    () => folder,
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
  const folder = await socketHere(node);
  if (folder === null) return null;
  const { postgres } = node;
  const login = encodeURIComponent(postgres.superuser.user);
  const place = `host=${encodeURIComponent(folder)}&port=${postgres.port}`;
  return `postgresql://${login}@/${encodeURIComponent(database)}?${place}`;
}

/**
 * Prepends the node's socket to the hosts in the URI, because a dump being restored may change the superuser password
 * and then reconnect. If another node becomes leader, libpq moves on to the next host.
 */
async function socketFirst(uri: string, node: NodeConfig): Promise<string> {
  const folder = await socketHere(node);
  // libpq would split a path with a comma into two hosts.
  if (folder === null || folder.includes(",")) return uri;
  return uri.replace("@", () => `@${encodeURIComponent(folder)}:${node.postgres.port},`);
}

/** @param uri in the form that the sidecars report: superuser, all hosts, database `postgres`, read-write. */
export function uriFor(uri: string, { user, database, preferStandby }: ClientOptions): string {
  const [, superuser = "", hosts = ""] = /^postgresql:\/\/([^@/]*)@([^/]*)\//.exec(uri) ?? [];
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
  { uri, node }: Place,
  options: PsqlTarget,
  password: string | null,
): Promise<string> {
  if (node === undefined) return uri;
  // The superuser of an adopted server may have no password at all, as on Debian.
  if (password === null) return (await socketUri(node, options)) ?? uri;
  // An explicitly selected node may be rejecting clients. Its socket would bypass that and expose rows that no quorum
  // has flushed.
  return options.node === undefined ? socketFirst(uri, node) : uri;
}

interface Place {
  readonly uri: string;
  /** The node that the URI leads to, if known. */
  readonly node: NodeConfig | undefined;
}

export async function placeFor(context: AdminContext, config: ClusterConfig, options: PsqlTarget): Promise<Place> {
  if (options.node !== undefined) {
    const node = requireNode(context, config, options.node);
    if (node.witness)
      throw new CommandFailed(
        EXIT.failed,
        "node_is_witness",
        `cannot connect to ${node.id}: a witness does not run PostgreSQL. Hint: omit --node to connect to the ` +
          "leader.",
      );
    return { uri: nodeUri(node, options), node };
  }
  const { uri, leader, established } = await requireCluster(context, config, undefined);
  // The socket always admits the superuser, but clients may only connect to an established leader.
  const isCertain = established && !options.preferStandby;
  return { uri: uriFor(uri, options), node: isCertain ? config.nodes.find(({ id }) => id === leader) : undefined };
}
