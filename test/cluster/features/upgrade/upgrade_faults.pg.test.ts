/** Kills the command or cuts the power at every step. QUORATE_TEST_SEED selects the victims and the delays. */
import { spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { UPGRADE_STEPS } from "../../../../src/features/upgrade/service/coordinator.js";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../../src/local_cluster/sidecars.js";
import { Rng } from "../../../simulation/world/prng.js";
import { byDepth } from "../../../support/depth.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { powerCutUnsupportedReason } from "../../harness/loop_disk.js";
import { onLoopDisks } from "../../harness/power.js";
import { loadOn } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import {
  CONSENT,
  countEvents,
  expectUpgraded,
  expectWhole,
  NEEDS_PAIR,
  oldCluster,
  PAIR,
  upgrade,
  upgradeArguments,
} from "./harness/upgrade.js";

const SEED = Number(process.env.QUORATE_TEST_SEED ?? 1);
const NO_POWER_CUTS = await powerCutUnsupportedReason();
const REQUIREMENTS = firstSkip(NEEDS_PAIR, skipUnless(NO_POWER_CUTS === null, NO_POWER_CUTS ?? ""));

/** Log events: the restart with its swap, the start of the new version, and the work after the election. */
const AFTER_DECISION = ["upgrade_decided", "started", "established"];
const STEPS = [...Object.keys(UPGRADE_STEPS), ...AFTER_DECISION];
const VICTIMS = ["the leader", "the standby", "the witness", "all nodes"] as const;
const POLL_MS = 10;

function startCommand(cluster: TestCluster) {
  const args = [quorateCommand(), ...upgradeArguments(cluster, PAIR.next.major, CONSENT)];
  const child = spawn(process.execPath, args, { stdio: "ignore", detached: true });
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

/** Returns a function that waits until the node logs a step after this call. */
function watchSteps(cluster: TestCluster, id: string) {
  const from = cluster.log(id).length;
  return (step: string) => {
    const logged = () =>
      cluster
        .log(id)
        .slice(from)
        .find(({ mark, data }) => (mark === "upgrade_step" ? data.step : mark) === step);
    return waitForValue(`step ${step}`, HEAL_MS, logged, POLL_MS);
  };
}

const rng = new Rng(SEED, "upgrade");
const cases = STEPS.flatMap((step) =>
  byDepth<readonly string[]>([rng.pick(VICTIMS)], VICTIMS).map((victim) => ({ step, victim, delayMs: rng.below(100) })),
);

for (const { step, victim, delayMs } of cases)
  test(`power cut of ${victim}, ${delayMs} ms into step ${step}`, REQUIREMENTS, async (context) => {
    const cluster = await oldCluster(context, { customize: withLastAsWitness });
    const cutPower = await onLoopDisks(cluster);
    cluster.startAll();
    const load = await loadOn(cluster);
    const leader = await cluster.leader();
    const roles: Record<string, string> = {
      "the leader": leader,
      "the standby": leader === "n1" ? "n2" : "n1",
      "the witness": "n3",
    };
    const victims = cluster.ids.filter((id) => (roles[victim] ?? id) === id);
    const reached = [leader, ...(step === "established" ? cluster.others(leader) : [])].map((id) =>
      watchSteps(cluster, id),
    );
    const command = startCommand(cluster);
    await Promise.any(reached.map((until) => until(step)));
    await sleep(step === "decide" ? delayMs / 10 : delayMs);
    command.kill("SIGKILL");
    await cutPower(victims);
    // The others need neither the failed node nor an operator.
    if (victims.length === 1) await load.expectProgress();
    for (const id of victims) cluster.start(id);

    const major = await expectWhole(cluster);
    await load.stopAndVerify();
    const outcomes = cluster.logs().flatMap(({ mark, data }) => (mark === "upgrade_decided" ? [data.outcome] : []));
    expect(outcomes).not.toContain(major === PAIR.next.major ? "abort" : "commit");
    process.stderr.write(`seed ${SEED}, ${victim}, ${step}: PostgreSQL ${major}\n`);
  });

test("all nodes are killed at the decision, and complete the upgrade without data loss", {
  ...NEEDS_PAIR,
  tags: ["gate-tools"],
}, async (context) => {
  const cluster = await oldCluster(context, { customize: withLastAsWitness });
  cluster.startAll();
  const load = await loadOn(cluster);
  const until = watchSteps(cluster, await cluster.leader());
  const command = startCommand(cluster);
  for (const step of ["prepare", "upgrade_decided"]) await until(step);
  command.kill("SIGKILL");
  await cluster.killNodes(cluster.ids);
  cluster.startAll();
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  await load.stopAndVerify();
});

test("the command is killed and repeated at every step", NEEDS_PAIR, async (context) => {
  const cluster = await oldCluster(context, { customize: withLastAsWitness });
  cluster.startAll();
  const load = await loadOn(cluster);
  const until = watchSteps(cluster, await cluster.leader());
  for (const step of STEPS.slice(0, -1)) {
    const command = startCommand(cluster);
    await until(step);
    command.kill("SIGKILL");
  }
  await expectUpgraded(cluster);
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  await load.stopAndVerify();
});

test("after a cancellation or a failed pg_upgrade, the old version continues", NEEDS_PAIR, async (context) => {
  const cluster = await oldCluster(context, { customize: withLastAsWitness });
  cluster.startAll();
  const load = await loadOn(cluster);
  const clones = countEvents(cluster, "swapped");
  const interfere = async (step: string, code: string, action: (leader: string) => Promise<unknown>) => {
    const leader = await cluster.leader();
    const [until, result] = [watchSteps(cluster, leader), upgrade(cluster)];
    await until(step);
    await action(leader);
    expect(await result).toMatchObject({ code: 1, error: code });
    expect(await expectWhole(cluster)).toBe(PAIR.old.major);
  };
  await interfere("pg_upgrade", "cancelled", async (leader) => {
    const { plan } = JSON.parse(await readFile(join(cluster.node(leader).dataDir, "state", "upgrade.json"), "utf8"));
    const { code, stderr } = await quorate(["cancel", "--job", plan.id, "-c", cluster.home.config]);
    expect(code, stderr).toBe(0);
  });
  await interfere("try", "pg_upgrade_failed", (leader) => cluster.queryValue(leader, "create table late (p regproc)"));
  expect(countEvents(cluster, "swapped")).toBe(clones);
  await load.stopAndVerify();
});
