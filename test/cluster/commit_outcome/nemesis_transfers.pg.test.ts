/**
 * Interrupts the commits of transfers that have no unique key, without the commit guard. Many clients commit at the
 * moment of each fault. QUORATE_NEMESIS_SEED selects the faults.
 */
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { Rng } from "../../simulation/world/prng.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { powerCutUnsupportedReason } from "../harness/loop_disk.js";
import { TestNetwork } from "../harness/network.js";
import { type CutPower, onLoopDisks } from "../harness/power.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { CANCEL_WAITING, commitOthers, install, OUTCOME, TOKEN } from "./functions.js";
import { Bank, LEDGER, type Method, type Transfer } from "./transfers.js";

const SEED = Number(process.env.QUORATE_NEMESIS_SEED ?? 1);
const NO_POWER_CUTS = await powerCutUnsupportedReason();
const TOKENS: Method = { token: TOKEN, outcome: OUTCOME, fatal: /^(?!08|25006|28|53300|57)/ };
const PLAIN: Method = { token: "select pg_current_xact_id()", outcome: "select pg_xact_status($1)", fatal: /^42/ };
const EXACTLY_ONCE = { missing: [], repeated: [] };

/** @param group a quarter of the clients of each fault. */
async function start(context: TestContext, method: Method, group: number, onDisks = false) {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { commitGuard: false, settings: { max_connections: 250 } }),
  );
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  const cutPower: CutPower = onDisks ? await onLoopDisks(cluster) : (ids) => cluster.killNodes(ids);
  cluster.startAll();
  await cluster.queryValue(await install(cluster), LEDGER);
  const bank = new Bank(cluster, method);
  onTestFinished(() => bank.close());
  return { cluster, network, cutPower, bank, group, rng: new Rng(SEED, "transfers") };
}

type Nemesis = Awaited<ReturnType<typeof start>>;

const each = (transfers: readonly Transfer[], step: (transfer: Transfer) => Promise<unknown>) =>
  Promise.all(transfers.map(step));

/** Cancels waiting commits until these have returned. A primary that is fenced meanwhile ends them too. */
async function cancel(cluster: TestCluster, leader: string, commits: Promise<unknown>): Promise<void> {
  await waitFor("the cancelled commits to return", HEAL_MS, async () => {
    await cluster.queryValue(leader, CANCEL_WAITING).catch(() => null);
    return Promise.race([commits.then(() => true), delay(20, false)]);
  });
}

/**
 * Cuts replication, and then lets `strike` end that state. The groups of clients lose the reply to a replicated commit,
 * cancel their commit and ask the same server, begin before the cut, and begin after it.
 */
async function withoutReplication(
  { cluster, network, bank, group }: Nemesis,
  strike: (id: string) => Promise<unknown>,
) {
  const add = () => bank.add(group);
  const [replicated, cancelled, early, late] = await Promise.all([add(), add(), add(), add()]);
  await each([...replicated, ...cancelled, ...early], (transfer) => transfer.begin());
  await each(replicated, (transfer) => transfer.commit("reply"));
  const leader = await cluster.untilLeader();
  for (const id of cluster.others(leader)) network.blockPostgresPort(id, cluster.node(leader));
  await each(late, (transfer) => transfer.begin());
  const commits = each(cancelled, (transfer) => transfer.commit());
  await cancel(cluster, leader, commits);
  const asked = each(cancelled, (transfer) => transfer.finish());
  await Promise.all([asked, each([...early, ...late], (transfer) => transfer.commit("reply")), strike(leader)]);
  await waitFor("other transactions to commit", HEAL_MS, async () => {
    const others = cluster.queryValue(await cluster.untilLeader(), commitOthers(4 * group));
    return (await others.catch(() => "failed")) === null;
  });
  await each([...replicated, ...early, ...late], (transfer) => transfer.finish());
  return { cancelled, late };
}

/** The clients commit at random times around the fault, and ask at once. */
async function duringCommits({ cluster, bank, group, rng }: Nemesis, strike: (id: string) => Promise<unknown>) {
  const transfers = await bank.add(4 * group);
  await each(transfers, (transfer) => transfer.begin());
  const leader = await cluster.untilLeader();
  const clients = each(transfers, async (transfer) => {
    const loses = rng.pick(["request", "reply", "reply", "nothing"] as const);
    await delay(rng.between(0, 300));
    await transfer.commit(loses === "nothing" ? undefined : loses);
    await transfer.finish();
  });
  await Promise.all([clients, delay(rng.between(0, 200)).then(() => strike(leader))]);
}

async function partition({ cluster, network }: Nemesis, leader: string): Promise<void> {
  network.isolate(leader);
  await cluster.untilLeader([leader]);
  network.heal();
}

async function powerCut({ cluster, network, cutPower }: Nemesis, ids: readonly string[]): Promise<void> {
  await cutPower(ids);
  network.heal();
  for (const id of ids) cluster.start(id);
}

const FAULTS: Readonly<Record<string, (nemesis: Nemesis, leader: string) => Promise<unknown>>> = {
  "the leader is partitioned": partition,
  "all nodes lose power": (nemesis) => powerCut(nemesis, nemesis.cluster.ids),
  "the leader loses power": (nemesis, leader) => powerCut(nemesis, [leader]),
  "the leader is partitioned briefly": async ({ network, rng }, leader) => {
    network.isolate(leader);
    await delay(rng.between(0, 2_000));
    network.heal();
  },
};

async function shortRound(context: TestContext, method: Method) {
  const nemesis = await start(context, method, 8);
  const groups = await withoutReplication(nemesis, (leader) => partition(nemesis, leader));
  return { ...groups, ...nemesis.bank.answers, audit: await nemesis.bank.audit(await nemesis.cluster.untilLeader()) };
}

test("a partition with cancelled commits and lost replies applies each transfer once", {
  tags: ["gate"],
}, async (context) => {
  const { audit, committed, aborted } = await shortRound(context, TOKENS);
  expect(audit).toEqual(EXACTLY_ONCE);
  expect(committed + aborted).toBeGreaterThan(0);
});

test("control: with pg_xact_status, that round loses cancelled commits and those with a reused ID", async (context) => {
  const { audit, cancelled, late } = await shortRound(context, PLAIN);
  process.stdout.write(`  ${audit.missing.length} transfers are missing\n`);
  for (const group of [cancelled, late]) expect(group.some(({ number }) => audit.missing.includes(number))).toBe(true);
});

test(`1,000 interrupted commits apply each transfer once, with seed ${SEED}`, {
  timeout: 10 * HEAL_MS,
}, async (context) => {
  context.skip(NO_POWER_CUTS !== null, NO_POWER_CUTS ?? "");
  const nemesis = await start(context, TOKENS, 36, true);
  const { cluster, bank, rng } = nemesis;
  const { answers } = bank;
  while (answers.committed + answers.aborted < 1_000) {
    const rounds = Object.entries(FAULTS).flatMap(([name, fault]) =>
      [withoutReplication, duringCommits].map((round) => ({ name, fault, round, order: rng.below(1_000) })),
    );
    for (const { name, fault, round } of rounds.sort((a, b) => a.order - b.order)) {
      await round(nemesis, (leader) => fault(nemesis, leader));
      process.stdout.write(`  ${round.name}, ${name}: ${JSON.stringify(answers)}\n`);
      expect(await bank.audit(await cluster.leader())).toEqual(EXACTLY_ONCE);
    }
  }
  expect(Math.min(answers.committed, answers.aborted)).toBeGreaterThanOrEqual(100);
});
