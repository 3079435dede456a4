/** The timeline of a cluster and, if Quorate manages it, its terms. A failover always starts a new timeline. */
import type { Client } from "pg";
import type { Endpoint } from "../../schema.js";
import { firstValue, withSession } from "../session.js";

export interface Leadership {
  readonly timeline: number;
  /** Null: Quorate does not manage the cluster, or the role may not read its history. */
  readonly term: number | null;
}

/** pg_control_checkpoint() would show the previous timeline until the first checkpoint after a promotion. */
const TIMELINE = "select pg_catalog.substr(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 1, 8)";

/**
 * Any role with the CREATE privilege can take these names, and a view would run its code in this session. No row: the
 * table is not the sidecar's. Otherwise the value shows whether this role may read it.
 */
const SIDECAR_TABLE = `
  select (pg_catalog.has_schema_privilege(n.oid, 'usage') and pg_catalog.has_table_privilege(c.oid, 'select'))::text
    from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = relnamespace
   where nspname = 'quorate' and relname = $1 and relkind = 'r'
     and not exists (select from pg_catalog.pg_roles where oid in (relowner, nspowner) and not rolsuper)`;

const canRead = async (client: Client, table: string) => (await firstValue(client, SIDECAR_TABLE, [table])) === "true";

export async function hasSidecar(endpoint: Endpoint): Promise<boolean> {
  const table = await withSession(endpoint, "postgres", (client) =>
    firstValue(client, SIDECAR_TABLE, ["ruleset_history"]),
  );
  return table !== null;
}

/** A leader writes the first record of its term before it accepts clients. @param at a timestamp; null: now. */
async function termAt(client: Client, at: string | null): Promise<number | null> {
  if (!(await canRead(client, "ruleset_history"))) return null;
  const sql = "select max(term) from quorate.ruleset_history where written_at <= coalesce($1::timestamptz, 'infinity')";
  const term = await firstValue(client, sql, [at]);
  return term === null ? null : Number(term);
}

async function timelineIn(client: Client): Promise<number> {
  return Number.parseInt((await firstValue(client, TIMELINE)) ?? "", 16);
}

/** Unlike the term, it needs no session in database `postgres`. */
export function timelineOf(endpoint: Endpoint): Promise<number> {
  return withSession(endpoint, "template1", timelineIn);
}

/** @param termTime for the term at an earlier time. The timeline is always the current one. */
export function leadershipOf(endpoint: Endpoint, termTime: string | null = null): Promise<Leadership> {
  return withSession(endpoint, "postgres", async (client) => ({
    timeline: await timelineIn(client),
    term: await termAt(client, termTime),
  }));
}

/**
 * Whether a sidecar started the new timeline. A server that was restored from a backup of a Quorate cluster has its
 * tables too, but gains no term when it is promoted.
 */
export function promotedByQuorate(before: Leadership, now: Leadership): boolean {
  return before.term !== null && now.term !== null && now.term > before.term;
}

export interface Terms {
  readonly leaders: readonly string[];
  /** `quorate force-remove` may have discarded commits. */
  readonly forced: boolean;
}

/** Call it only for a cluster that has a term. */
export function termsSince(endpoint: Endpoint, term: number): Promise<Terms> {
  const leaders =
    "select pg_catalog.json_agg(distinct written_by) from quorate.ruleset_history where term >= $1::bigint";
  const forceRemoved = "select 1 from quorate.given_up where term > $1::bigint";
  return withSession(endpoint, "postgres", async (client) => {
    const readable = await firstValue(client, SIDECAR_TABLE, ["given_up"]);
    return {
      leaders: JSON.parse((await firstValue(client, leaders, [term])) ?? "[]") as string[],
      forced:
        readable === "false" || (readable === "true" && (await firstValue(client, forceRemoved, [term])) !== null),
    };
  });
}
