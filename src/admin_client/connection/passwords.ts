import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { PASSWORD_NOT_KNOWN } from "../../core/messages/unmanaged.js";
import { inKubernetes } from "../../platform/deployment.js";
import { type AdminContext, writeLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { parseJson } from "../sidecars/requests.js";
import { socketDirectory } from "./client_uri.js";

/** The credentials stored by the local sidecar (sidecar/state_files/credential_file.ts). */
interface StoredCredentials {
  readonly path: string;
  readonly superuserPassword: unknown;
  readonly replicationPassword: unknown;
}

async function readStoredCredentials({ readNodeFile }: AdminContext, node: NodeConfig): Promise<StoredCredentials> {
  const path = join(node.data_dir, "state", "credentials.json");
  const text = await readNodeFile(node, path).catch((error: NodeJS.ErrnoException) => {
    const code = error.code === "ENOENT" ? "credentials_not_found" : "credentials_unreadable";
    throw new CommandFailed(EXIT.failed, code, describeReadError(error, path, node.id));
  });
  const { superuserPassword, replicationPassword } = (parseJson(text) ?? {}) as Partial<StoredCredentials>;
  return { path, superuserPassword, replicationPassword };
}

/** Reads the superuser password that the node's sidecar has stored. */
export async function readSuperuserPassword(context: AdminContext, node: NodeConfig): Promise<string> {
  if (node.witness)
    throw new CommandFailed(
      EXIT.failed,
      "node_is_witness",
      `${node.id} is a witness and does not store the superuser password`,
      { hint: "run the command on a node that runs PostgreSQL" },
    );
  const { path, superuserPassword: password } = await readStoredCredentials(context, node);
  if (password === PASSWORD_NOT_KNOWN)
    throw new CommandFailed(
      EXIT.failed,
      "password_not_managed",
      "the superuser password is not managed by Quorate: it was left unchanged by an adoption or by --forget, and " +
        "may be unset",
      {
        hint:
          "enter it in quorate password --accept, or replace it with quorate password --rotate superuser. " +
          `${inKubernetes() ? "On the leader's pod" : "On the leader's host"}, quorate psql needs no password`,
      },
    );
  if (typeof password === "string") return password;
  throw new CommandFailed(EXIT.failed, "password_not_generated", `${path} does not contain a superuser password yet`, {
    hint: "try again when the cluster has a leader",
  });
}

/**
 * The superuser password, or null if this host has no node of the cluster or the user cannot read the credentials file.
 */
export function localSuperuserPassword(context: AdminContext, config: ClusterConfig): Promise<string | null> {
  return firstReadablePassword(config, (node) => readSuperuserPassword(context, node));
}

/** Like `localSuperuserPassword`, for the replication role. */
export function localReplicationPassword(context: AdminContext, config: ClusterConfig): Promise<string | null> {
  return firstReadablePassword(config, async (node) => {
    const { replicationPassword } = await readStoredCredentials(context, node);
    return typeof replicationPassword === "string" ? replicationPassword : null;
  });
}

async function firstReadablePassword(
  { nodes }: ClusterConfig,
  readPassword: (node: NodeConfig) => Promise<string | null>,
): Promise<string | null> {
  for (const node of nodes) {
    const password = await readPassword(node).catch((error: unknown) => {
      if (error instanceof CommandFailed) return null;
      throw error;
    });
    if (password !== null) return password;
  }
  return null;
}

function describeReadError({ code, message }: NodeJS.ErrnoException, path: string, id: string): string {
  if (code === "EACCES" || code === "EPERM")
    return withHint(
      `could not read ${path}: permission denied`,
      `run the command as ${inKubernetes() ? "" : "root (sudo) or as "}the sidecar's user`,
    );
  if (code === "ENOENT")
    return withHint(
      `${path} does not exist: node ${id} has never run on this host`,
      "run the command on a host of the cluster",
    );
  return `could not read ${path}: ${code ?? message}`;
}

/** The local socket on which PostgreSQL admits the superuser without a password. */
interface SuperuserSocket {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** The operations that `quorate password` performs on the local PostgreSQL server. */
export interface SuperuserLogin {
  /** Returns false only if PostgreSQL definitely rejects the password. @throws if the server cannot be queried. */
  acceptsPassword(socket: SuperuserSocket, password: string): Promise<boolean>;
  /** Sets the password. Returns false if the server is a standby. */
  setPassword(socket: SuperuserSocket, password: string): Promise<boolean>;
}

function superuserSocket(node: NodeConfig): SuperuserSocket {
  return { socketDir: socketDirectory(node), port: node.postgres.port, superuser: node.postgres.superuser.user };
}

export async function restoreSuperuserPassword(
  login: SuperuserLogin,
  node: NodeConfig,
  password: string,
): Promise<void> {
  const isDone = await login.setPassword(superuserSocket(node), password).catch((error: Error) => {
    throw new CommandFailed(
      EXIT.failed,
      "password_not_restored",
      `could not restore the superuser password: ${error.message}`,
    );
  });
  if (isDone) return;
  throw new CommandFailed(
    EXIT.refused,
    "not_leader",
    `could not restore the superuser password: ${node.id} is not the leader`,
    { hint: "run this command on the leader's host, which quorate status shows" },
  );
}

export async function warnIfPasswordRejected(
  { stderr }: AdminContext,
  login: SuperuserLogin,
  node: NodeConfig,
  password: string,
): Promise<void> {
  // If PostgreSQL is not running, the password cannot be verified, so do not warn.
  if (await login.acceptsPassword(superuserSocket(node), password).catch(() => true)) return;
  const otherCause = /\P{ASCII}/u.test(password) ? ", or Quorate 0.5.0 or older hashed it differently from libpq" : "";
  writeLines(
    stderr,
    withHint(
      "warning: PostgreSQL rejects this password: the superuser role was changed with SQL, for example by restoring " +
        `a dump of another server${otherCause}`,
      "enter the new password in quorate password --accept, or restore this one by running " +
        `${onLeader("quorate password --restore")}`,
    ),
  );
}

function onLeader(command: string): string {
  return inKubernetes() ? `kubectl exec -it LEADER -- ${command}` : `sudo ${command} on the leader's host`;
}
