/** A snapshot that only 0.6.0 has run does not record the name of its cluster. */
import { execFile } from "node:child_process";
import { mkdir, rm } from "node:fs/promises";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { chooseOsUser, chownToUser } from "../../../src/platform/process/os_user.js";
import { forceRemove, pgdataOf, stateOf } from "../features/quorum_loss/harness/last_copy.js";
import { TestCluster } from "../harness/cluster.js";
import { followHint, untilAdvised } from "../harness/hints.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { NEEDS_RESETWAL, restoreSample } from "./samples/restore.js";
import { readSample } from "./samples/sample_file.js";

const CREATE_SUBSCRIPTION = `
  create subscription s connection 'host=127.0.0.1 port=1' publication p with (connect = false);
  alter subscription s enable`;
const SUBSCRIPTION = "select concat_ws(',', subenabled, subslotname) from pg_subscription";

test("opens as a copy in another cluster, and as the last copy in its own", NEEDS_RESETWAL, async (context) => {
  const production = await restoreSample(context, await readSample("0.6.0"), CREATE_SUBSCRIPTION);

  const staging = await dedicatedCluster(context, await TestCluster.create(1, { cluster: "staging" }));
  await mkdir(staging.node("n1").dataDir);
  await chownToUser(await chooseOsUser({}), staging.node("n1").dataDir);
  await promisify(execFile)("cp", ["-a", pgdataOf(production, "n1"), pgdataOf(staging, "n1")]);
  staging.startAll();
  await untilAdvised(staging, "quorate force-remove --keep n1");
  const { refusal } = await forceRemove(staging, "--keep n1 --yes");
  expect(refusal?.code).toBe("other_cluster");
  expect(await forceRemove(staging, "--keep n1 --assume-lost --dry-run")).toMatchObject({ ok: true });
  await followHint(staging, refusal?.next_step ?? "", "quorate open-snapshot n1", "--yes");
  expect(await staging.queryValue("n1", SUBSCRIPTION)).toBe("f");
  await staging.killNode("n1");

  await rm(stateOf(production, "n1"), { recursive: true });
  production.start("n1");
  await untilAdvised(production, "quorate force-remove --keep n1");
  expect(await forceRemove(production, "--keep n1 --yes")).toMatchObject({ ok: true });
  expect(await production.queryValue("n1", SUBSCRIPTION)).toBe("t,s");
});
