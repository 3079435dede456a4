import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unadopted.js";
import { type AdminContext, writeLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { parseJson } from "../sidecars/requests.js";
import { socketFolder } from "./client_uri.js";

/** What the sidecar of this host keeps (store/credential_file.ts). */
interface Kept {
  readonly path: string;
  readonly superuserPassword: unknown;
  readonly replicationPassword: unknown;
}

async function keptBy({ readOfNode }: AdminContext, node: NodeConfig): Promise<Kept> {
  const path = join(node.data_dir, "state", "credentials.json");
  const text = await readOfNode(node, path).catch((error: NodeJS.ErrnoException) => {
    const code = error.code === "ENOENT" ? "credentials_not_found" : "credentials_unreadable";
    throw new CommandFailed(EXIT.failed, code, whyUnreadable(error, path, node.id));
  });
  const { superuserPassword, replicationPassword } = (parseJson(text) ?? {}) as Partial<Kept>;
  return { path, superuserPassword, replicationPassword };
}

/** The password of the superuser. */
export async function passwordOf(context: AdminContext, node: NodeConfig): Promise<string> {
  if (node.witness)
    throw new CommandFailed(
      EXIT.failed,
      "node_is_witness",
      `${node.id} is a witness, which does not know it: ask on the host of a node with a Postgres`,
    );
  const { path, superuserPassword: password } = await keptBy(context, node);
  if (password === PASSWORD_NOT_KNOWN)
    throw new CommandFailed(
      EXIT.failed,
      "password_not_managed",
      "the superuser has the password that it had before Quorate adopted this Postgres, if it had one; to set another, name its file in postgres.superuser.password_file, or open sudo quorate psql on the leader's host, which asks for none, and type \\password",
    );
  if (typeof password === "string") return password;
  throw new CommandFailed(
    EXIT.failed,
    "password_not_generated",
    `${path} holds no password of the superuser yet; look again once a leader is there`,
  );
}

/** The password of the superuser. Null: this host has no node of the cluster, or the user may not read its file. */
export function passwordHere(context: AdminContext, config: ClusterConfig): Promise<string | null> {
  return firstHere(config, (node) => passwordOf(context, node));
}

/** The same for the role of the followers. */
export function replicationPasswordHere(context: AdminContext, config: ClusterConfig): Promise<string | null> {
  return firstHere(config, async (node) => {
    const { replicationPassword } = await keptBy(context, node);
    return typeof replicationPassword === "string" ? replicationPassword : null;
  });
}

async function firstHere(
  { nodes }: ClusterConfig,
  passwordBy: (node: NodeConfig) => Promise<string | null>,
): Promise<string | null> {
  for (const node of nodes) {
    const password = await passwordBy(node).catch((error: unknown) => {
      if (error instanceof CommandFailed) return null;
      throw error;
    });
    if (password !== null) return password;
  }
  return null;
}

function whyUnreadable({ code, message }: NodeJS.ErrnoException, path: string, id: string): string {
  if (code === "EACCES" || code === "EPERM")
    return `you may not read ${path}: run the command as root (sudo) or as the user of the sidecar`;
  if (code === "ENOENT")
    return `${path} does not exist: ${id} has not run here yet; run the command on a host of the cluster`;
  return `${path} cannot be read: ${code ?? message}`;
}

/** Where Postgres of this host lets the superuser in without a password. */
interface SuperuserPlace {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** What the command needs of Postgres on this host. */
export interface SuperuserLogin {
  /** False only if Postgres surely refuses the password. @throws if it cannot be asked. */
  letsIn(place: SuperuserPlace, password: string): Promise<boolean>;
  /** False: this Postgres follows. */
  putInForce(place: SuperuserPlace, password: string): Promise<boolean>;
}

function placeOf(node: NodeConfig): SuperuserPlace {
  return { socketDir: socketFolder(node), port: node.postgres.port, superuser: node.postgres.superuser.user };
}

export async function restore(login: SuperuserLogin, node: NodeConfig, password: string): Promise<void> {
  const isDone = await login.putInForce(placeOf(node), password).catch((error: Error) => {
    throw new CommandFailed(
      EXIT.failed,
      "password_not_restored",
      `the password could not be restored: ${error.message}`,
    );
  });
  if (isDone) return;
  throw new CommandFailed(
    EXIT.refused,
    "not_leader",
    `${node.id} follows, and only the leader can change a password: run this command on its host, which quorate status names`,
  );
}

export async function warnIfRefused(
  { stderr }: AdminContext,
  login: SuperuserLogin,
  node: NodeConfig,
  password: string,
): Promise<void> {
  // If this Postgres does not run, it says nothing for or against the password.
  if (await login.letsIn(placeOf(node), password).catch(() => true)) return;
  writeLines(
    stderr,
    "warning: Postgres refuses this password: the superuser's login was changed by SQL, as a dump of another Postgres does; next: use the new one, or put this one in force again on the leader's host: sudo quorate password --restore",
  );
}
