import { expect, test } from "vitest";
import { cli } from "../cli/cli_run.js";
import { loadText, VALID_CONFIG } from "../config/config_text.js";

test.for([
  ["port: 5432", true, null],
  ["commit_guard: Auto", true, "auto"],
  ["commit_guard: yes", true, true],
  ["commit_guard: off", false, false],
] as const)(
  "config check reports the commit guard for %s",
  { tags: ["wording"] },
  async ([line, commit_guard, commit_guard_setting]) => {
    const { config } = await loadText(`${VALID_CONFIG}postgres: { ${line} }\n`);
    const check = async (...args: string[]) => (await cli(["config", "check", config!.file, ...args])).stdout;
    expect(JSON.parse(await check("--json")).nodes[0].postgres).toMatchObject({ commit_guard, commit_guard_setting });
    expect((await check()).match(/^commit guard /gm)).toHaveLength(1);
  },
);

test("any other value is rejected", async () => {
  const loaded = await loadText(`${VALID_CONFIG}postgres: { commit_guard: maybe }\n`);
  expect(loaded).toMatchObject({ config: null, locations: [expect.stringContaining("postgres.commit_guard")] });
});
