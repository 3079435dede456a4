/** The timers of the HAProxy configuration that Quorate recommends: docs/connecting/haproxy.md#timeouts */
import { DETECT_DEFAULT_MS } from "./derive.js";

export interface HaproxyTiming {
  readonly kind: "write" | "read";
  readonly detectMs?: number | undefined;
  /** A connection crosses regions, or includes a TLS handshake with the sidecar. */
  readonly connectsSlowly: boolean;
}

/** A string is a placeholder in a template. */
export interface HaproxyTimers {
  /** Directives of the section. */
  readonly timeouts: readonly string[];
  /** The parameters of `default-server`. */
  readonly checks: string;
  /** Each probe takes a second. */
  readonly serverKeepalives: number | string;
}

const SLOW_CONNECT_MS = 500;
const INTERVAL_MAX_MS = 500;
/** An interruption of this length never ends a session. */
const TOLERATED_MS = 1800;
/** For this long, HAProxy retries a connection that the former primary refuses, until it finds the new one. */
const HELD_MS = 3000;

/**
 * `timeout connect` is also the pause before a retry, and limits the connection of a check. A silent host thus fails one
 * check per `timeout connect` + `inter`, a closed port one per `inter`, and a stalled sidecar one per `timeout check` +
 * `inter`. Standbys are down for the writers, so `downinter` determines how soon a new primary is found.
 *
 * The Ansible role repeats this in haproxy_timers.j2, because its proxy hosts have no Quorate. The host tests compare them.
 */
export function haproxyTimers({ kind, detectMs = DETECT_DEFAULT_MS, connectsSlowly }: HaproxyTiming): HaproxyTimers {
  const scaledMs = Math.round(Math.max(detectMs, DETECT_DEFAULT_MS) / 10);
  const connectMs = connectsSlowly || kind === "read" ? SLOW_CONNECT_MS : Math.min(scaledMs, SLOW_CONNECT_MS);
  const interMs = Math.min(2 * connectMs, INTERVAL_MAX_MS);
  const fall = Math.ceil(Math.max(TOLERATED_MS, detectMs - 1000) / (connectMs + interMs)) + 1;
  const downinter = connectMs < SLOW_CONNECT_MS ? " downinter 100ms" : "";
  return {
    timeouts: [`timeout connect ${connectMs}ms`, "timeout check 1s", `retries ${Math.ceil(HELD_MS / connectMs)}`],
    checks: `inter ${interMs}ms${downinter} fall ${fall} rise 1`,
    serverKeepalives: Math.max(4, Math.ceil(detectMs / 1000)),
  };
}
