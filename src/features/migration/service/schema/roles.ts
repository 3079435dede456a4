/** Copies what is stored outside the databases: roles, and the owners, grants and settings of databases. */
import { createHash, randomBytes } from "node:crypto";
import { type Client, escapeIdentifier } from "pg";
import { matchSql, NAME, statementsOf } from "../../../../postgres/sql/lexer.js";
import { firstValue, STATE_DATABASE, withSession } from "../session.js";
import { UNLOGGED } from "../session_settings.js";
import type { MigratedDatabase } from "../state.js";
import { dump } from "./client_programs.js";
import { concernsOwnRole, databaseStatements, dumpSchema, type SchemaCopy } from "./copy.js";
import { inverseOf } from "./dump_entries.js";
import { isCopiedForPostgres, isPostgresAccessible } from "./postgres_database.js";
import { errorsOf, requireNoErrors, type SqlError } from "./restore.js";

/** The role or membership exists already. */
const DUPLICATE = "42710";
/** Another session has created it meanwhile. */
const UNIQUE_VIOLATION = "23505";
/** The object is gone already. Or a role still owns something: it stays, and cannot log in. */
const NOTHING_TO_REVERT = ["42704", "3D000", "2BP01"];

const OWNER_SETTING_OR_GRANT = new RegExp(`^(ALTER DATABASE ${NAME} (OWNER TO|SET)|ALTER ROLE|GRANT|REVOKE) `);
const ROLE_DEFINITION = new RegExp(`^(?:CREATE|ALTER) ROLE (${NAME})( SET )?`);

/**
 * Also copies the settings and grants of database `postgres`, which exists on the target whether or not it is migrated.
 * @param state a session in the target's state database. @returns whether the source provided the passwords too.
 */
export async function copyRoles(copy: SchemaCopy, state: Client): Promise<boolean> {
  const request = { directory: copy.binDir, binary: "pg_dumpall", from: copy.from } as const;
  const args = ["--roles-only"];
  const [script, withPasswords] = await dump({ ...request, args }).then(
    (output) => [output, true] as const,
    async (error: Error) => {
      // Only a superuser may read passwords.
      if (!error.message.includes("pg_authid")) throw error;
      return [await dump({ ...request, args: [...args, "--no-role-passwords"] }), false] as const;
    },
  );
  await applyChanges(copy, state, "roles", rolesToCopy(script.toString("utf8"), state.user ?? "postgres"));
  if (await isPostgresAccessible(copy.source))
    await applyChanges(
      copy,
      state,
      "database postgres",
      (await settingsOf(copy, "postgres")).filter(isCopiedForPostgres),
    );
  return withPasswords;
}

/**
 * Defines each role in a transaction that is rolled back. One transaction for all roles could fill the lock table.
 * @param client a session on the target. @returns the first error of each role that the target rejects.
 */
export async function rejectedRoles(copy: SchemaCopy, client: Client): Promise<readonly SqlError[]> {
  const args = ["--roles-only", "--no-role-passwords"];
  const script = await dump({ directory: copy.binDir, binary: "pg_dumpall", from: copy.from, args });
  const definitions = new Map<string, string[]>();
  for (const statement of rolesToCopy(script.toString("utf8"), client.user ?? "postgres")) {
    const [, role] = matchSql(statement, ROLE_DEFINITION) ?? [];
    if (role !== undefined) definitions.set(role, [...(definitions.get(role) ?? []), statement]);
  }
  const errors: SqlError[] = [];
  const runAndRollBack = (statements: readonly string[]) =>
    errorsOf([["begin;", ...statements].join("\n")], (sql) =>
      client.query(sql).finally(() => client.query("rollback")),
    );
  // Altering a role that exists would wait for other sessions that do, and could make them fail.
  const substitute = `quorate_trial_${randomBytes(8).toString("hex")}`;
  for (const [role, statements] of definitions) {
    let [error] = await runAndRollBack(statements);
    if (error?.code === DUPLICATE || error?.code === UNIQUE_VIOLATION)
      [error] = await runAndRollBack(statements.map((sql) => sql.replace(role, substitute)));
    if (error !== undefined) errors.push({ ...error, text: `role ${role}: ${error.text}` });
  }
  return errors;
}

/**
 * The target's superuser keeps its attributes and its password.
 * @param script from pg_dumpall, which quotes a name only if it must.
 */
export function rolesToCopy(script: string, superuser: string): readonly string[] {
  return statementsOf(script).filter((statement) => {
    if (statement.startsWith("SET ") || concernsOwnRole(statement)) return false;
    const [, role, setting] = matchSql(statement, ROLE_DEFINITION) ?? [];
    const isSuperuser = role === superuser || role === escapeIdentifier(superuser);
    return !isSuperuser || (setting !== "" && isCopiedForPostgres(statement));
  });
}

export async function copyDatabaseSettings(copy: SchemaCopy, state: Client, { name }: MigratedDatabase): Promise<void> {
  if (name !== "postgres") await applyChanges(copy, state, `database ${name}`, await settingsOf(copy, name));
}

async function settingsOf(copy: SchemaCopy, database: string): Promise<readonly string[]> {
  const schema = await dumpSchema(copy.binDir, copy.from, database, ["--exclude-schema=*"]);
  return databaseStatements(schema).filter((statement) => matchSql(statement, OWNER_SETTING_OR_GRANT) !== null);
}

/**
 * Runs the statements that are new since the last run, and reverts those that the source no longer has. Changes that
 * were made on the target therefore stay. The stored state contains no password.
 */
async function applyChanges(
  copy: SchemaCopy,
  state: Client,
  subject: string,
  statements: readonly string[],
): Promise<void> {
  const stored = await firstValue(state, "select statements from quorate_move.brought where what = $1", [subject]);
  const before = new Map(JSON.parse(stored ?? "[]") as [string, string | null][]);
  const now = new Map(statements.map((sql) => [createHash("sha256").update(sql).digest("hex"), sql]));
  const removed = [...before].filter(([hash]) => !now.has(hash)).reverse();
  const reverts = removed.flatMap(([, opposite]) => statementsOf(opposite ?? ""));
  const added = [...now].flatMap(([hash, sql]) => (before.has(hash) ? [] : sql));
  for (const [batch, harmless] of [
    [reverts, NOTHING_TO_REVERT],
    [added, [DUPLICATE]],
  ] as const) {
    if (batch.length === 0) continue;
    const errors = await withSession(copy.target, STATE_DATABASE, async (client) => {
      // ALTER ROLE contains password hashes.
      await client.query(UNLOGGED);
      return errorsOf(batch, (sql) => client.query(sql));
    });
    requireNoErrors(
      subject,
      errors.filter(({ code }) => !harmless.some((each) => each === code)),
    );
  }
  await state.query(
    "insert into quorate_move.brought values ($1, $2) on conflict (what) do update set statements = excluded.statements",
    [subject, JSON.stringify([...now].map(([hash, sql]) => [hash, inverseOf(sql)]))],
  );
}
