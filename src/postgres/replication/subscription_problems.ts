/**
 * Reports subscriptions that can lose rows in a failover. A publisher never resends rows that the apply worker has
 * confirmed, even if the next leader lacks them: design/replication.md#subscriptions
 */

import type { Problem } from "../../core/messages/postgres_facts.js";
import { identifier, psqlCommand, sql } from "../../core/sql_hint.js";
import { GUARD_IS_CURRENT } from "../sql/replication.js";

/** An enabled subscription. */
export type Subscription = {
  name: string;
  database: string;
  /** Not normalized: PostgreSQL stores spellings such as `true` and `ON` verbatim. */
  synchronous_commit: string;
  /** The commit guard treats `off` as `on`, and ends a worker whose postmaster has died. */
  is_guarded: boolean;
};

/** Covers all databases, because the catalog is shared. */
export const SUBSCRIPTIONS = `
  select s.subname::text as name, d.datname::text as database, s.subsynccommit as synchronous_commit,
         ${GUARD_IS_CURRENT} as is_guarded
    from pg_subscription s join pg_database d on d.oid = s.subdbid
   where s.subenabled order by 2, 1`;

/** With these values, an apply worker waits for the quorum before it confirms. The first four are spellings of `on`. */
const SYNCHRONOUS_VALUES: readonly string[] = ["on", "true", "yes", "1", "remote_apply"];
const OFF_VALUES: readonly string[] = ["off", "false", "no", "0"];

/** Subscriptions of `quorate migrate`, which prevents leader changes while they exist. */
const MIGRATION_SUBSCRIPTION = /^quorate_move_\d+$/;

export function isOfMigration({ name }: Subscription): boolean {
  return MIGRATION_SUBSCRIPTION.test(name);
}

export function subscriptionProblems(subscriptions: readonly Subscription[]): readonly Problem[] {
  const userSubscriptions = subscriptions.filter((subscription) => !isOfMigration(subscription));
  const unguarded = userSubscriptions.filter(
    (subscription) => waitsForQuorum(subscription) && !subscription.is_guarded,
  );
  const asynchronous = userSubscriptions.filter((subscription) => !waitsForQuorum(subscription));
  const problems: Problem[] = [];
  if (userSubscriptions.length < subscriptions.length)
    problems.push({
      code: "move_under_way",
      text: "this cluster is replicating from another cluster as part of an online migration",
      next: "run quorate migrate status to see the progress",
    });
  if (asynchronous[0] !== undefined)
    problems.push({
      code: "subscription_loses_rows",
      text:
        `a failover may lose the latest rows of ${formatSubscriptions(asynchronous)}: they are confirmed to the publisher before a ` +
        "standby has received them",
      next: waitForQuorumHint(asynchronous[0]),
    });
  if (unguarded.length > 0)
    problems.push({
      code: "subscription_may_lose_rows",
      text: `if only the postmaster is killed, the failover may lose the latest rows of ${formatSubscriptions(unguarded)}`,
      next: "load this version's commit guard on every node: docs/connecting/cdc.md#subscribing-to-another-server",
    });
  return problems;
}

function waitForQuorumHint({ name, database }: Subscription): string {
  return `run: ${psqlCommand({ database }, sql`ALTER SUBSCRIPTION ${identifier(name)} SET (synchronous_commit = on)`)}`;
}

function waitsForQuorum({ synchronous_commit, is_guarded }: Subscription): boolean {
  const value = synchronous_commit.toLowerCase();
  return SYNCHRONOUS_VALUES.includes(value) || (is_guarded && OFF_VALUES.includes(value));
}

function formatSubscriptions(subscriptions: readonly Subscription[]): string {
  const names = subscriptions.map(({ name, database }) => `${name} (${database})`);
  return `subscription${names.length > 1 ? "s" : ""} ${names.join(", ")}`;
}
