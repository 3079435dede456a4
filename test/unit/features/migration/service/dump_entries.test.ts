import { expect, test } from "vitest";
import { type ArchiveEntry, readArchive } from "../../../../../src/features/migration/service/schema/archive.js";
import {
  dumpOf,
  inverseOf,
  ownerStatement,
} from "../../../../../src/features/migration/service/schema/dump_entries.js";

const entry = (fields: Partial<ArchiveEntry>): ArchiveEntry => ({
  id: 1,
  catalog: "0",
  oid: "0",
  type: "TABLE",
  name: "t",
  schema: "s",
  owner: "app",
  sql: "",
  dropSql: "",
  tablespace: "",
  accessMethod: "",
  relkind: "",
  dependencies: [],
  ...fields,
});

test.each([
  ["a script", Buffer.from("CREATE TABLE a ();\n")],
  ["a truncated archive", Buffer.from("PGDMP\x01\x0e\x00\x04\x08\x01\x00")],
  ["an archive of a later format", Buffer.concat([Buffer.from("PGDMP\x01\x11\x00\x04\x08\x01"), Buffer.alloc(100)])],
])("%s is not mistaken for an empty schema", (_, output) => {
  expect(() => readArchive(output)).toThrow(expect.objectContaining({ code: "dump_unreadable" }));
});

test("the column versions of PostgreSQL 15.20 are removed, and similar text is kept", () => {
  const alter = (column: string, options: string) => `ALTER TABLE ONLY s.t ALTER COLUMN ${column} SET (${options});\n`;
  const create = `CREATE TABLE s.t (a text DEFAULT '\n${alter("a", "pg_attver=1")}');\n`;
  const sql = [
    create,
    alter('"a\nb"', "pg_attver=7"),
    alter("c", "pg_attver=7, n_distinct=5"),
    alter("d", "n_distinct=5, pg_attver=7"),
    alter("e", "pg_attver=7"),
  ].join("");
  expect(dumpOf([entry({ sql })]).objects[0]?.sql).toBe(
    `${create}${alter("c", "n_distinct=5")}${alter("d", "n_distinct=5")}`.trim(),
  );
});

test("event triggers are restored last, and grants on functions immediately", () => {
  const { database, objects } = dumpOf([
    entry({ type: "ACL", name: "DATABASE shop" }),
    entry({ type: "EVENT TRIGGER", name: "audit" }),
    entry({ type: "COMMENT", name: "EVENT TRIGGER audit" }),
    entry({ type: "ACL", name: "TABLE t" }),
    entry({ type: "ACL", name: "FUNCTION f()" }),
    entry({ type: "TABLE", name: "DATABASE t" }),
  ]);
  expect(database.map(({ name }) => name)).toEqual(["DATABASE shop"]);
  expect(objects.map(({ name }) => name)).toEqual([
    ...["FUNCTION f()", "DATABASE t", "TABLE t"],
    ...["audit", "EVENT TRIGGER audit"],
  ]);
});

test.each([
  [{ name: 'a"\nb', dropSql: "DROP TABLE x;\n" }, 'ALTER TABLE "s"."a""\nb" OWNER TO "app";'],
  [{ type: "FUNCTION", dropSql: "DROP FUNCTION s.f(integer);\n" }, 'ALTER FUNCTION s.f(integer) OWNER TO "app";'],
  [{ type: "INDEX", dropSql: "DROP INDEX s.i;\n" }, null],
  [{ type: "SEQUENCE" }, null],
])("the owner statement of %j", (fields, statement) => {
  expect(ownerStatement(entry(fields))).toBe(statement);
});

test.each([
  [
    'GRANT SELECT(a) ON TABLE s.t TO "a TO b WITH c" WITH GRANT OPTION;',
    'REVOKE SELECT(a) ON TABLE s.t FROM "a TO b WITH c" CASCADE;',
  ],
  ['GRANT ALL ON TABLE s."t TO a;\n$1" TO b;', 'REVOKE ALL ON TABLE s."t TO a;\n$1" FROM b CASCADE;'],
  ["GRANT a TO b WITH INHERIT TRUE GRANTED BY c;", "REVOKE a FROM b GRANTED BY c CASCADE;"],
  ["REVOKE ALL ON FUNCTION s.f() FROM PUBLIC;", "GRANT ALL ON FUNCTION s.f() TO PUBLIC;"],
  ["COMMENT ON TABLE s.\" IS '\" IS 'it IS ''\nlong';", 'COMMENT ON TABLE s." IS \'" IS NULL;'],
  ["ALTER ROLE a IN DATABASE d SET work_mem TO '5MB';", "ALTER ROLE a IN DATABASE d RESET work_mem;"],
  ["CREATE INDEX i ON s.t USING btree (a);", null],
])("the inverse of %s", (statement, opposite) => {
  expect(inverseOf(statement)).toBe(opposite);
});
