/**
 * Runs DDL with the privileges of an object's owner, from a superuser's session.
 *
 * SET ROLE is no boundary, since the owner's code can reset it, and a SECURITY DEFINER function can leave a deferred
 * trigger that fires at commit. REFRESH MATERIALIZED VIEW runs as the view's owner in a security-restricted operation,
 * which permits neither and reverts changed settings. So the DDL runs in the query of a view that exists for one
 * transaction.
 */

import { randomBytes } from "node:crypto";
import { type Client, DatabaseError, escapeIdentifier, escapeLiteral } from "pg";
import { hasCode } from "../../../../platform/errors.js";
import { mask, matchSql, NAME } from "../../../../postgres/sql/lexer.js";
import { firstValue, rowsOf } from "../session.js";

export interface OwnerStatement {
  readonly sql: string;
  readonly owner: string;
  /**
   * Privileges that the statement may need and the owner may lack, such as `create on schema app`: grants are restored
   * last, and an object can be given to a role that could not have created it. They are lent for the one transaction.
   */
  readonly privileges: () => readonly string[];
  /** Other tables that the statement may read, such as the one that a foreign key references. */
  readonly reads?: readonly string[];
}

const INSUFFICIENT_PRIVILEGE = "42501";

const ALTERED_TABLES = new RegExp(`^alter (?:table|index) (?:only )?(${NAME})(?: attach partition (${NAME}))?`, "i");
const PARENTS = /^INHERITS \((.*)\)/m;

/** A superuser's partition is attached as the owner of its parent, whose partition key is evaluated. */
const EXECUTING_ROLE = `
  select rolname from pg_catalog.pg_roles
   where not rolsuper and (rolname = $1 or oid in (
     select relowner from pg_catalog.pg_class where oid in (select pg_catalog.to_regclass(t) from pg_catalog.unnest($2::text[]) as t)))
   order by rolname = $1 desc, rolname limit 1`;

/** The tables $2, or the tables of these indexes, with their descendants, and whether role $1 owns each. */
const FAMILY = `
  with recursive family(id) as (
    select coalesce(indrelid, pg_catalog.to_regclass(t)::oid)
      from pg_catalog.unnest($2::text[]) as t left join pg_catalog.pg_index on indexrelid = pg_catalog.to_regclass(t)
    union select inhrelid from pg_catalog.pg_inherits join family on inhparent = id)
  select c.oid::pg_catalog.regclass::text as name, relowner::pg_catalog.regrole::text as owner,
         pg_catalog.pg_has_role($1, relowner, 'usage')::text as owned, relforcerowsecurity::text as forced
    from family join pg_catalog.pg_class c on c.oid = id`;

/** Runs in a transaction of its own. If a superuser owns the object, the statement runs directly. */
export async function runAsOwner(
  client: Client,
  { sql, owner, privileges, reads = [] }: OwnerStatement,
): Promise<void> {
  const tables = tablesOf(sql);
  const role = await firstValue(client, EXECUTING_ROLE, [owner, tables]);
  if (role === null) {
    // Fails for a missing role, whose statement must not run as a superuser either.
    await client.query(`select ${escapeLiteral(escapeIdentifier(owner))}::pg_catalog.regrole; ${sql}`);
    return;
  }
  const scratch = scratchName();
  try {
    await client.query(restrictedOperation(scratch, escapeIdentifier(role), sql));
  } catch (error) {
    if (!hasCode(error, INSUFFICIENT_PRIVILEGE)) throw error;
    // ALTER TABLE recurses, and requires ownership of each table that it reaches.
    const borrowed = (await rowsOf(client, FAMILY, [role, tables])).filter(({ owned }) => owned === "false");
    // Validation has to see every row. An owner may lift this restriction anyway.
    const forced = (await rowsOf(client, FAMILY, [role, [...tables, ...reads]])).filter(
      (table) => table.owned === "true" && table.forced === "true",
    );
    // A temporary member of the owner holds what is lent, so the owner's own grants never change.
    const statements = [
      `create role ${scratch} inherit in role ${escapeIdentifier(role)}`,
      ...privileges().map((privilege) => `grant ${privilege} to ${scratch}`),
      ...borrowed.map((table) => `alter table ${table.name} owner to ${scratch}`),
      ...forced.map((table) => `alter table ${table.name} no force row level security`),
      restrictedOperation(scratch, scratch, sql),
      ...forced.map((table) => `alter table ${table.name} force row level security`),
      ...borrowed.map((table) => `alter table ${table.name} owner to ${table.owner}`),
      `reassign owned by ${scratch} to ${escapeIdentifier(role)}`,
      `drop owned by ${scratch}`,
      `drop role ${scratch}`,
    ];
    await client.query(statements.join(";\n"));
  }
}

/**
 * Runs several statements in one operation, which costs more than most statements do.
 * @returns false, having changed nothing, if they have to go through `runAsOwner` one by one.
 */
export async function tryBatchAsOwner(client: Client, owner: string, statements: readonly string[]): Promise<boolean> {
  if ((await firstValue(client, EXECUTING_ROLE, [owner, []])) === null) return false;
  return client.query(restrictedOperation(scratchName(), escapeIdentifier(owner), statements.join("\n"))).then(
    () => true,
    (error: unknown) => {
      if (isRejection(error)) return false;
      throw error;
    },
  );
}

/** Whether the server rejected a statement. Class 57 is a cancelled statement or a terminated session. */
export function isRejection(error: unknown): error is DatabaseError {
  return error instanceof DatabaseError && error.code?.startsWith("57") !== true;
}

const scratchName = () => `quorate_move_ddl_${randomBytes(8).toString("hex")}`;

function restrictedOperation(schema: string, role: string, sql: string): string {
  return `
    create schema ${schema};
    create function ${schema}.run() returns boolean language plpgsql
      as ${escapeLiteral(`begin execute ${escapeLiteral(sql)}; return true; end`)};
    grant execute on function ${schema}.run() to public;
    create materialized view ${schema}.operation using heap as select ${schema}.run() with no data;
    alter materialized view ${schema}.operation owner to ${role};
    refresh materialized view ${schema}.operation;
    drop schema ${schema} cascade`;
}

/** The existing tables whose ownership the statement requires. A table that it only references is not among them. */
function tablesOf(sql: string): readonly string[] {
  const [, ...altered] = matchSql(sql, ALTERED_TABLES) ?? [];
  const [, parents = ""] = matchSql(sql, PARENTS) ?? [];
  return [...altered.filter((name) => name !== ""), ...namesIn(parents)];
}

function namesIn(list: string): readonly string[] {
  const { text, unmask } = mask(list);
  return text === "" ? [] : text.split(", ").map(unmask);
}
