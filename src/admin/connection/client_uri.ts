/** The address that clients connect to: with all members in it, or one node. */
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
  /** The superuser if absent. */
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

/** Asks the sidecars who the members are: the file may be older than the cluster's last change. */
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
  throw new CommandFailed(EXIT.failed, "not_bootstrapped", `there is no cluster yet${why}; next: quorate status`);
}

function silentText(answers: readonly Answer[]): string {
  const reasons = answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ");
  return `no sidecar answered: ${reasons}; next: start one, quorate status says how`;
}

/** This very node, by the configuration. It needs no sidecar. */
function nodeUri({ host, postgres }: NodeConfig, { user, database }: ClientOptions): string {
  const login = encodeURIComponent(user ?? postgres.superuser.user);
  const place = host.includes(":") ? `[${host}]` : host;
  return `postgresql://${login}@${place}:${postgres.port}/${encodeURIComponent(database)}`;
}

/** The folder with the socket by which the sidecar of a node talks to its Postgres. */
export function socketFolder({ data_dir }: NodeConfig): string {
  return join(data_dir, "state", "socket");
}

/** Null if the node is not of this host, if the user may not enter there, or if psql would refuse the path as too long. */
async function socketHere(node: NodeConfig): Promise<string | null> {
  const folder = socketFolder(node);
  const socket = join(folder, `.s.PGSQL.${node.postgres.port}`);
  if (Buffer.byteLength(socket) > SOCKET_PATH_BYTES_MAX) return null;
  return access(socket).then(
    () => folder,
    () => null,
  );
}

/** This very node by the socket of its sidecar, which asks the superuser for no password. Null as above. */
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
 * The members' address, with the socket of this node before them: a dump may change the superuser's password, and then
 * connect anew. Once another node leads, libpq goes on to the next host.
 */
async function socketFirst(uri: string, node: NodeConfig): Promise<string> {
  const folder = await socketHere(node);
  // With a comma libpq would take it for two hosts.
  if (folder === null || folder.includes(",")) return uri;
  return uri.replace("@", () => `@${encodeURIComponent(folder)}:${node.postgres.port},`);
}

/** @param uri as the sidecars form it: superuser, all hosts, database `postgres`, read-write. */
export function uriFor(uri: string, { user, database, preferStandby }: ClientOptions): string {
  const [, superuser = "", hosts = ""] = /^postgresql:\/\/([^@/]*)@([^/]*)\//.exec(uri) ?? [];
  const login = user === undefined ? superuser : encodeURIComponent(user);
  const kind = preferStandby ? "prefer-standby" : "read-write";
  return `postgresql://${login}@${hosts}/${encodeURIComponent(database)}?target_session_attrs=${kind}`;
}

interface PsqlTarget extends ClientOptions {
  readonly node?: string;
}

/** On the host of the leader the superuser needs no password: anybody may have changed it by SQL. */
export async function superuserUri(
  { uri, node }: Place,
  options: PsqlTarget,
  password: string | null,
): Promise<string> {
  if (node === undefined) return uri;
  // The superuser of an adopted Postgres may have no password at all, as on Debian.
  if (password === null) return (await socketUri(node, options)) ?? uri;
  // A node that is named may have its door shut: its socket would show rows that no quorum has.
  return options.node === undefined ? socketFirst(uri, node) : uri;
}

interface Place {
  readonly uri: string;
  /** The one node that is meant, if it is known. */
  readonly node: NodeConfig | undefined;
}

export async function placeFor(context: AdminContext, config: ClusterConfig, options: PsqlTarget): Promise<Place> {
  if (options.node !== undefined) {
    const node = requireNode(context, config, options.node);
    if (node.witness)
      throw new CommandFailed(
        EXIT.failed,
        "node_is_witness",
        `${node.id} is a witness, and has no Postgres; without --node, psql opens on the leader`,
      );
    return { uri: nodeUri(node, options), node };
  }
  const { uri, leader, established } = await requireCluster(context, config, undefined);
  // The socket lets the superuser in at any time, and clients may enter only an established leader.
  const isCertain = established && !options.preferStandby;
  return { uri: uriFor(uri, options), node: isCertain ? config.nodes.find(({ id }) => id === leader) : undefined };
}
