import { expect, test } from "vitest";
import { checkIdentLine, linesOfIdentFile } from "../../../src/postgres/ident_lines.js";

test.each([
  "admins ada postgres",
  '  "my map"\t"Ada Lovelace"\tapp  # a comment with @file',
  "realm /^(.*)@EXAMPLE\\.COM$ \\1",
  'admins "@ada" app',
  "quorate ada app",
])("accepts %j", (line) => expect(checkIdentLine(line)).toBeUndefined());

test.each([
  "quorate_sidecar ada quorate_sidecar",
  '"quorate_superuser" ada postgres',
  'quorate_"superuser" ada postgres',
  '"quorate_"superuser ada postgres',
  "quorate_superuser,other ada postgres",
  "@maps ada postgres",
  "admins @users app",
  "include other.conf",
  '"include_dir" maps.d # a b',
  "admins ada",
  "admins ada #app",
  "admins ada app \\",
  "admins ada app\nquorate_superuser ada postgres",
  "",
])("refuses %j", (line) => expect(checkIdentLine(line)).toBeDefined());

test("joins the continuation lines of a file, and omits comments", () => {
  expect(linesOfIdentFile("# maps\r\n\r\nadmins \\\r\n ada app\r\n")).toEqual(["admins  ada app"]);
});
