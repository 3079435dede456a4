/** The address that clients connect to: with all members in it, or one node. */
import { access } from "node:fs/promises";
import { join } from "node:path";
import type { Command } from "commander";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { type Answer, ask, best } from "../../admin/sidecars/status_query.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { CliContext } from "../context.js";
import { requireNode } from "./options.js";

/** sun_path has 108 bytes on Linux, the final NUL included. */
const SOCKET_PATH_BYTES_MAX = 107;

export interface ClientOptions {
  /** The superuser if absent. */
  readonly user?: string;
  readonly database: string;
  readonly preferStandby: boolean;
}

/** `-U` and `-d` as with psql. */
export function addClientOptions(command: Command): Command {
  return command
    .option("-U, --user <name>", "the role that logs in (default: the superuser)")
    .option("-d, --database <name>", "the database", "postgres")
    .option("--prefer-standby", "a follower if there is one, for reads; needs libpq 14", false);
}

export async function requireClusterUri(
  context: CliContext,
  config: ClusterConfig,
  node: string | undefined,
): Promise<string> {
  return (await requireCluster(context, config, node)).uri;
}

/** Asks the sidecars who the members are: the file may be older than the cluster's last change. */
export async function requireCluster(
  context: CliContext,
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
export function nodeUri({ host, postgres }: NodeConfig, { user, database }: ClientOptions): string {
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
export async function socketFirst(uri: string, node: NodeConfig): Promise<string> {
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
