/** Brings what stands outside the databases: roles, and the owners, grants and settings of databases. */
import { createHash } from "node:crypto";
import { type Client, escapeIdentifier } from "pg";
import { firstValue } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { dump, load } from "./client_programs.js";
import { dumpSchema, refusedBy, type SchemaCopy } from "./copy.js";
import { oppositeOf } from "./dump_entries.js";

/** A role or a membership that is there already. */
const DUPLICATE = "42710";
/** What is to be taken back is gone already. Or a role still owns something: it stays, and cannot log in. */
const NOTHING_TO_TAKE_BACK = ["42704", "3D000", "2BP01"];
/** Both clusters have them, with secrets of their own. Users may have others that begin in the same way. */
const OWN_ROLES = /^((CREATE|ALTER) ROLE|GRANT (\S+ TO )?)\s*quorate_(feed|move|move_apply|replication|sidecar)\b/;
/** The door of a side sets `default_transaction_read_only`. */
const OF_DATABASE =
  /^(ALTER DATABASE .* (OWNER TO|SET(?! default_transaction_read_only))|ALTER ROLE .* IN DATABASE|(GRANT|REVOKE) .* ON DATABASE) /;

/** @param notes of the new side, whose superuser keeps its password. @returns whether the old side gave the passwords too. */
export async function copyRoles(copying: SchemaCopy, notes: Client): Promise<boolean> {
  const all = { folder: copying.folder, program: "pg_dumpall", from: copying.from } as const;
  const args = ["--roles-only"];
  const [script, withPasswords] = await dump({ ...all, args }).then(
    (text) => [text, true] as const,
    async (error: Error) => {
      // Only a superuser may read passwords.
      if (!error.message.includes("pg_authid")) throw error;
      return [await dump({ ...all, args: [...args, "--no-role-passwords"] }), false] as const;
    },
  );
  await bring(copying, notes, "roles", rolesToCopy(script, notes.user ?? "postgres"));
  return withPasswords;
}

/** @param script of pg_dumpall, which quotes a name only if it must. */
export function rolesToCopy(script: string, superuser: string): string {
  const own = [superuser, escapeIdentifier(superuser)].flatMap((name) => [
    `CREATE ROLE ${name};`,
    `ALTER ROLE ${name} `,
  ]);
  return statementsOf(script)
    .filter((statement) => !OWN_ROLES.test(statement) && !own.some((each) => statement.startsWith(each)))
    .join("\n");
}

/** Those of `postgres` stay as the new cluster has them: its sidecars work there. */
export async function copyDatabaseSettings(
  copying: SchemaCopy,
  notes: Client,
  { name }: MigratedDatabase,
): Promise<void> {
  if (name === "postgres") return;
  const script = await dumpSchema(copying.folder, copying.from, name, [
    "--create",
    "--no-comments",
    "--exclude-schema=*",
  ]);
  await bring(
    copying,
    notes,
    `database ${name}`,
    statementsOf(script)
      .filter((each) => OF_DATABASE.test(each))
      .join("\n"),
  );
}

/** A value that a user has chosen may have lines that look like statements. */
export function statementsOf(script: string): readonly string[] {
  const found = script.matchAll(/(?:--|\\).*|([A-Z](?:[^'";]+|'[^']*'|"[^"]*")*;?)/g);
  return [...found].flatMap(([, statement]) => statement ?? []);
}

/**
 * Runs the statements that are new since the last time, and takes back those that the old side has no more. So what people have
 * set on the new side stays. The notes hold no password.
 */
async function bring({ folder, to }: SchemaCopy, notes: Client, what: string, script: string): Promise<void> {
  const noted = await firstValue(notes, "select statements from quorate_move.brought where what = $1", [what]);
  const before = new Map(JSON.parse(noted ?? "[]") as [string, string | null][]);
  const now = new Map(statementsOf(script).map((each) => [createHash("sha256").update(each).digest("hex"), each]));
  const gone = [...before].flatMap(([hash, opposite]) => (now.has(hash) ? [] : (opposite ?? []))).reverse();
  const fresh = [...now].flatMap(([hash, statement]) => (before.has(hash) ? [] : statement));
  for (const [statements, harmless] of [
    [gone, NOTHING_TO_TAKE_BACK],
    [fresh, [DUPLICATE]],
  ] as const) {
    const errors = statements.length === 0 ? [] : await load(folder, statements.join("\n"), to);
    const real = errors.filter(({ code }) => !harmless.some((each) => each === code));
    if (real.length > 0) throw refusedBy(what, real);
  }
  await notes.query(
    "insert into quorate_move.brought values ($1, $2) on conflict (what) do update set statements = excluded.statements",
    [what, JSON.stringify([...now].map(([hash, statement]) => [hash, oppositeOf(statement)]))],
  );
}
