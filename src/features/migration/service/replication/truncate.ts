/**
 * Lets a replicated TRUNCATE pass foreign keys. The subscriber refuses to truncate a table unless every table that
 * references it is part of the same message, and a partitioned, unlogged or extension table never is.
 * design/migration.md#truncate-during-a-migration
 *
 * A trigger on such a table writes a negative marker, which arrives just before the TRUNCATE. On that marker the apply
 * worker clears `relhastriggers` of the referenced tables, by which PostgreSQL skips the check, and sets it again
 * before it commits. No other session ever sees the cleared flag, so the foreign keys of both clusters are complete at
 * all times.
 */
import type { Client } from "pg";
import { firstValue, rowsOf } from "../session.js";
import { alterTable } from "./alter_table.js";

export const TRUNCATE_TRIGGER = "quorate_move_truncate";

const isReady = (table: string) =>
  `exists (select from pg_subscription_rel where srrelid = ${table} and srsubstate = 'r')`;

const triggerFunction = (name: string, body: string) => `
  create or replace function quorate_move.${name}() returns trigger language plpgsql security definer
    set search_path = pg_catalog, pg_temp as $body$ begin ${body} return null; end $body$;
  revoke all on function quorate_move.${name}() from public`;

/** A client with `session_replication_role = replica` fires replica triggers too. */
const ONLY_IN_WORKER =
  "if not exists (select from pg_stat_subscription where pid = pg_backend_pid()) then return null; end if;";

const FUNCTIONS = [
  triggerFunction(
    "announce_truncate",
    `insert into quorate_move.mark values (-pg_current_xact_id()::text::bigint);
     delete from quorate_move.mark where n = -pg_current_xact_id()::text::bigint;`,
  ),
  // A table without the flag counts as left out of the TRUNCATE, so the tables that it references lose the flag as
  // well.
  triggerFunction(
    "suspend_key_check",
    `${ONLY_IN_WORKER}
     with recursive referenced(id) as (
       select confrelid from pg_constraint where contype = 'f' and not ${isReady("conrelid")}
       union select confrelid from pg_constraint join referenced on conrelid = id where contype = 'f')
     update pg_class set relhastriggers = false where relhastriggers and relkind = 'r' and oid in (table referenced);`,
  ),
  triggerFunction(
    "resume_key_check",
    `${ONLY_IN_WORKER}
     update pg_class set relhastriggers = true where not relhastriggers and oid in (select tgrelid from pg_trigger);`,
  ),
];

/** Both fire on the same row, so no transaction can commit between them. */
const RECEIVE = `
  create trigger suspend_key_check after insert on quorate_move.mark
    for each row when (new.n < 0) execute function quorate_move.suspend_key_check();
  create constraint trigger resume_key_check after insert on quorate_move.mark initially deferred
    for each row when (new.n < 0) execute function quorate_move.resume_key_check();
  alter table quorate_move.mark enable replica trigger suspend_key_check, enable replica trigger resume_key_check`;

/** On a subscriber, and on a publisher, which becomes the subscriber at a cutover. */
export async function installTruncateFunctions(client: Client): Promise<void> {
  const installed =
    "select 1 from pg_catalog.pg_trigger where tgrelid = 'quorate_move.mark'::regclass and tgname = 'resume_key_check'";
  if ((await firstValue(client, installed)) === null) await alterTable(client, [...FUNCTIONS, RECEIVE].join(";"));
}

const IN_EXTENSION = `
  exists (select from pg_catalog.pg_depend where classid = 'pg_catalog.pg_class'::regclass and objid = conrelid and deptype = 'e')`;

/** PostgreSQL accepts no TRUNCATE of the referenced table without these, so their trigger always fires. */
const UNANNOUNCED = `
  select distinct conrelid::regclass::text as name
    from pg_catalog.pg_constraint join pg_catalog.pg_class c on c.oid = conrelid
   where contype = 'f' and conparentid = 0 and pg_catalog.pg_has_role(relowner, 'usage')
     and (relkind = 'p' or relpersistence = 'u' or ${IN_EXTENSION})
     and exists (select from pg_catalog.pg_class r where r.oid = confrelid and r.relpersistence = 'p')
     and not exists (select from pg_catalog.pg_trigger where tgrelid = conrelid and tgname = '${TRUNCATE_TRIGGER}' and tgenabled = 'A')`;

/** On a publisher. */
export async function announceTruncates(client: Client): Promise<void> {
  await installTruncateFunctions(client);
  for (const { name } of await rowsOf(client, UNANNOUNCED))
    await alterTable(
      client,
      `create or replace trigger ${TRUNCATE_TRIGGER} before truncate on ${name} execute function quorate_move.announce_truncate();
       alter table only ${name} enable always trigger ${TRUNCATE_TRIGGER}`,
    );
}

export async function dropTruncateTriggers(client: Client): Promise<void> {
  const sql = `select tgrelid::regclass::text as name from pg_catalog.pg_trigger
    where tgname = $1 and tgfoid = pg_catalog.to_regproc('quorate_move.announce_truncate')`;
  for (const { name } of await rowsOf(client, sql, [TRUNCATE_TRIGGER]))
    await alterTable(client, `drop trigger ${TRUNCATE_TRIGGER} on ${name}`);
}

/** A schema synchronization does not restore the foreign keys of an extension. */
const BLOCKING_KEYS = `
  select format('alter table %s drop constraint %I', conrelid::regclass, conname) as statement from pg_catalog.pg_constraint
   where contype = 'f' and conparentid = 0 and not (${isReady("conrelid")} and ${isReady("confrelid")}) and not ${IN_EXTENSION}`;

/**
 * For a TRUNCATE that was not announced, or that includes a table whose initial copy is not finished. Only on the
 * target: the next schema synchronization creates the keys again, and until then the changed schema prevents a cutover.
 */
export async function dropBlockingForeignKeys(client: Client): Promise<boolean> {
  const statements = (await rowsOf(client, BLOCKING_KEYS)).map(({ statement }) => statement);
  for (const statement of statements) await client.query(`set local session_replication_role = replica; ${statement}`);
  return statements.length > 0;
}
