/** Connections to the servers of a cluster on other hosts. */

import { Failure } from "../../../../core/failure.js";
import { connectionErrorMessage, errorMessage } from "../../../../platform/errors.js";
import { hostResolver } from "../../../../platform/host_resolver.js";
import type { BackupSource } from "../../../../postgres/clone/base_backup_protocol.js";
import { connectRemote } from "../../../../postgres/session/connect_remote.js";
import { requireLiveServer, requireResponse } from "../../../../postgres/session/deadline.js";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import { oneRow } from "../../../../postgres/session/runner.js";
import { ScramClient } from "../../../../postgres/session/scram_client.js";
import { DISABLE_TRANSACTION_TIMEOUT, roleOptions } from "../../../../postgres/session/startup_options.js";
import type { Source } from "../../schema.js";

export const CONNECT_MS = 5_000;
export const APPLICATION_NAME = "quorate_adopt";

type Server = Source["servers"][number];
export type SourceSession = Awaited<ReturnType<typeof openSession>>;
export type Primary = Awaited<ReturnType<typeof findPrimary>>;

export const nameOf = ({ host, port }: Server) => `${host}:${port}`;

/** The keepalives end the session, and with it a temporary slot, if this host fails. */
const ANY_VERSION = roleOptions({ role: "none", tcp_keepalives_idle: "60", tcp_keepalives_interval: "10" });

export async function openSession(login: BackupSource, database = "postgres", options = ANY_VERSION) {
  const config = { user: login.user, password: () => login.password ?? "", application_name: APPLICATION_NAME };
  await hostResolver.prepare(login.host);
  const { client } = await connectRemote(
    login,
    (target) => new ScramClient({ ...target, ...config, database, options, connectionTimeoutMillis: CONNECT_MS }),
  );
  await requireResponse(client, client.query(DISABLE_TRANSACTION_TIMEOUT)).catch((error: unknown) => {
    destroyClient(client);
    throw error;
  });
  requireLiveServer(client);
  return {
    login,
    query: async <Row extends Record<string, unknown>>(text: string, values: readonly unknown[] = []) =>
      [await client.query<Row>(text, [...values])].flat().at(-1)?.rows ?? [],
    close: () => requireResponse(client, client.end()).catch(() => destroyClient(client)),
  };
}

/** Negotiates TLS as `sslmode` specifies. */
export async function connectTo({ user, password, sslmode, ca }: Source, server: Server): Promise<SourceSession> {
  const plain = { ...server, user, password };
  if (sslmode === "disable") return openSession(plain);
  return openSession({ ...plain, tls: { ca, caFile: "", channelBinding: false, isAssumed: false } }).catch((error) =>
    sslmode === "prefer" && /does not support SSL/.test(errorMessage(error))
      ? openSession(plain)
      : Promise.reject(error),
  );
}

const IDENTITY = `
  select pg_is_in_recovery() as standby, current_setting('is_superuser')::bool as superuser,
         current_setting('server_version_num')::int / 10000 as major, system_identifier::text as system
    from pg_control_system()`;

export async function identify(source: Source, server: Server) {
  const session = await connectTo(source, server);
  type Row = { standby: boolean; superuser: boolean; major: number; system: string };
  return { login: session.login, ...(await oneRow<Row>(session, IDENTITY).finally(session.close)) };
}

/** @param system the system identifier of this node's copy, if it has one. */
export async function findPrimary(source: Source, system: string | undefined) {
  const failures: string[] = [];
  for (const server of source.servers) {
    const found = await identify(source, server).catch(connectionErrorMessage);
    if (typeof found === "string") failures.push(`${nameOf(server)}: ${found}`);
    else if (found.standby) failures.push(`${nameOf(server)} is a standby`);
    else if (!found.superuser) throw new Failure("not_superuser", `role ${source.user} is not a superuser`);
    else if (system === undefined || found.system === system) return found;
    else throw new Failure("other_source", `this node's copy is not from the cluster at ${nameOf(server)}`);
  }
  throw new Failure("source_unreachable", `could not connect to the source's primary: ${failures.join(", ")}`);
}
