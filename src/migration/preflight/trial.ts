/** Restores the schema into a temporary database: only the target's version knows what it rejects. */
import { randomBytes } from "node:crypto";
import { escapeIdentifier, escapeLiteral } from "pg";
import { intoDatabase } from "../../feed/sessions.js";
import type { CheckRequest, Endpoint, Finding } from "../api.js";
import { majorOf } from "../replication/subscription.js";
import { findPrograms, load } from "../schema/client_programs.js";
import { dumpSchema, loginOf } from "../schema/copy.js";
import { messageOf, rowsOf, withSession } from "../session.js";
import type { MigratedDatabase } from "../state.js";

/** The trial creates no roles. */
const OWNERLESS = ["--no-owner", "--no-privileges"];
/** Policies and user mappings name roles all the same. */
const NO_SUCH_ROLE = /^role ".*" does not exist$/;

export async function trialRestore(
  from: Endpoint,
  to: Endpoint,
  databases: readonly MigratedDatabase[],
  { binDirs, report }: Pick<CheckRequest, "binDirs" | "report">,
): Promise<readonly Finding[]> {
  const found: Finding[] = [];
  const source = await withSession(from, "template1", async (client) => ({
    login: loginOf(client, from.uri),
    major: await majorOf(client),
  }));
  await withSession(to, "template1", async (client) => {
    const folder = await findPrograms(binDirs, source.major, await majorOf(client));
    for (const { name } of databases) {
      report(`${name}: restoring the schema into a temporary database on the target`);
      const trial = `quorate_move_check_${randomBytes(4).toString("hex")}`;
      try {
        await client.query(await createLike(from, name, trial));
        const script = await dumpSchema(folder, source.login, name, OWNERLESS);
        const target = loginOf(client, intoDatabase(to.uri, trial));
        for (const { text } of (await load(folder, script, target)).filter(({ text }) => !NO_SUCH_ROLE.test(text)))
          found.push({
            kind: "stop",
            code: "schema_rejected",
            database: name,
            what: `the target rejects the schema: ${text}`,
            next: nextFor(text),
          });
      } catch (error) {
        const what = `could not create such a database on the target: ${messageOf(error)}`;
        found.push({
          kind: "stop",
          code: "database_rejected",
          database: name,
          what,
          next: "install what is missing on all its hosts",
        });
      } finally {
        await client.query(`drop database if exists ${trial} with (force)`);
      }
    }
  });
  return found;
}

function nextFor(text: string): string {
  return /extension|could not open|\$libdir/.test(text)
    ? "install the package of the extension on all hosts of the target"
    : "change the object on the source, so that both versions accept it";
}

async function createLike(from: Endpoint, name: string, trial: string): Promise<string> {
  const sql = `select pg_catalog.pg_encoding_to_char(encoding) as encoding, datcollate, datctype, datlocprovider::text as provider
    from pg_catalog.pg_database where datname = $1`;
  const [row] = await withSession(from, "template1", (client) => rowsOf(client, sql, [name]));
  const like = [
    `encoding ${escapeLiteral(row?.encoding ?? "")}`,
    `lc_collate ${escapeLiteral(row?.datcollate ?? "")}`,
    `lc_ctype ${escapeLiteral(row?.datctype ?? "")}`,
  ];
  return `create database ${escapeIdentifier(trial)} template template0 ${row?.provider === "c" ? like.join(" ") : like[0]}`;
}
