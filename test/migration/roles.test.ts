import { expect, test } from "vitest";
import { rolesToCopy, statementsOf } from "../../src/migration/schema/roles.js";

test("roles of users come along, also those whose names begin like Quorate's", () => {
  const users = [
    "CREATE ROLE quorate_app;",
    "ALTER ROLE quorate_app WITH LOGIN PASSWORD 'x';",
    "CREATE ROLE quorate_feeder;",
    "GRANT quorate_app TO shop WITH INHERIT TRUE GRANTED BY postgres;",
  ];
  const own = [
    "CREATE ROLE quorate_feed;",
    "ALTER ROLE quorate_move WITH LOGIN;",
    "GRANT pg_monitor TO quorate_sidecar;",
    "GRANT quorate_feed TO shop;",
  ];
  expect(rolesToCopy([...own, ...users].join("\n"), "postgres")).toBe(users.join("\n"));
});

test("the superuser keeps its password, also if its name has to be quoted", () => {
  const lines = ['CREATE ROLE "Admin";', "ALTER ROLE \"Admin\" WITH SUPERUSER PASSWORD 'x';", "CREATE ROLE shop;"];
  expect(rolesToCopy(lines.join("\n"), "Admin")).toBe("CREATE ROLE shop;");
});

test("lines within a value are no statements", () => {
  const setting = "ALTER ROLE shop SET \"a.b\" TO 'it''s;\nCREATE ROLE x;\n-- ';";
  const script = `-- User Config "o'brien"\n\\restrict KEY\n${setting}\n\nCREATE ROLE "a;b";\n`;
  expect(statementsOf(script)).toEqual([setting, 'CREATE ROLE "a;b";']);
});
