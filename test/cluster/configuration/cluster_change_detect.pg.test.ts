/** Follows "Changing the timeouts" in docs/concepts/timeouts.md. */
import { expect, test } from "vitest";
import { reloadAllShape } from "../../../src/json_output/operation_schemas.js";
import { quorate } from "../harness/command.js";
import { MountedFiles } from "../harness/mounted_files.js";

const COMMAND_TIMEOUT_MS = 240_000;

test("timings.detect can be raised and lowered by hand, without interruption", async (context) => {
  const files = await MountedFiles.bootstrap(context, "reload: false");
  const { cluster } = files;
  const leader = await cluster.leader();
  const verify = await files.expectNoInterruption();
  /** Returns each node that has changed its timeout, with the new value. */
  const reload = async (...target: string[]) => {
    const args = ["reload", ...target, "-c", cluster.home.config, "-o", "json"];
    const { code, stdout, stderr } = await quorate(args, COMMAND_TIMEOUT_MS);
    expect(code, `${stdout}${stderr}`).toBe(0);
    return reloadAllShape
      .parse(JSON.parse(stdout))
      .nodes.flatMap(({ node, changed_keys = [] }) =>
        changed_keys.filter(({ key }) => key === "timings.detect").map(({ to }) => `${node} ${to}`),
      );
  };
  const followers = cluster.others(leader);

  await files.deliver({ detect: "15s" });
  expect(await reload("--all")).toEqual([...followers, leader].map((id) => `${id} 15s`));
  await cluster.untilHealthy();

  await files.deliver({ detect: "4s" });
  expect(await reload("--all")).toEqual([leader, ...followers].map((id) => `${id} 4s`));
  await cluster.untilHealthy();
  await verify();
});
