/** The HAProxy configuration that Quorate recommends. `npm run generate:reference` copies it to the manual and deploy/. */
import { type HaproxyTimers, haproxyTimers } from "./haproxy_timers.js";

/** A string is a placeholder in a template. */
export type Port = number | string;

export interface ProxiedNode {
  readonly id: string;
  readonly host: string;
  readonly pgPort: Port;
  readonly httpPort: Port;
}

export interface HaproxyOptions {
  readonly detectMs?: number;
  readonly spansRegions?: boolean;
  /** The health check, if it is not `/primary` or `/replica`. */
  readonly path?: string | undefined;
  /** Checks over HTTPS, and trusts the CA in this file. */
  readonly caFile?: string | undefined;
  /** Replaces the timers that follow from the other options. */
  readonly timers?: HaproxyTimers;
}

/**
 * A `listen` section that needs no `defaults`.
 *
 * 24 days is HAProxy's longest timeout. Keepalives find dead peers instead, also in the process that remains after a
 * reload and runs no checks.
 *
 * `tcp-ut` would disconnect slow readers. `init-state down` would keep new sessions off standbys after a reload, but
 * fails connections until the first check, and is unreliable before HAProxy 3.4.
 */
export function haproxySection(
  kind: "write" | "read",
  bind: string,
  nodes: readonly ProxiedNode[],
  options: HaproxyOptions = {},
): string {
  const { detectMs, caFile, spansRegions = false, path = kind === "write" ? "/primary" : "/replica" } = options;
  const { timeouts, checks, serverKeepalives } =
    options.timers ?? haproxyTimers({ kind, detectMs, connectsSlowly: spansRegions || caFile !== undefined });
  const directives = [
    `bind ${bind}`,
    "mode tcp",
    ...timeouts,
    "timeout client 24d",
    "timeout server 24d",
    "option redispatch 1",
    "option tcpka",
    "clitcpka-idle 4s",
    "clitcpka-intvl 1s",
    "clitcpka-cnt 4",
    "srvtcpka-idle 4s",
    "srvtcpka-intvl 1s",
    `srvtcpka-cnt ${serverKeepalives}`,
    `option httpchk OPTIONS ${quoted(path)}`,
    ...(kind === "write" ? ["http-check send-state"] : []),
    "http-check expect status 200",
    `default-server ${checks} on-marked-down shutdown-sessions`,
    ...(caFile === undefined ? [] : [`default-server check-ssl verify required ca-file ${quoted(caFile)}`]),
    ...nodes.map(({ id, host, pgPort, httpPort }) => `server ${id} ${host}:${pgPort} check port ${httpPort}`),
  ];
  return `listen postgres_${kind}\n${directives.map((directive) => `    ${directive}\n`).join("")}`;
}

/** HAProxy quotes as a shell does. */
const quoted = (text: string) => (/^[\w./?&=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
