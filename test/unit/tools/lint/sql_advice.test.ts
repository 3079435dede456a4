import { expect, test } from "vitest";
import { findSqlAdvice } from "../../../../tools/lint/sql_advice.js";

const PLANTED = `
const a = (name) => new Error(\`the role is in the way. Hint: run DROP ROLE \${name}\`);
const b = { code: "x", next: "vacuum the database" };
const c = "find it in pg_prepared_xacts and run ROLLBACK " + "PREPARED.";
const d = (name) => \`run quorate psql -- -c '\${name}'\`;
const e = (name) => new MigrationRefused("in use", \`alter database \${name} rename to other\`);
const f = "select name as what, format('grant %I to me', name) as next from roles";
const g = (name) => \`run: \${psqlCommand({}, sql\`DROP ROLE \${identifier(name)}\`)}\`;
const h = (name) => session.query(\`drop role \${name}\`);
const i = (name) => \`could not create database \${name}\`;
const EXAMPLES = "quorate psql -- -c 'select 1'";
`;

test("finds exactly the SQL advice that bypasses the formatter", () => {
  const lines = findSqlAdvice([{ path: "src/planted.ts", text: PLANTED }]).map((found) => found.split(":")[1]);
  expect(lines).toEqual(["2", "3", "4", "5", "6", "7"]);
});
