import { expect, test } from "vitest";
import { parsePsqlArguments } from "../../../src/commands/psql.js";

test.each([
  ["-d shop -f dump.sql", { database: "shop", rest: ["-f", "dump.sql"] }],
  ["-Atd shop", { database: "shop", rest: ["-At"] }],
  ["-dshop -Uapp", { database: "shop", user: "app", rest: [] }],
  ["--dbname=shop --username app -x", { database: "shop", user: "app", rest: ["-x"] }],
  ["-c -d --set -U", { rest: ["-c", "-d", "--set", "-U"] }],
  ["shop -v d=1", { rest: ["shop", "-v", "d=1"] }],
])("parses the arguments after --: %s", (args, expected) => {
  expect(parsePsqlArguments(args.split(" "))).toEqual(expected);
});
