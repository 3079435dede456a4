import { lookup } from "node:dns/promises";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { explain } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { byName, isName, MEND_NAMES, type Place } from "../session/place.js";

/**
 * After this long without streaming, a follower tries a different address. The core allows a clone after 15 s at the
 * earliest.
 */
const OTHER_WAY_MS = 4_000;

interface WatchOptions {
  readonly nowMs: () => number;
  readonly troubles: LocalPostgresOptions["troubles"];
  /** The leader that PostgreSQL is configured to follow, or null. Each reconfiguration yields a new object. */
  readonly followed: () => { readonly leader: NodeId } | null;
  /** A node's currently known address. */
  readonly placeOf: (node: NodeId) => Place | null;
  /** Reconfigures PostgreSQL to reach its leader at this address. */
  readonly take: (leader: NodeId, place: Place) => void;
  /** Rejects if the name cannot be resolved. */
  readonly resolve?: (host: string) => Promise<unknown>;
}

/**
 * Monitors whether a follower is streaming from its leader. If not, its address may be stale or unusable for
 * PostgreSQL, so the follower falls back to the host name.
 */
export class UpstreamWatch {
  private silent: { readonly followed: object; readonly sinceMs: number } | null = null;
  private asking = false;

  constructor(private readonly options: WatchOptions) {}

  /** Called with each observation of a standby. */
  seen(streaming: boolean): void {
    const { nowMs, placeOf, take, troubles } = this.options;
    const followed = streaming ? null : this.options.followed();
    if (followed === null) {
      if (this.silent !== null) troubles("names", []);
      this.silent = null;
      return;
    }
    if (this.silent?.followed !== followed) this.silent = { followed, sinceMs: nowMs() };
    if (nowMs() - this.silent.sinceMs < OTHER_WAY_MS) return;
    this.silent = { followed, sinceMs: nowMs() };
    const place = placeOf(followed.leader);
    if (place === null) return;
    // PostgreSQL reconnects only if this changes its settings.
    take(followed.leader, byName(place));
    if (place.known?.current !== true && isName(place.host)) void this.askFor(followed.leader, place.host);
  }

  /** Runs one lookup at a time, because lookups can be slow and share a thread pool with file writes. */
  private async askFor(leader: NodeId, host: string): Promise<void> {
    if (this.asking) return;
    this.asking = true;
    const { resolve = lookup, troubles } = this.options;
    const why = await resolve(host).then(() => null, explain);
    this.asking = false;
    if (this.silent === null) return;
    const text = `could not connect to leader ${leader}: could not resolve host name ${host} (${why})`;
    troubles("names", why === null ? [] : [{ code: "name_unresolved", text, next: MEND_NAMES }]);
  }
}
