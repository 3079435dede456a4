import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "vitest";
import { TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { createStorage, needsRepository, setSection } from "../backup/harness/backup_repository.js";
import { expectEverywhere, expectReplaced, prepareCopy } from "./harness/restore_commit.js";

const OPTIONS = { ...(await needsRepository("commands")), timeout: 900_000 };

test("a restore is committed although each listing is silent for 70 s", OPTIONS, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1, { walSegment: "1MB" }));
  cluster.losesCommits = true;
  const slow = join(cluster.home.dir, "slow");
  const { section } = await createStorage(join(cluster.home.dir, "repository"), "commands");
  const commands = section.commands as { list: string };
  const list = `test ! -e ${slow} || sleep 70; ${commands.list}`;
  await setSection(cluster, "backup", { ...section, commands: { ...commands, list }, schedule: "off" });
  cluster.startAll();
  await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
  await cluster.queryValue("n1", "create table kept as select 1 as n");
  await prepareCopy(cluster, "--to", "latest");
  await cluster.queryValue("n1", "delete from kept");
  await writeFile(slow, "");
  await expectReplaced(cluster, "--commit");
  await expectEverywhere(cluster, "table kept", "1");
});
