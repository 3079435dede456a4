/** Determines this node's zone for `automatic.zone`, without delaying the start of the sidecar. */

import { setTimeout as delay } from "node:timers/promises";
import { errorMessage } from "../../../platform/errors.js";
import type { Log } from "../../../platform/telemetry/log.js";

const RETRY_MIN_MS = 1_000;
const RETRY_MAX_MS = 60_000;
/** Within the limits of a label value in a ruleset. */
const VALID_ZONE = /^[^\p{Cc}\s]{1,63}$/u;

export class OwnZone {
  /** Null while unknown. */
  value: string | null = null;

  constructor(private readonly logger: Log["logger"]) {}

  /**
   * Never rejects.
   * @param configured the value of QUORATE_ZONE.
   * @param read asks Kubernetes; null elsewhere. Repeated until it returns a zone, since a Node may be labeled later.
   */
  async find(configured: string | undefined, read: (() => Promise<string | null>) | null, signal: AbortSignal) {
    if (configured) return this.accept(configured, "QUORATE_ZONE");
    if (read === null) return this.logUnknown("QUORATE_ZONE is not set");
    let logged = "";
    for (let waitMs = RETRY_MIN_MS; !signal.aborted; waitMs = Math.min(2 * waitMs, RETRY_MAX_MS)) {
      let reason = "its Kubernetes node has no label topology.kubernetes.io/zone";
      try {
        const zone = await read();
        if (zone !== null) return this.accept(zone, "Kubernetes");
      } catch (error) {
        reason = errorMessage(error);
      }
      if (reason !== logged && !signal.aborted) this.logUnknown(reason);
      logged = reason;
      await delay(waitMs, undefined, { ref: false });
    }
  }

  private accept(zone: string, source: string): void {
    if (!VALID_ZONE.test(zone))
      return this.logUnknown(`${JSON.stringify(zone)} from ${source} is not 1 to 63 characters without spaces`);
    this.value = zone;
    this.logger.info({ mark: "zone_detected", zone }, `this node is in zone ${zone}, according to ${source}`);
  }

  private logUnknown(reason: string): void {
    this.logger.info({ mark: "zone_unknown" }, `could not determine the zone of this node: ${reason}`);
  }
}
