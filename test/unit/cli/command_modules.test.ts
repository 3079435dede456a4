import { expect, test } from "vitest";
import { commandModule, modulesFor } from "../../../src/cli/command_modules.js";

const load = async () => () => {};
const [status, man, pause] = [
  commandModule(["status", "list"], load),
  commandModule(["man"], load, { describesAll: true }),
  commandModule(["pause"], load),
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
  expect(modulesFor(typed.split(" "), ALL)).toEqual(parts);
});
