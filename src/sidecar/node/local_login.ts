/** Prepares `quorate psql --local` from the node's files and its private socket alone. */

import { once } from "node:events";
import { statSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import { isFailure } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { readDataMajorVersionSync } from "../../postgres/binaries/selection.js";
import { type AdminLogin, findAdminLogin } from "../../postgres/session/admin_login.js";
import { socketDirsForClient, socketFile } from "../../postgres/session/socket_dir.js";
import { durableCodec } from "../state_files/durable_codec.js";
import { STATE_FILE_NAME } from "../state_files/state_file.js";
import { parseState } from "../state_files/state_format.js";
import { type AsNodeUser, nodeUserAccess, readNodeFile } from "./privileges/command.js";
import { startSocketRelay } from "./privileges/socket_relay.js";

interface Request {
  readonly cluster: string;
  readonly node: NodeConfig;
  readonly database: string | undefined;
  readonly warn: (text: string) => void;
}

interface Failure {
  readonly kind: "not_local" | "denied" | "stopped" | "not_ready" | "refused";
  readonly detail: string;
}

interface Ready extends AdminLogin {
  readonly kind: "ready";
  /** Usable until `close` is called. */
  readonly socketDir: string;
  close(): Promise<void>;
}

const CANNOT_CONNECT_NOW = "57P03";
const QUERY_CANCELED = "57014";

export async function prepareLocalLogin({ cluster, node, database, warn }: Request): Promise<Ready | Failure> {
  const server = await findServer(cluster, node).catch((error: unknown) => accessFailure(node, error));
  if (server.kind !== "found") return server;
  const { asNodeUser, dir, major } = server;
  const { port, superuser } = node.postgres;
  const relay =
    process.geteuid?.() === 0
      ? await startSocketRelay(port, () => asNodeUser(() => connect(socketFile(dir, port))))
      : null;
  const socketDir = relay?.dir ?? dir;
  const close = async () => relay?.close();
  try {
    const login = await findAdminLogin({
      socketDir,
      port,
      major,
      superuser: superuser.user,
      onlyDatabase: database,
      warn,
    });
    return { kind: "ready", ...login, socketDir, close };
  } catch (error) {
    await close();
    return loginFailure(error, (text) => text.replaceAll(socketDir, join(stateDirOf(node), "socket")));
  }
}

function stateDirOf({ data_dir }: NodeConfig): string {
  return join(data_dir, "state");
}

interface Server {
  readonly kind: "found";
  readonly asNodeUser: AsNodeUser;
  readonly dir: string;
  readonly major: number;
}

async function findServer(cluster: string, node: NodeConfig): Promise<Server | Failure> {
  const stateDir = stateDirOf(node);
  const asNodeUser = await nodeUserAccess(node);
  asNodeUser(() => statSync(stateDir));
  // Hosts often use the same paths and ports, and the socket here would then be that of another node.
  const owner = await readOwner(node);
  if (owner !== null && (owner.node !== node.id || owner.cluster !== cluster))
    return { kind: "not_local", detail: `${node.data_dir} belongs to ${owner.node} of cluster ${owner.cluster}` };
  for (const dir of asNodeUser(() => socketDirsForClient(stateDir))) {
    if (!(await isListening(asNodeUser, socketFile(dir, node.postgres.port)))) continue;
    const major = asNodeUser(() => readDataMajorVersionSync(postgresDirOf(node)));
    if (major !== null) return { kind: "found", asNodeUser, dir, major };
    return { kind: "not_ready", detail: `could not read ${join(postgresDirOf(node), "PG_VERSION")}` };
  }
  return { kind: "stopped", detail: `no server listens in ${join(stateDir, "socket")} on port ${node.postgres.port}` };
}

/** Null if the state file is missing or damaged, which must not keep an administrator out. */
async function readOwner(node: NodeConfig): Promise<{ readonly cluster: string; readonly node: string } | null> {
  const path = join(stateDirOf(node), STATE_FILE_NAME);
  try {
    const parsed = parseState(path, Buffer.from(await readNodeFile(node, path)), durableCodec);
    return parsed.kind === "ok" ? parsed.value : null;
  } catch (error) {
    if (hasCode(error, "ENOENT", "EIO")) return null;
    throw error;
  }
}

/** Connecting to a Unix socket never waits. */
async function isListening(asNodeUser: AsNodeUser, path: string): Promise<boolean> {
  const socket = asNodeUser(() => connect(path));
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    if (hasCode(error, "ENOENT", "ECONNREFUSED")) return false;
    throw error;
  } finally {
    socket.destroy();
  }
}

function accessFailure(node: NodeConfig, error: unknown): Failure {
  if (hasCode(error, "ENOENT", "ENOTDIR")) return { kind: "not_local", detail: `${stateDirOf(node)} does not exist` };
  return { kind: hasCode(error, "EACCES", "EPERM") ? "denied" : "not_ready", detail: errorMessage(error) };
}

/** @param withRealPath replaces the temporary path of the socket in a message. */
function loginFailure(error: unknown, withRealPath: (text: string) => string): Failure {
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const isRefusal = isFailure(error, "LOGIN_REFUSED") || (cause instanceof Error && "severity" in cause);
  const kind = isRefusal && !hasCode(cause, CANNOT_CONNECT_NOW, QUERY_CANCELED) ? "refused" : "not_ready";
  return { kind, detail: withRealPath(errorMessage(error)) };
}
