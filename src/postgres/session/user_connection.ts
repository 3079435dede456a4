/**
 * Connects with the parameters of a user's connection string. `pg` gets neither the string nor the TLS negotiation: it
 * ignores most of libpq's parameters, and cannot fall back as `sslmode=prefer` does.
 */

import { once } from "node:events";
import type { Socket } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import type { Client, ClientConfig } from "pg";
import { Failure } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { hostResolver, ResolvingSocket } from "../../platform/host_resolver.js";
import type { Conninfo } from "./conninfo.js";
import { lookUpPassword, type PasswordKey } from "./pgpass.js";
import { type AuthMethod, ScramClient, type ScramClientConfig } from "./scram_client.js";
import { authMethodsOf, homeOf, requiresTls } from "./user_parameters.js";
import { userTlsOptions } from "./user_tls.js";

const CONNECT_TIMEOUT_S = 5;
/** Detects a host that has rebooted during a statement. The default of Linux is two hours. */
const KEEPALIVE_IDLE_S = 60;
const TIMER_MS_MAX = 2 ** 31 - 1;
const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);
const REJECTED_BY_HBA = "28000";
const PASSWORD_REQUESTS = ["authenticationCleartextPassword", "authenticationMD5Password", "authenticationSASL"];
/** The messages of `pg`, which gives these errors no code. */
const TIMEOUT_EXPIRED = "timeout expired";
const CONNECTION_CLOSED = "Connection terminated unexpectedly";

export const PASSWORD_MISSING = "password_missing";
export const TLS_FAILED = "tls_failed";
export const TLS_REQUIRED = "tls_required";

export interface UserConnectionOptions extends Pick<ClientConfig, "types"> {
  /** Supplies the password and the home directory. */
  readonly env: NodeJS.ProcessEnv;
  /** Restricts `require_auth` further. */
  readonly authMethods?: readonly AuthMethod[];
}

/**
 * The caller closes the client. If the connection fails later, its queries reject.
 * @param server one result of `splitServers`, from `userParameters`.
 */
export async function connectAsUser(server: Conninfo, options: UserConnectionOptions): Promise<Client> {
  const { sslmode = "prefer", hostaddr, host = "localhost" } = server;
  const config = await clientConfig(server, options);
  const progress: Progress = { usesTls: false, sentPassword: false };
  const attempt = async (withTls: boolean) =>
    logIn(server, config, withTls ? userTlsOptions(server, options.env) : null, progress);
  // PostgreSQL has no TLS on Unix sockets, where libpq ignores `sslmode`.
  if ((hostaddr ?? host).startsWith("/") || sslmode === "disable") return attempt(false);
  await hostResolver.prepare(hostaddr ?? host);
  if (requiresTls(server)) return attempt(true);
  const prefersTls = sslmode === "prefer";
  return attempt(prefersTls).catch((first: unknown) => {
    // pg_hba.conf may admit only the other kind of connection. Unlike libpq, never repeat a rejected password.
    const isRejected = hasCode(first, REJECTED_BY_HBA) && progress.usesTls === prefersTls && !progress.sentPassword;
    if (!isRejected && !hasCode(first, TLS_FAILED)) throw first;
    return attempt(!prefersTls).catch((second: unknown) => {
      throw hasCode(second, REJECTED_BY_HBA, TLS_FAILED) ? first : second;
    });
  });
}

/** How far a login got. */
interface Progress {
  usesTls: boolean;
  sentPassword: boolean;
}

function loginOf(server: Conninfo, env: NodeJS.ProcessEnv): PasswordKey {
  const [host, port] = [server.host ?? server.hostaddr ?? "localhost", String(Number(server.port ?? 5432))];
  const user = server.user || env.USER || userInfo().username;
  return { host, port, user, dbname: server.dbname || user };
}

/** The password that `connectAsUser` uses, or the reason why there is none. */
export async function passwordFor(server: Conninfo, env: NodeJS.ProcessEnv): ReturnType<typeof lookUpPassword> {
  const password = server.password ?? env.PGPASSWORD;
  if (password) return { password };
  return lookUpPassword(server.passfile || env.PGPASSFILE || join(homeOf(env), ".pgpass"), loginOf(server, env));
}

async function clientConfig(server: Conninfo, { env, authMethods, ...rest }: UserConnectionOptions) {
  const { host, port, user, dbname } = loginOf(server, env);
  const found = await passwordFor(server, env);
  const missing = (problem: string) => () => {
    throw new Failure(PASSWORD_MISSING, `the server requires a password, but none was supplied (${problem})`);
  };
  // The type declarations of `pg` lack some of these. It reads the environment for those that are absent.
  const config: ScramClientConfig & Record<string, unknown> = {
    ...rest,
    host,
    port: Number(port),
    user,
    database: dbname,
    password: "password" in found ? found.password : missing(found.problem),
    options: server.options,
    application_name: server.application_name || server.fallback_application_name,
    replication: server.replication === "database" ? "database" : undefined,
    ssl: false,
    sslnegotiation: "postgres",
    authMethods: authMethodsOf(server).filter((method) => authMethods?.includes(method) !== false),
    requireChannelBinding: server.channel_binding === "require",
  };
  return config;
}

async function logIn(
  server: Conninfo,
  config: ScramClientConfig,
  tls: ConnectionOptions | null,
  progress: Progress,
): Promise<Client> {
  const socket = new ResolvingSocket().on("error", () => undefined);
  let stream: Socket = socket;
  const expired = new Error(TIMEOUT_EXPIRED);
  const timeoutMs = Math.min(Number(server.connect_timeout || CONNECT_TIMEOUT_S) * 1000, TIMER_MS_MAX);
  const timer = timeoutMs > 0 ? setTimeout(() => stream.destroy(expired), timeoutMs) : undefined;
  try {
    await dial(socket, server);
    progress.usesTls = tls !== null && (server.sslnegotiation === "direct" || (await requestTls(socket, server)));
    if (progress.usesTls)
      try {
        stream = connectTls({ ...tls, socket }).on("error", () => undefined);
        await once(stream, "secureConnect");
      } catch (cause) {
        if (cause === expired) throw cause;
        throw new Failure(TLS_FAILED, `could not establish TLS: ${errorMessage(cause)}`, { cause });
      }
    else if (config.requireChannelBinding === true)
      throw new Failure(TLS_REQUIRED, "channel_binding is require, but the connection does not use TLS");
    // Only on request, because `pg` cannot bind to every kind of certificate.
    const binding = { enableChannelBinding: progress.usesTls && server.channel_binding === "prefer" };
    const client = new ScramClient({ ...config, ...binding, stream: () => asUnconnected(stream) });
    client.on("error", () => undefined);
    for (const request of PASSWORD_REQUESTS)
      client.connection.once(request, () => Object.assign(progress, { sentPassword: true }));
    await client.connect();
    return client;
  } catch (error) {
    stream.destroy();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** Node.js cannot set `tcp_user_timeout`. Callers detect a failed host with `requireLiveServer`. */
async function dial(socket: ResolvingSocket, server: Conninfo): Promise<void> {
  const { host = "localhost", hostaddr = host, port = "5432" } = server;
  if (hostaddr.startsWith("/")) socket.connect(`${hostaddr}/.s.PGSQL.${Number(port)}`);
  else socket.connect(port, hostaddr);
  await once(socket, "connect");
  // As in libpq, zero selects the default.
  const positive = (text: string | undefined, scale = 1) => (Number(text) > 0 ? Number(text) * scale : undefined);
  socket.setNoDelay(true);
  socket.setKeepAlive(
    Number(server.keepalives || 1) !== 0,
    positive(server.keepalives_idle, 1000) ?? KEEPALIVE_IDLE_S * 1000,
    positive(server.keepalives_interval, 1000),
    positive(server.keepalives_count),
  );
}

/** Returns whether the server accepts. https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-SSL */
async function requestTls(socket: Socket, server: Conninfo): Promise<boolean> {
  const closed = () => socket.destroy(new Error(CONNECTION_CLOSED));
  socket.once("end", closed).write(SSL_REQUEST);
  // Further bytes would be unencrypted, and anyone could have inserted them.
  const response = String((await once(socket, "data"))[0]);
  socket.off("end", closed);
  if (response !== "S" && response !== "N")
    throw new Failure(TLS_FAILED, "could not establish TLS: the server sent an invalid response to the request");
  if (response === "N" && requiresTls(server))
    throw new Failure(TLS_REQUIRED, `the server does not support TLS, which sslmode=${server.sslmode} requires`);
  return response === "S";
}

/** `pg` connects the stream that it is given, and then waits for the event. */
function asUnconnected(stream: Socket): Socket {
  return Object.assign(stream, { connect: () => process.nextTick(() => stream.emit("connect")) });
}
