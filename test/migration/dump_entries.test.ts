import { expect, test } from "vitest";
import { entriesOf, oppositeOf, withoutEventTriggers } from "../../src/migration/schema/dump_entries.js";

const entry = (name: string, type: string, sql: string) =>
  `--\n-- TOC entry 7 (class 1259 OID 16400)\n-- Dependencies: 5\n-- Name: ${name}; Type: ${type}; Schema: -; Owner: shop\n--\n\n${sql}\n\n\n`;
const END = "-- Completed on 2020-01-01\n\n--\n-- PostgreSQL database dump complete\n--\n";

test("a tablespace belongs to the entries after it", () => {
  const fast = "SET default_tablespace = fast;";
  const script = `-- head\n${entry("a", "TABLE", "A;")}${fast}\n\n${entry("b", "TABLE", "B;")}${entry("c", "INDEX", "C;")}${END}`;
  expect(entriesOf(script).map(({ title, sql, place }) => [title, sql, place])).toEqual([
    ["table a", "A;", ""],
    ["table b", "B;", fast],
    ["index c", "C;", fast],
  ]);
});

test("a script that cannot be read is not taken for one without definitions", () => {
  expect(() => entriesOf("CREATE TABLE a ();\n")).toThrow(/unknown form/);
  expect(() => entriesOf(`-- head\n${entry("a", "table", "A;")}${END}`)).toThrow(/unknown form/);
});

test("of all that has the name of an event trigger, only that is left out", () => {
  const table = entry("watch", "TABLE", "A;");
  expect(withoutEventTriggers(table + entry("watch", "EVENT TRIGGER", "B;"), ["watch"])).toBe(table);
});

test.each([
  [
    'GRANT SELECT(a) ON TABLE s.t TO "a TO b" WITH GRANT OPTION;',
    'REVOKE SELECT(a) ON TABLE s.t FROM "a TO b" CASCADE;',
  ],
  ["GRANT a TO b WITH INHERIT TRUE GRANTED BY c;", "REVOKE a FROM b GRANTED BY c CASCADE;"],
  ["REVOKE ALL ON FUNCTION s.f() FROM PUBLIC;", "GRANT ALL ON FUNCTION s.f() TO PUBLIC;"],
  ["COMMENT ON TABLE s.\" IS '\" IS 'it IS ''\nlong';", 'COMMENT ON TABLE s." IS \'" IS NULL;'],
  ["ALTER ROLE a IN DATABASE d SET work_mem TO '5MB';", "ALTER ROLE a IN DATABASE d RESET work_mem;"],
  ["CREATE INDEX i ON s.t USING btree (a);", null],
])("the opposite of %s", (statement, opposite) => {
  expect(oppositeOf(statement)).toBe(opposite);
});
