import { expect, test } from "vitest";
import { rewrite, statementLines, statementsOf } from "../../../../src/postgres/sql/lexer.js";

test.each([
  "SELECT 'it''s;\nCREATE ROLE x;\n-- ';",
  "SELECT 'ends in \\';",
  "SELECT E'\\';', e'a''\\\\';",
  "SELECT name'\\', 'a;';",
  'SELECT "a"";\'b", U&"c;";',
  "SELECT $$;'$$, $é_1$ $$; \" $é_1$;",
  "SELECT a$b$, $1;",
])("%j is one statement", (statement) => {
  expect(statementsOf(`${statement}\nSELECT 'a$b$';`)).toEqual([statement, "SELECT 'a$b$';"]);
});

test("comments and the restrict commands of psql are not statements", () => {
  const script = "-- User Config \"o'brien\";\n\\restrict KEY1\n/* a /* ' */ ; */ CREATE ROLE a;\n\\unrestrict KEY1\n";
  expect(statementsOf(script)).toEqual(["CREATE ROLE a;"]);
});

test.each(["SELECT 'a;", 'SELECT "a;', "SELECT $x$ a $y$;", "SELECT E'a\\';", "/* /* */", "\\connect other"])(
  "%j is rejected",
  (script) => {
    expect(() => statementsOf(script)).toThrow(SyntaxError);
  },
);

test("a rewrite changes nothing inside quotes", () => {
  expect(rewrite("a 'a' \"a\" $$a$$ '0' a", /a/g, "b")).toBe("b 'a' \"a\" $$a$$ '0' b");
});

test("a string of several megabytes is read", () => {
  const statement = `SELECT '${"it''s ".repeat(500_000)}', $$${"x".repeat(5_000_000)}$$;`;
  expect(statementsOf(statement)).toEqual([statement]);
});

test.each([
  ["select 1;;\n\n-- a;\nselect 2; select 3", [1, 4, 4]],
  ["/* a\n/* ; */\n*/ select ';\n', $a$;\n$a$;\r\nselect", [3, 6]],
  ["create rule r as on insert to t do (notify a;\nnotify b);\nselect", [1, 3]],
  ["create function f() returns int BEGIN\nATOMIC select case when a then 1 end;\nend;\nbegin;\nend;", [1, 4, 5]],
  ["select 'open", []],
])("the statements of %j begin on the lines %j", (script, lines) => {
  expect(statementLines(script)).toEqual(lines);
});
