/**
 * Reads tables in chunks of blocks under one snapshot.
 *
 * Planning a query on a table evaluates functions in its index predicates, index expressions and statistics objects,
 * which its owner chooses. A superuser therefore runs each query inside a SECURITY DEFINER function of that owner.
 * Unlike SET ROLE, that cannot be undone by the code it calls.
 */

import { type Client, escapeLiteral, type QueryResult } from "pg";
import { Failure } from "../../../../core/failure.js";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { firstValue, type Row, rowsOf } from "../session.js";
import type { Table } from "./tables.js";

/** A chunk holds an ACCESS SHARE lock, for which the application's DDL would wait. */
const CHUNK_BYTES = 32 * 1024 ** 2;

/**
 * With the output formats of the session: the same text for a value on every server, and a TID range scan by one
 * process.
 */
const CHUNK_SETTINGS = Object.entries({
  transaction_read_only: "on",
  lc_monetary: "C",
  quote_all_identifiers: "on",
  enable_seqscan: "off",
  jit: "off",
  max_parallel_workers_per_gather: "0",
  lock_timeout: "30s",
})
  .map(([name, value]) => `set local ${name} = '${value}'`)
  .join("; ");

const OWNERS = `select distinct relowner::text as oid, relowner::regrole::text as name from (${USER_TABLES_SQL}) as t where relkind = 'r'`;
const runner = (owner: string) => `pg_temp.quorate_verify_${owner}`;

/**
 * An owner in `pg_read_all_data` can alter a temporary function of another session, but not its body. SECURITY INVOKER
 * would run the query as the superuser, and a SET clause as a role that the called code can reset.
 */
const runnerBody = (owner: string, { role, login }: Row) => `
  begin
    if pg_catalog.current_setting('role') operator(pg_catalog.<>) ${escapeLiteral(role ?? "")}
       or current_user operator(pg_catalog.<>) pg_catalog.pg_get_userbyid(${owner}::pg_catalog.oid)
       or session_user operator(pg_catalog.<>) ${escapeLiteral(login ?? "")}
    then raise insufficient_privilege using message = 'a temporary function of quorate migrate verify was altered';
    end if;
    return query execute query;
  end`;

/** The snapshot no longer shows the rows of the table: TRUNCATE and rewrites are not MVCC-safe. */
const tableChanged = () => new Failure("TABLE_CHANGED", "the table was truncated or rewritten after the snapshot");

export class Reader {
  private constructor(
    readonly client: Client,
    readonly encoding: string,
    /** The roles that have a function. Null: the session is no superuser and runs the queries itself. */
    private readonly owners: ReadonlySet<string> | null,
  ) {}

  /** Call it before the snapshot is taken. */
  static async prepare(client: Client): Promise<Reader> {
    // An abandoned snapshot would keep vacuum from removing dead rows.
    await client.query("set idle_in_transaction_session_timeout = '10min'; set client_min_messages = error");
    const encoding = (await firstValue(client, "show server_encoding")) ?? "";
    if ((await firstValue(client, "show is_superuser")) !== "on") return new Reader(client, encoding, null);
    // From PostgreSQL 17 on, this also keeps ENABLE ALWAYS event triggers from firing for the temporary objects.
    await client.query("select set_config(name, 'off', false) from pg_settings where name = 'event_triggers'");
    const owners = await rowsOf(client, OWNERS);
    const [session = {}] = await rowsOf(client, "select current_setting('role') as role, session_user as login");
    for (const { oid, name } of owners)
      await client.query(`
        create function ${runner(oid ?? "")}(query text) returns setof text language plpgsql
          security definer set search_path = pg_catalog, pg_temp as ${escapeLiteral(runnerBody(oid ?? "", session))};
        alter function ${runner(oid ?? "")} owner to ${name}`);
    return new Reader(client, encoding, new Set(owners.map(({ oid }) => oid ?? "")));
  }

  /**
   * Yields the result of a query for each chunk, with the fraction of the table that the chunk covers.
   * @param query gets a subquery for the rows of the chunk, and selects one text column.
   */
  async *scan(table: Table, query: (rows: string) => string): AsyncGenerator<{ lines: string[]; fraction: number }> {
    const chunks = Math.max(1, Math.min(table.blocks, Math.ceil(table.bytes / CHUNK_BYTES)));
    const start = (i: number) => `'(${Math.floor((table.blocks * i) / chunks)},0)'::tid`;
    for (let i = 0; i < chunks; i++) {
      const range = `ctid >= ${start(i)}${i + 1 < chunks ? ` and ctid < ${start(i + 1)}` : ""}`;
      const lines = await this.readChunk(table, `select * from only ${table.sqlName} where ${range}`, query);
      yield { lines, fraction: 1 / chunks };
    }
  }

  private async readChunk(table: Table, rows: string, query: (rows: string) => string): Promise<string[]> {
    const { client, owners } = this;
    if (owners?.has(table.owner) === false) throw tableChanged();
    // Privileges and row security are checked for the owner of a view, while functions still run as the caller.
    const needsView = owners !== null && !table.ownerReadsAll;
    const view = `create temporary view quorate_verify as ${rows}; grant select on pg_temp.quorate_verify to public;`;
    const sql = query(needsView ? "pg_temp.quorate_verify" : `(${rows})`);
    const unchanged = `
      select (to_regclass(${escapeLiteral(table.sqlName)})::oid = ${table.oid} and pg_relation_filenode(${table.oid}) = ${table.filenode})::text as same`;
    const read = owners === null ? sql : `select ${runner(table.owner)}(${escapeLiteral(sql)})`;
    try {
      const script = `savepoint chunk; ${needsView ? view : ""} ${CHUNK_SETTINGS}; lock only ${table.sqlName} in access share mode; ${unchanged}; ${read}`;
      const [check, result] = ((await client.query(script)) as unknown as QueryResult<Row>[]).slice(-2);
      if (check?.rows[0]?.same !== "true" || result === undefined) throw tableChanged();
      return result.rows.map((row) => Object.values(row)[0] ?? "");
    } finally {
      // Releases the lock, drops the view, and reverts any setting that the owner's code has changed.
      await client.query("rollback to chunk; release chunk");
    }
  }
}
