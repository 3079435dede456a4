import type { Feed, FeedOptions } from "./api.js";
import { RunningFeed } from "./service/running_feed.js";

export type * from "./api.js";

/**
 * Streams the changes of a publication from the current leader (change data capture). Yields complete transactions in
 * commit order, and only after a quorum has flushed them, so no failover can lose a transaction that was delivered.
 * Reconnects automatically after a failover or switchover, and throws a `FeedFailure` if it cannot continue.
 */
export function feed(options: FeedOptions): Feed {
  return new RunningFeed(options);
}
