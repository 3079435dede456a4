/** Finds and configures a PgBouncer in front of a local cluster. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { PGBOUNCER_LINES } from "../config/pgbouncer_settings.js";
import { HOST } from "./plan.js";

export interface BouncerLocation {
  /** Directory for PgBouncer's files and socket. */
  readonly directory: string;
  readonly port: number;
}

/** The included file that lists the database hosts. */
export const hostsFile = ({ directory: dir }: Pick<BouncerLocation, "directory">): string => join(dir, "quorate.ini");

/** Finds a binary in PATH or the sbin directories, which are often only in root's PATH. Null if it is not installed. */
export function findBinary(name: string): string | null {
  const dirs = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin", "/usr/local/sbin"];
  return dirs.map((dir) => join(dir, name)).find((path) => existsSync(path)) ?? null;
}

/** A configuration that passes `quorate pooler --check`. Only roles in the `users` file can connect. */
export function bouncerConfig(
  { directory: dir, port }: BouncerLocation,
  authentication: "trust" | "scram-sha-256",
): string {
  return `[databases]
%include ${hostsFile({ directory: dir })}
[pgbouncer]
listen_addr = ${HOST}
listen_port = ${port}
unix_socket_dir = ${dir}
logfile = ${join(dir, "log")}
auth_type = ${authentication}
auth_file = ${join(dir, "users")}
max_client_conn = 500
${PGBOUNCER_LINES.join("\n")}
server_tls_sslmode = disable
`;
}
