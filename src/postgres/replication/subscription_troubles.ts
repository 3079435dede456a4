/**
 * Reports subscriptions that can lose rows in a failover. A publisher never resends rows that the apply worker has
 * confirmed, even if the next leader lacks them: docs/development/postgres.md#subscriptions
 */
import type { Trouble } from "../../core/messages/postgres_facts.js";

/** An enabled subscription. */
export type Subscription = {
  name: string;
  database: string;
  /** Not normalized: PostgreSQL stores spellings such as `true` and `ON` verbatim. */
  synchronous_commit: string;
};

/** Covers all databases, because the catalog is shared. */
export const SUBSCRIPTIONS = `
  select s.subname::text as name, d.datname::text as database, s.subsynccommit as synchronous_commit
    from pg_subscription s join pg_database d on d.oid = s.subdbid
   where s.subenabled order by 2, 1`;

/** With these values, an apply worker waits for the quorum before it confirms. The first four are spellings of `on`. */
const WAITS: readonly string[] = ["on", "true", "yes", "1", "remote_apply"];

/** Subscriptions of `quorate move`, which prevents leader changes while they exist. */
const OF_A_MOVE = /^quorate_move_\d+$/;

export function troublesOfSubscriptions(subscriptions: readonly Subscription[]): readonly Trouble[] {
  const users = subscriptions.filter(({ name }) => !OF_A_MOVE.test(name));
  const waiting = users.filter(waits);
  const hasty = users.filter((subscription) => !waits(subscription));
  const troubles: Trouble[] = [];
  if (users.length < subscriptions.length)
    troubles.push({
      code: "move_under_way",
      text: "this cluster is replicating from another cluster as part of an online migration",
      next: "run quorate move status to see the progress",
    });
  if (hasty.length > 0)
    troubles.push({
      code: "subscription_loses_rows",
      text:
        `a failover may lose the latest rows of ${named(hasty)}: they are confirmed to the publisher before a ` +
        "standby has received them",
      next: "run ALTER SUBSCRIPTION name SET (synchronous_commit = on) in the subscription's database",
    });
  if (waiting.length > 0)
    troubles.push({
      code: "subscription_may_lose_rows",
      text: `if only the postmaster is killed, the failover may lose the latest rows of ${named(waiting)}`,
      next:
        "after such a failover, compare the tables with the publisher or resynchronize them: " +
        "docs/connecting/cdc.md#subscribing-to-another-server",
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
