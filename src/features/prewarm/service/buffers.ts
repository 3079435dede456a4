/** Lists the pages in the primary's shared buffers. */

import { randomUUID } from "node:crypto";
import { Failure } from "../../../core/failure.js";
import { hasCode } from "../../../platform/errors.js";
import type { Session } from "../../../postgres/session/session.js";
import { PART_LENGTH_MAX, PARTS_MAX, type PageList } from "../schema.js";

type Queries = Pick<Session, "query">;

const UNDEFINED_FILE = "58P01";
const FETCH_ROWS = 64;

/** The sidecar's sessions disable all other event triggers, and these too since PostgreSQL 17. */
const ACTIVE_TRIGGERS = `
  select evtname, starts_with(evtfoid::regproc::text, 'quorate_move.') as of_migration from pg_event_trigger
   where evtenabled in ('A', 'R') and evtevent like 'ddl%' and coalesce('CREATE FUNCTION' = any (evttags), true)
     and current_setting('event_triggers', true) is distinct from 'off'`;

/** Never committed, so no other session, dump or upgrade finds it. */
const CREATE_FUNCTION = `
  create function pg_temp.quorate_buffers(
    out id int, out relation oid, out tablespace oid, out database oid, out fork int2, out block int8,
    out dirty bool, out usage int2, out pins int
  ) returns setof record language c as '$libdir/pg_buffercache', 'pg_buffercache_pages'`;

/** In FROM, the function's rows would be written to a temporary file first. */
const BUFFERS = "select (b).* from (select pg_temp.quorate_buffers() as b offset 0) s";

/** The lines of reader/page_list.ts. Each covers at most 4,096 chunks, even with a larger segment size. */
const linesOf = (buffers: string) => `
  with chunks as (
    select tablespace, database, relation, fork, block / 32 as chunk,
           bit_or(1 << (block % 32)::int) as mask, count(*)::int as pages, sum(usage)::int as usage
      from (${buffers}) buffers where fork <= 2 group by 1, 2, 3, 4, 5
  ), segment as materialized (select setting::int8 / 32 as size from pg_settings where name = 'segment_size')
  select concat_ws(' ', tablespace, database, relation, fork, chunk / size, replace(encode(
           string_agg(int4send((chunk % size)::int) || int4send(mask), '' order by chunk), 'base64'), chr(10), '')) as line,
         sum(pages)::int as pages
    from chunks, segment group by tablespace, database, relation, fork, chunk / size, chunk / 4096
   order by sum(usage) / sum(pages) desc, database, relation, fork, chunk / 4096`;

/** The caller must close the session after a failure. */
export async function listBuffers(session: Queries): Promise<PageList> {
  await session.query("load '$libdir/pg_buffercache'").catch((cause: unknown) => {
    if (!hasCode(cause, UNDEFINED_FILE)) throw cause;
    throw new Failure("BUFFER_LIST_FAILED", "pg_buffercache is not installed", {
      hint: "install PostgreSQL's contrib package",
      layout: "open",
      cause,
    });
  });
  const [trigger] = await session.query<{ evtname: string; of_migration: boolean }>(ACTIVE_TRIGGERS);
  // A migration needs ALWAYS to capture every schema change.
  if (trigger?.of_migration) throw new Error("database postgres is being migrated. Prewarming resumes afterwards");
  if (trigger !== undefined)
    throw new Failure(
      "BUFFER_LIST_FAILED",
      `event trigger ${JSON.stringify(trigger.evtname)} would run as a superuser`,
      { hint: "enable it without ALWAYS or REPLICA", layout: "open" },
    );
  await session.query(`begin; ${CREATE_FUNCTION}`);
  const list = await encodeBuffers(session, BUFFERS);
  await session.query("rollback");
  return list;
}

/** Needs a transaction. Omits the least used files from a list that is too long. @param buffers a query. */
export async function encodeBuffers(session: Queries, buffers: string): Promise<PageList> {
  await session.query(`
    set local work_mem = '64MB'; set local client_connection_check_interval = '1s';
    declare lines no scroll cursor for ${linesOf(buffers)}`);
  const fetch = () => session.query<{ line: string; pages: number }>(`fetch ${FETCH_ROWS} from lines`);
  const parts: string[] = [];
  let part = "";
  let pages = 0;
  for (let rows = await fetch(); rows.length > 0; rows = await fetch())
    for (const row of rows) {
      if (part.length + row.line.length >= PART_LENGTH_MAX) {
        if (parts.push(part) === PARTS_MAX) return { id: randomUUID(), pages, parts };
        part = "";
      }
      part += `${row.line}\n`;
      pages += row.pages;
    }
  return { id: randomUUID(), pages, parts: [...parts, part] };
}
