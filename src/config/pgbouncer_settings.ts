/**
 * The PgBouncer settings that Quorate recommends. `npm run generate:reference` copies them to the manual and deploy/.
 *
 * `tcp_user_timeout` is omitted on purpose. Linux also applies it to a live peer whose receive window is full, so it
 * would disconnect a client that reads slowly, or whose COPY waits for a lock.
 */
export const PGBOUNCER_SETTINGS = {
  pool_mode: "transaction",
  server_check_delay: 0,
  server_login_retry: 0.1,
  server_connect_timeout: 3,
  query_wait_timeout: 60,
  tcp_keepalive: 1,
  tcp_keepidle: 2,
  tcp_keepintvl: 1,
  tcp_keepcnt: 3,
  // The JDBC driver sends this parameter.
  ignore_startup_parameters: "extra_float_digits",
} as const;

/** The lines for the section `[pgbouncer]`. */
export const PGBOUNCER_LINES: readonly string[] = Object.entries(PGBOUNCER_SETTINGS).map(
  ([name, value]) => `${name} = ${value}`,
);
