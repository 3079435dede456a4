/** Follows docs/operations/takeover-checks.md#upgrade-the-operating-system, with a C library that sorts differently. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { firstSkip } from "../../support/runner/skip.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { followHint, NEEDS_PSQL, paste } from "../harness/hints.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { Application, passesCheck } from "../healthy/application.js";
import { Hosts, LOCALE, NEEDS_HOSTS } from "../healthy/hosts.js";

const MANUAL = await readFile(new URL("../../../docs/operations/takeover-checks.md", import.meta.url), "utf8");

test("an upgrade of the operating system corrupts no index", firstSkip(NEEDS_HOSTS, NEEDS_PSQL), async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { settings: { wal_level: "logical" } }));
  const hosts = await Hosts.create(cluster);
  cluster.startAll();
  const old = await cluster.leader();
  const [first = "", second = ""] = cluster.others(old);
  const application = await Application.create(cluster, old);

  const run = async (command: string, code = 0) => {
    const result = await paste(cluster, command);
    expect(result.code, `${command}\n${result.stdout}${result.stderr}`).toBe(code);
    return result.stdout;
  };
  const untilRisks = (leader: string, id: string, expected: string) =>
    waitFor(`the risks of ${id} to be [${expected}]`, HEAL_MS, async () => {
      await application.consume(leader);
      const node = (await cluster.status())?.nodes.find((each) => each.id === id);
      return node?.streaming === true && node.takeover?.risks.map(({ code }) => code).join() === expected;
    });
  const upgrade = async (id: string) => {
    await cluster.stopSidecar(id, "SIGHUP");
    await hosts.setLibc(id, "new");
    cluster.start(id);
  };

  for (const id of [first, second]) {
    await upgrade(id);
    await untilRisks(old, id, "collation_mismatch");
    expect(await passesCheck(cluster, id, "/replica")).toBe(false);
    await application.expectToContinue(old);
  }
  const { survives } = JSON.parse(await run("quorate status -o json", 1)) as StatusJson;
  expect(survives.flat()).not.toContain(old);
  for (const command of ["switchover", `maintenance ${old}`, `remove ${old}`, `policy set all --remove ${old}`])
    expect(JSON.parse(await run(`quorate ${command} -o json`, 4))).toMatchObject({ refusal: { code: "target_unfit" } });

  await run(`quorate switchover --to ${first} --allow-unfit`);
  await run(/quorate psql shop .*REINDEX.*/.exec(MANUAL)?.[0] ?? "false");
  await untilRisks(first, old, "collation_mismatch");
  await untilRisks(first, second, "");
  await application.expectToContinue(first);

  await upgrade(old);
  await untilRisks(first, old, "");
  await application.expectToContinue(await cluster.leader());
});

// Follows core/proposal/consent.ts: failover
test("a failover to another sort order waits for consent", firstSkip(NEEDS_HOSTS, NEEDS_PSQL), async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { settings: { wal_level: "logical" } }));
  const hosts = await Hosts.create(cluster);
  cluster.startAll();
  const old = await cluster.leader();
  const standbys = cluster.others(old);
  await Application.create(cluster, old);
  const readStatus = async () => JSON.parse((await paste(cluster, "quorate status -o json")).stdout) as StatusJson;
  const stored = (id: string) => readFile(join(cluster.node(id).dataDir, "state", "quorate.state"), "utf8");
  for (const id of standbys)
    await waitFor("the leader's collation to be stored", HEAL_MS, async () => (await stored(id)).includes(LOCALE));
  await cluster.stopSidecar(standbys[0] ?? "", "SIGHUP");
  await hosts.setLibc(standbys[0] ?? "", "new");
  cluster.start(standbys[0] ?? "");
  await waitFor("the need for consent", HEAL_MS, async () =>
    (await readStatus()).nodes.some(({ takeover }) => takeover?.needs_consent === true),
  );

  // The other standby first runs on its new host when the leader is gone.
  await Promise.all(cluster.ids.map((id) => cluster.killNode(id)));
  await hosts.setLibc(standbys[1] ?? "", "new");
  for (const id of standbys) cluster.start(id);
  const { blocked, leader } = await cluster.untilStatus(
    "the wait for consent",
    (status) => status.blocked?.code === "collation_differs",
  );
  expect(leader).toBeNull();
  expect(JSON.parse((await paste(cluster, "quorate failover -o json")).stdout)).toMatchObject({
    refusal: { code: "target_unfit" },
  });

  const hint = blocked?.next_step ?? "";
  const [command = "", candidate] = /quorate failover --to (\w+) --allow-unfit/.exec(hint) ?? [];
  await followHint(cluster, hint, command);
  expect(await cluster.untilLeader([old])).toBe(candidate);
  await waitFor("the other standby to be a successor", HEAL_MS, async () =>
    (await readStatus()).nodes.every(({ takeover }) => takeover?.needs_consent === undefined),
  );
});
