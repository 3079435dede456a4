/**
 * Reads the header of `http-check send-state`, such as `UP; address=10.0.0.1; port=5432; name=pg/n1; node=lb1;
 * weight=1/2; scur=5/9; qcur=0`. The weights are this server's, and the sum of all usable servers.
 * https://docs.haproxy.org/2.6/configuration.html#4.2-http-check%20send-state
 */

/**
 * - `alone`: HAProxy sends clients only to this server.
 * - `replaced`: it sends them to another server.
 * - `unknown`: anything else. After a start, HAProxy counts servers as up that it has not checked yet. This server is
 *   then still in transition, as in `UP 1/3`.
 */
export function readHaproxyState(header = ""): "alone" | "replaced" | "unknown" {
  const [match, transition, own, total] = /^UP( \d+\/\d+)?;.* weight=(\d+)\/(\d+)/.exec(header) ?? [];
  if (match === undefined) return "unknown";
  if (Number(total) <= Number(own)) return "alone";
  return transition === undefined ? "replaced" : "unknown";
}
