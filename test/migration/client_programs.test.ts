import { expect, test } from "vitest";
import { withoutPassword } from "../../src/migration/schema/client_programs.js";

test.each([
  ["postgresql://admin:s%40cret@a:5432,b:5433/shop", "postgresql://admin@a:5432,b:5433/shop"],
  ["postgres://:secret@[::1]:5432/?sslmode=require", "postgres://@[::1]:5432/?sslmode=require"],
  ["postgresql://admin@a:5432/?password=secret&options=-c%20a%3Db", "postgresql://admin@a:5432/?options=-c%20a%3Db"],
  ["postgresql://a:5432/?p%61ssword=secret&sslpassword=secret", "postgresql://a:5432/"],
  ["postgresql://a:5432?application_name=me@home", "postgresql://a:5432?application_name=me@home"],
])("the arguments of a client program get %s without its password", (uri, expected) => {
  expect(withoutPassword(uri)).toBe(expected);
});
