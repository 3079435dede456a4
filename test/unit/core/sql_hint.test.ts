/** @module-tag wording */
import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { printable } from "../../../src/cli/output/terminal.js";
import { identifier, literal, psqlCommand, qualifiedName, runOnServer, sql } from "../../../src/core/sql_hint.js";
import { redactText } from "../../../src/platform/telemetry/redact.js";

test.each([
  [psqlCommand({}, sql`VACUUM`), "quorate psql -- -c 'VACUUM'"],
  [psqlCommand({ local: true }), "quorate psql --local"],
  [
    psqlCommand({ local: "n1", database: "shop" }, sql`ROLLBACK PREPARED ${literal("a-1")}`, sql`SELECT ${1}`),
    `quorate psql --local --node n1 shop -- -v ON_ERROR_STOP=1 -c "ROLLBACK PREPARED 'a-1'" -c 'SELECT 1'`,
  ],
  [
    psqlCommand({ database: "my shop" }, sql`DROP ROLE ${identifier("App")}`),
    `quorate psql 'my shop' -- -c 'DROP ROLE "App"'`,
  ],
  [psqlCommand({ database: "-f" }), "quorate psql --database=-f"],
  [psqlCommand({ database: "ü'\n" }), "quorate psql $'\\303\\274\\047\\012'"],
  [
    runOnServer("the source", "shop", sql`VACUUM`, sql`ANALYZE`),
    `on the source, in database "shop", run: VACUUM; ANALYZE;`,
  ],
  [identifier('a"b\\😀').sql, 'U&"a\\0022b\\005c\\+01f600"'],
  [literal("a'b\\😀").sql, "E'a\\u0027b\\u005c\\U0001f600'"],
  [qualifiedName('public."a.""b"').sql, '"public".U&"a.\\0022b"'],
])("formats %s", (actual, expected) => {
  expect(actual).toBe(expected);
});

const PIECES = [..."'\"`$\\!;&|<>()*?#~=@%-. \n\t\u001b\u202eü😀a0", "$(echo x)", "password", "password ", "x://u:p@h"];
const names = fc.array(fc.constantFrom(...PIECES), { minLength: 1, maxLength: 8 }).map((pieces) => pieces.join(""));

test("a shell passes any name on unchanged, also after the masking of passwords and control characters", async () => {
  const cases = (await fc.sample(names, { numRuns: 300 })).map((name) => {
    const statements = [sql`DROP ROLE ${identifier(name)}`, sql`SELECT ${literal(name)}, ${literal(name)}`];
    const database = name.startsWith("-") ? `--database=${name}` : name;
    return {
      command: psqlCommand({ database: name }, ...statements),
      words: ["psql", database, "--", "-v", "ON_ERROR_STOP=1", ...statements.flatMap((each) => ["-c", each.sql])],
    };
  });
  for (const { command } of cases) expect(printable(redactText(command)).replace(/\s+/g, " ")).toBe(command);
  const input = ["quorate() { printf '%s\\0' \"$@\"; }", ...cases.map(({ command }) => command)].join("\n");
  const received = execFileSync("bash", ["--norc"], { input, encoding: "utf8" }).split("\0").slice(0, -1);
  expect(received).toEqual(cases.flatMap(({ words }) => words));
});

test("no name can end its quotes in SQL", async () => {
  await fc.assert(
    fc.property(names, (name) => {
      expect(identifier(name).sql).toMatch(/^(U&)?"([\w.:/ -]|\\[0-9a-f]{4}|\\\+[0-9a-f]{6})+"$/);
      expect(literal(name).sql).toMatch(/^E?'([\w.:/ -]|\\u[0-9a-f]{4}|\\U[0-9a-f]{8})+'$/);
      expect(qualifiedName(`"${name.replaceAll('"', '""')}"`)).toEqual(identifier(name));
    }),
  );
});
