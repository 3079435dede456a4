/**
 * A subscription confirms rows before its own cluster has them in a quorum. If another node leads that cluster then, these rows are
 * missing there for good, and nothing says so. So a side that follows must have one leader all the time.
 */
import type { Endpoint } from "../api.js";
import type { Access } from "../cutover/write_block_rules.js";
import { firstValue, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { readState } from "../state.js";

/** Noted for a side that has left, and gets no changes. */
export const NO_LEADER = "none";

/** As text, to be compared. A single Postgres has one timeline until it is promoted or restored. */
const LEADER = `
  select pg_catalog.substr(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 1, 8)`;
const TERM = "select max(term)::text from quorate.leadership_history";
const SINCE = "select pg_catalog.string_agg(distinct leader, ' ') from quorate.leadership_history where term >= $1";

/**
 * Call it before the first subscription is made. @param anew no row of an earlier subscription stays.
 * @returns the leader for `noteLeader`: after a command that was interrupted, the one that it found.
 */
export async function beginSubscribing(side: Endpoint, anew = false): Promise<string> {
  const now = await leaderNow(side);
  const sql = "update quorate_move.door set began = coalesce(began, $1) returning began";
  const began = await withSession(side, STATE_DATABASE, (client) => firstValue(client, sql, [now]));
  return anew ? now : (began ?? now);
}

async function leaderNow(side: Endpoint): Promise<string> {
  return withSession(side, "postgres", async (client) => {
    const quorate =
      (await firstValue(client, "select pg_catalog.to_regclass('quorate.leadership_history')::text")) !== null;
    const term = quorate ? await firstValue(client, TERM) : null;
    return term === null ? `timeline ${await firstValue(client, LEADER)}` : `term ${term}`;
  });
}

/** Null: it has had one leader since. Else a sentence. */
export async function leaderChangeSince(side: Endpoint, noted: string): Promise<string | null> {
  const [kind, value] = noted.split(" ");
  if (kind === "timeline") {
    const now = await leaderNow(side);
    return now === noted ? null : `another node leads ${side.name} since it began to follow (${noted}, now ${now})`;
  }
  const leaders = await withSession(side, "postgres", (client) => firstValue(client, SINCE, [value]));
  return leaders?.includes(" ") === true
    ? `${side.name} has had several leaders since it began to follow: ${leaders}`
    : null;
}

/** @param side has noted no leader: the command that made it follow was interrupted. */
export function howToFinish({ kind }: Endpoint, { turn }: Pick<Access, "turn">): string {
  const command = turn === 0 ? "start" : kind === "target" ? "back" : "switch";
  return `quorate move ${command}, which was interrupted, and finishes its work`;
}

/** From now on the side follows in all its databases. */
export async function recordLeader(side: Endpoint, leader: string): Promise<void> {
  const sql = "update quorate_move.door set leader = $1, began = $1 where state = 'follows'";
  await withSession(side, STATE_DATABASE, (client) => client.query(sql, [leader]));
}

/** Nodes of the new side that this move keeps from leading. Others may be in a maintenance of their administrator. */
export async function excludedNodes(side: Endpoint): Promise<readonly string[]> {
  if ((await readState(side)) === null) return [];
  const rows = await withSession(side, STATE_DATABASE, (client) =>
    rowsOf(client, "select node from quorate_move.kept order by node"),
  );
  return rows.map(({ node }) => node ?? "");
}

export async function recordExcludedNodes(side: Endpoint, nodes: readonly string[]): Promise<void> {
  const sql = "insert into quorate_move.kept select pg_catalog.unnest($1::text[]) on conflict do nothing";
  await withSession(side, STATE_DATABASE, (client) => client.query(sql, [nodes]));
}

export async function clearExcludedNodes(side: Endpoint): Promise<void> {
  await withSession(side, STATE_DATABASE, (client) => client.query("delete from quorate_move.kept"));
}
