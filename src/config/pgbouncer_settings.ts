/** The PgBouncer settings that Quorate recommends. `npm run generate:reference` copies them to the manual and deploy/. */
import { DETECT_DEFAULT_MS } from "./derive.js";

/** The default of `client_login_timeout`, and of `quorate pooler --hold`. */
const HOLD_S = 60;

/**
 * `tcp_user_timeout` is omitted on purpose. Linux also applies it to a live peer whose receive window is full, so it
 * would disconnect a client that reads slowly, or whose COPY waits for a lock.
 */
export function pgbouncerSettings(detectMs = DETECT_DEFAULT_MS) {
  const detectS = Math.ceil(detectMs / 1000);
  const waitS = Math.max(HOLD_S, 2 * detectS);
  return {
    pool_mode: "transaction",
    server_check_delay: 0,
    server_login_retry: 0.1,
    server_connect_timeout: 3,
    query_wait_timeout: waitS,
    ...(waitS > HOLD_S && { client_login_timeout: waitS }),
    tcp_keepalive: 1,
    tcp_keepidle: 2,
    tcp_keepintvl: 1,
    tcp_keepcnt: Math.max(3, detectS),
    // The JDBC driver sends this parameter.
    ignore_startup_parameters: "extra_float_digits",
  } as const;
}

export const PGBOUNCER_SETTINGS = pgbouncerSettings();

/** With `verify-ca`, a witness or another pooler could pose as the primary, since the same CA has certified them. */
export const serverTlsSettings = (caFile: string, mode = "verify-full") => ({
  server_tls_sslmode: mode,
  server_tls_ca_file: caFile,
});

export const iniLines = (settings: object): readonly string[] =>
  Object.entries(settings).map(([name, value]) => `${name} = ${value}`);

/** The lines for the section `[pgbouncer]`. */
export const PGBOUNCER_LINES = iniLines(PGBOUNCER_SETTINGS);
