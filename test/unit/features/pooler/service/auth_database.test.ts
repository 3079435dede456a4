import { expect, test } from "vitest";
import { checkAuthDatabase } from "../../../../../src/features/pooler/service/auth_database.js";
import { parseLines } from "../../../../../src/features/pooler/service/database_lines.js";

test.each([
  [{}, "* = port=5432", false],
  [{ auth_user: null, auth_dbname: null }, "* = port=5432", false],
  [{ auth_user: "lookup" }, "", true],
  [{ auth_user: "lookup", auth_dbname: null }, "* = port=5432", true],
  [{ auth_user: "lookup", auth_dbname: "postgres" }, "* = port=5432", false],
  [{ auth_user: "lookup" }, "shop = auth_dbname=postgres", false],
  [{}, "* = port=5432\nshop = auth_user=lookup", true],
])("with %j and the lines %j, lookups in the client's database are an error: %s", (config, lines, isError) => {
  const findings = checkAuthDatabase("1.24.1", new Map(Object.entries(config)), parseLines(lines));
  expect(findings).toMatchObject(isError ? [{ kind: "wrong", code: "auth_dbname_missing" }] : []);
});
