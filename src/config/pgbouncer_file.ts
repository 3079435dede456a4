/** A complete pgbouncer.ini, with the paths of Debian's package. */
import type { TlsPaths } from "../platform/tls/material.js";
import { iniLines, pgbouncerSettings, serverTlsSettings } from "./pgbouncer_settings.js";

export interface PgBouncerFile {
  readonly listen: { readonly host: string; readonly port: number };
  readonly detectMs: number;
  /** How PgBouncer verifies PostgreSQL. */
  readonly server: { readonly mode: string; readonly caFile: string } | null;
  /** What PgBouncer presents to its clients. */
  readonly certificate: Pick<TlsPaths, "cert" | "key"> | null;
}

export function pgbouncerFile({ listen, detectMs, server, certificate }: PgBouncerFile): string {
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
    ...(certificate !== null && {
      client_tls_sslmode: "require",
      client_tls_cert_file: certificate.cert,
      client_tls_key_file: certificate.key,
    }),
  };
  return ["[databases]", "%include /etc/pgbouncer/quorate.ini", "", "[pgbouncer]", ...iniLines(settings), ""].join(
    "\n",
  );
}
