/**
 * A subscription confirms rows before a quorum of its own cluster has them. If another node then becomes leader, these
 * rows are missing for good, without any error. The subscribing cluster must therefore keep one leader. For the
 * publishing cluster, see publisher_failover.ts.
 */

import type { Access } from "../../decide.js";
import type { Endpoint } from "../../schema.js";
import { firstValue, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { readState } from "../state.js";
import { type Leadership, leadershipOf, promotedByQuorate, termsSince, timelineOf } from "./leadership.js";

/** Stored for a cluster that has stopped serving and receives no changes. */
export const NO_LEADER = "none";

/** The stored form: "timeline 00000002" or "term 5 timeline 00000002". Older records of a term have no timeline. */
function format({ term, timeline }: Leadership): string {
  return `${term === null ? "" : `term ${term} `}timeline ${timeline.toString(16).toUpperCase().padStart(8, "0")}`;
}

/**
 * Call it before the first subscription is created. @param resync no row of an earlier subscription remains.
 * @returns the value for `recordLeader`: after an interrupted command, the one which that command found.
 */
export async function beginSubscribing(subscriber: Endpoint, resync = false): Promise<string> {
  const now = format(await leadershipOf(subscriber));
  const sql = "update quorate_move.door set began = coalesce(began, $1) returning began";
  const began = await withSession(subscriber, STATE_DATABASE, (client) => firstValue(client, sql, [now]));
  return resync ? now : (began ?? now);
}

/** @returns a description of the failover; null: the cluster has had one leader. */
export async function leaderChangeSince(subscriber: Endpoint, recorded: string): Promise<string | null> {
  const [, term, timeline] = /^(?:term (\d+) ?)?(?:timeline (\w+))?$/.exec(recorded) ?? [];
  // A server that Quorate does not manage, and that is still on its timeline.
  if (term === undefined && recorded === format({ term: null, timeline: await timelineOf(subscriber) })) return null;
  const now = await leadershipOf(subscriber);
  const before = {
    term: term === undefined ? null : Number(term),
    timeline: timeline === undefined ? now.timeline : Number.parseInt(timeline, 16),
  };
  const failover = `${subscriber.name} had a failover while it was subscribed`;
  const unexplained = before.timeline !== now.timeline && !promotedByQuorate(before, now);
  if (unexplained || (before.term !== null && now.term === null))
    return `${failover} (${recorded}, now ${format(now)})`;
  if (before.term === null) return null;
  const { leaders } = await termsSince(subscriber, before.term);
  return leaders.length > 1 ? `${failover}, with several leaders: ${leaders.join(" ")}` : null;
}

/** For a cluster without a recorded leader: the command that subscribes it was interrupted. */
export function howToFinish({ kind }: Endpoint, { turn }: Pick<Access, "turn">): string {
  const command = turn === 0 ? "start" : kind === "target" ? "back" : "switch";
  return `quorate migrate ${command}, to finish the interrupted command`;
}

/** Records that all databases of the cluster are subscribed. */
export async function recordLeader(endpoint: Endpoint, leader: string): Promise<void> {
  const sql = "update quorate_move.door set leader = $1, began = $1 where state = 'follows'";
  await withSession(endpoint, STATE_DATABASE, (client) => client.query(sql, [leader]));
}

/**
 * Target nodes that this migration has made ineligible as leader. An administrator may have put others into
 * maintenance.
 */
export async function excludedNodes(endpoint: Endpoint): Promise<readonly string[]> {
  if ((await readState(endpoint)) === null) return [];
  const rows = await withSession(endpoint, STATE_DATABASE, (client) =>
    rowsOf(client, "select node from quorate_move.kept order by node"),
  );
  return rows.map(({ node }) => node ?? "");
}

export async function recordExcludedNodes(endpoint: Endpoint, nodes: readonly string[]): Promise<void> {
  const sql = "insert into quorate_move.kept select pg_catalog.unnest($1::text[]) on conflict do nothing";
  await withSession(endpoint, STATE_DATABASE, (client) => client.query(sql, [nodes]));
}

export async function clearExcludedNodes(endpoint: Endpoint): Promise<void> {
  await withSession(endpoint, STATE_DATABASE, (client) => client.query("delete from quorate_move.kept"));
}
