import { expect, test } from "vitest";
import { part, partsFor } from "../../src/cli/parts.js";

const load = async () => () => {};
const [status, man, pause] = [
  part(["status", "list"], load),
  part(["man"], load, { describesAll: true }),
  part(["pause"], load),
];
const ALL = [status, man, pause];

test.each([
  ["status -c pause", [status]],
  ["list", [status]],
  ["--version", []],
  ["-c file status", ALL],
  ["stauts", ALL],
  ["--help", ALL],
  ["man", ALL],
  ["", ALL],
])("quorate %s loads only the modules that it needs", (typed, parts) => {
  expect(partsFor(typed.split(" "), ALL)).toEqual(parts);
});
