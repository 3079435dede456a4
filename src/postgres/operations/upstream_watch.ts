import { lookup } from "node:dns/promises";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { explain } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { byName, isName, MEND_NAMES, type Place } from "../session/place.js";

/** A follower without a stream for so long is told another way. The core lets it clone after 15 s, or later. */
const OTHER_WAY_MS = 4_000;

interface WatchOptions {
  readonly nowMs: () => number;
  readonly troubles: LocalPostgresOptions["troubles"];
  /** What Postgres was told to follow: another object each time. Null: nothing. */
  readonly followed: () => { readonly leader: NodeId } | null;
  /** Where a node is, as far as is known now. */
  readonly placeOf: (node: NodeId) => Place | null;
  /** Tells Postgres this way to the leader that it follows. */
  readonly take: (leader: NodeId, place: Place) => void;
  /** Rejects if the name is not resolved. */
  readonly resolve?: (host: string) => Promise<unknown>;
}

/**
 * Looks whether a follower gets anything from its leader. If not, the address that it was given may be out of date, or
 * wrong for Postgres: then it asks for the name again.
 */
export class UpstreamWatch {
  private silent: { readonly followed: object; readonly sinceMs: number } | null = null;
  private asking = false;

  constructor(private readonly options: WatchOptions) {}

  /** Called with each look at a standby. */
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
    // Postgres connects anew only if its settings change by this.
    take(followed.leader, byName(place));
    if (place.known?.current !== true && isName(place.host)) void this.askFor(followed.leader, place.host);
  }

  /** One look-up at a time: each may take long, and writes of files share its threads. */
  private async askFor(leader: NodeId, host: string): Promise<void> {
    if (this.asking) return;
    this.asking = true;
    const { resolve = lookup, troubles } = this.options;
    const why = await resolve(host).then(() => null, explain);
    this.asking = false;
    if (this.silent === null) return;
    const text = `this follower cannot connect to ${leader}: the name ${host} is not resolved here (${why})`;
    troubles("names", why === null ? [] : [{ code: "name_unresolved", text, next: MEND_NAMES }]);
  }
}
