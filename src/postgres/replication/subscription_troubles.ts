/**
 * Rows that a publisher has sent, and that the next leader may lack. The publisher keeps only what the apply worker has
 * not confirmed, so they never come again: docs/development/postgres.md#subscriptions
 */
import type { Trouble } from "../../core/messages/postgres_facts.js";

/** A subscription of a user whose apply worker runs. */
export type Subscription = {
  name: string;
  database: string;
  /** As its owner wrote it: Postgres keeps `true` and `ON` as they are. */
  synchronous_commit: string;
};

/** Of all databases: the catalog is shared. */
export const SUBSCRIPTIONS = `
  select s.subname::text as name, d.datname::text as database, s.subsynccommit as synchronous_commit
    from pg_subscription s join pg_database d on d.oid = s.subdbid
   where s.subenabled order by 2, 1`;

/** With these values an apply worker waits until the policy holds, and then confirms. Postgres takes four words for `on`. */
const WAITS: readonly string[] = ["on", "true", "yes", "1", "remote_apply"];

/** Those of `quorate move`, which lets no other node lead meanwhile. */
const OF_A_MOVE = /^quorate_move_\d+$/;

export function troublesOfSubscriptions(subscriptions: readonly Subscription[]): readonly Trouble[] {
  const users = subscriptions.filter(({ name }) => !OF_A_MOVE.test(name));
  const waiting = users.filter(waits);
  const hasty = users.filter((subscription) => !waits(subscription));
  const troubles: Trouble[] = [];
  if (users.length < subscriptions.length)
    troubles.push({
      code: "move_under_way",
      text: "this cluster follows another one, from which databases move",
      next: "quorate move status shows how far they are",
    });
  if (hasty.length > 0)
    troubles.push({
      code: "subscription_loses_rows",
      text: `a failover may lose the last rows of ${named(hasty)}: the publisher is told that they are safe before another node has them`,
      next: "alter subscription NAME set (synchronous_commit = on), in its database",
    });
  if (waiting.length > 0)
    troubles.push({
      code: "subscription_may_lose_rows",
      text: `if the postmaster alone is killed, the failover may lose the last rows of ${named(waiting)}`,
      next: "after such a failover compare the tables with the publisher's, or copy them anew: docs/connecting/cdc.md#subscribing-to-another-server",
    });
  return troubles;
}

function waits({ synchronous_commit }: Subscription): boolean {
  return WAITS.includes(synchronous_commit.toLowerCase());
}

function named(subscriptions: readonly Subscription[]): string {
  const names = subscriptions.map(({ name, database }) => `${name} (${database})`);
  return `subscription${names.length > 1 ? "s" : ""} ${names.join(", ")}`;
}
