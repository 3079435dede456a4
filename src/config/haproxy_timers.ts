/** The timers of the HAProxy configuration that Quorate recommends. */
import { DETECT_DEFAULT_MS } from "./derive.js";

/**
 * A check has `inter` to connect and `timeout check` to respond. By default, a silent host is therefore down within
 * 3 s, while a sidecar may refuse connections for 1 s or stall for 4 s. Each failed check of a silent host takes a
 * second, as does each keepalive probe, so both counts grow with `timings.detect`.
 */
export function haproxyTimers(detectMs = DETECT_DEFAULT_MS) {
  const detectS = Math.ceil(detectMs / 1000);
  return {
    /** Directives of the section. */
    timeouts: ["timeout connect 1s", "timeout check 1s"],
    /** The parameters of `default-server`. */
    checks: `inter 500ms fall ${Math.max(3, detectS)} rise 1`,
    serverKeepalives: Math.max(4, detectS),
  };
}
