/**
 * Converts what earlier releases stored in a node's state directory. The result is written with the next change of the
 * state. Data in backups, snapshots and WAL can arrive at any time, so its readers accept the earlier forms themselves.
 */
import { TERM_REAL_MAX } from "../../core/limits.js";
import { NEVER_PAUSED } from "../../core/messages/nodes.js";
import type { Durable } from "../../core/state/durable.js";
import { TERM_NONE } from "../../core/wal/position.js";

/** Matches the start of the files that the first releases wrote as root: state file, lock file and credentials. */
export const ROOT_OWNED_FILE_PATTERN =
  /^(QUORATE-STATE \d|\{"pid":\d+,"startTicks":|\{"(superuser|replication)Password":)/;

/** Adds the keys that a state file of this format lacks. */
export function upgradeFormat(value: unknown, format: number): unknown {
  if (typeof value !== "object" || value === null) return value;
  const since2 = format < 2 ? { ...value, ...DEFAULTS_FOR_FORMAT_2 } : value;
  return format < 3 ? { ...since2, ...DEFAULTS_FOR_FORMAT_3 } : since2;
}

/** Format 1 did not store earlier promises. */
const DEFAULTS_FOR_FORMAT_2 = Object.freeze({ promises: [], nonVoter: false });

/** Formats 1 and 2 did not store whether elections are paused. */
const DEFAULTS_FOR_FORMAT_3 = Object.freeze({ pause: NEVER_PAUSED });

/**
 * Drops a promise that no leader can ever have needed (`TERM_REAL_MAX`). The first releases promised any term to any
 * sender, so one message could exhaust all terms. The previous promise applies again. If the file does not contain it,
 * the node does not vote until it has caught up.
 */
export function dropImpossiblePromise(durable: Durable): Durable {
  if (durable.promise.term <= TERM_REAL_MAX && durable.promotionStarted <= TERM_REAL_MAX) return durable;
  const promises = durable.promises.filter(({ term }) => term <= TERM_REAL_MAX);
  const last = promises.at(-1)?.term;
  const term = last ?? TERM_NONE;
  return {
    ...durable,
    promises,
    promise: { term, attempt: null },
    promotionStarted: durable.promotionStarted <= TERM_REAL_MAX ? durable.promotionStarted : term,
    nonVoter: durable.nonVoter || last === undefined,
    rewindsFrom: undefined,
  };
}
