/** A complete pgbouncer.ini, with the paths of Debian's package. */
import { iniLines, pgbouncerSettings, serverTlsSettings } from "./pgbouncer_settings.js";

/** In the agent's state directory: its current certificate and key. */
export const POOLER_CERTIFICATE_FILE = "server.pem";
const POOLER_CERTIFICATE = `/var/lib/quorate-pooler/${POOLER_CERTIFICATE_FILE}`;

export interface PgBouncerFile {
  readonly listen: { readonly host: string; readonly port: number };
  readonly detectMs: number;
  /** How PgBouncer verifies PostgreSQL. */
  readonly server: { readonly mode: string; readonly caFile: string } | null;
  /** Whether PgBouncer requires TLS from its clients. */
  readonly servesTls: boolean;
}

export function pgbouncerFile({ listen, detectMs, server, servesTls }: PgBouncerFile): string {
  const settings = {
    listen_addr: listen.host,
    listen_port: listen.port,
    unix_socket_dir: "/var/run/postgresql",
    logfile: "/var/log/postgresql/pgbouncer.log",
    pidfile: "/var/run/postgresql/pgbouncer.pid",
    auth_type: "scram-sha-256",
    auth_file: "/etc/pgbouncer/userlist.txt",
    ...pgbouncerSettings(detectMs),
    ...(server !== null && serverTlsSettings(server.caFile, server.mode)),
    ...(servesTls && {
      client_tls_sslmode: "require",
      client_tls_cert_file: POOLER_CERTIFICATE,
      client_tls_key_file: POOLER_CERTIFICATE,
    }),
  };
  return ["[databases]", "%include /etc/pgbouncer/quorate.ini", "", "[pgbouncer]", ...iniLines(settings), ""].join(
    "\n",
  );
}
