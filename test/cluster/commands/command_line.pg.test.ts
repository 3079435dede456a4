/** The built command with all its modules. No cluster runs. */
import { expect, test } from "vitest";
import { allEntries, type CommandEntry } from "../../../src/cli/output/command_tree.js";
import { quorate } from "../harness/command.js";

test("every help fits in 100 columns", async () => {
  const tree: CommandEntry = JSON.parse((await quorate(["man", "--tree"])).stdout);
  const lines = allEntries(tree).flatMap(({ help, notes }) => `${help}${notes}`.split("\n"));
  expect(lines.filter((line) => line.length > 100)).toEqual([]);
});

test("every command has a group, and the first steps come first", async () => {
  const { stdout } = await quorate(["--help"]);
  expect(stdout).not.toMatch(/^Commands:/m);
  expect(stdout.match(/(?<=^ {2})\w+/gm)?.slice(0, 3)).toEqual(["demo", "init", "setup"]);
});
