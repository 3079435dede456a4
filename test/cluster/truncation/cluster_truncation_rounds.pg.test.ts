/**
 * Former primaries rejoin one cluster again and again, and must equal the other standby page by page:
 * design/testing.md#wal-truncation
 */
import { afterAll, beforeEach, expect, test } from "vitest";
import { chooseOsUser } from "../../../src/platform/process/os_user.js";
import { checkTail } from "../../../src/postgres/truncation/check.js";
import { truncateTail } from "../../../src/postgres/truncation/truncate.js";
import { Rng } from "../../simulation/world/prng.js";
import { byDepth } from "../../support/depth.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS } from "../harness/cluster.js";
import { powerCutUnsupportedReason } from "../harness/loop_disk.js";
import { expectReplayed } from "../harness/recordings.js";
import { compareStandbys } from "./compare_standbys.js";
import { LOADS } from "./loads.js";
import { describeOutcome, summarizeOutcomes } from "./outcome.js";
import { type Round, runRound } from "./round.js";
import { RoundsCluster } from "./rounds_cluster.js";
import { writeTail } from "./tail.js";

const ROUNDS = Number(process.env.QUORATE_TEST_ROUNDS ?? byDepth(2, Object.keys(LOADS).length));
const EXTRA_ROUNDS = 4;
/** Recording and replaying the sidecars costs about a second of CPU time per round. */
const IS_RECORDED = ROUNDS <= Object.keys(LOADS).length;
const SEED = Number(process.env.QUORATE_NEMESIS_SEED ?? 1);
const SKIP_REASON = await powerCutUnsupportedReason();
const { major } = await clusterBinaries();

const print = (line: string) => process.stderr.write(`${line}\n`);

let shared: RoundsCluster | null = null;

async function roundsCluster(): Promise<RoundsCluster> {
  if (shared !== null) return shared;
  shared = await RoundsCluster.create();
  const { cluster } = shared;
  if (!IS_RECORDED) for (const id of cluster.ids) cluster.entryPoints.set(id, cluster.entryPointOf(id));
  await shared.bootstrap();
  return shared;
}

async function destroy(): Promise<void> {
  await shared?.cluster.destroy();
  shared = null;
}

beforeEach(({ skip, onTestFailed }) => {
  skip(SKIP_REASON !== null, SKIP_REASON ?? "");
  onTestFailed(async () => {
    print(`sidecar logs:\n${shared?.cluster.logTail()}`);
    await destroy();
  });
});
afterAll(async () => {
  if (shared === null || !IS_RECORDED) return destroy();
  const { cluster } = shared;
  // The replay blocks this process, and with it the proxies.
  await cluster.killNodes(cluster.ids);
  await expectReplayed(cluster).finally(destroy);
});

test("a rejoined primary equals the other standby, and is intact after its promotion", {
  tags: ["gate"],
  timeout: (ROUNDS + EXTRA_ROUNDS) * HEAL_MS,
}, async () => {
  const rounds = await roundsCluster();
  const passed: Round[] = [];
  const run = `PostgreSQL ${major}, seed ${SEED}`;
  try {
    // Timing alone can make the check refuse, so a short run continues until it has seen a truncation.
    const limit = () => (passed.some(({ method }) => method === "truncated") ? ROUNDS : ROUNDS + EXTRA_ROUNDS);
    for (let number = 1; number <= limit(); number++) {
      const startMs = performance.now();
      const round = await runRound(rounds, SEED, number);
      passed.push(round);
      const faults = `${round.ending}${round.isInterrupted ? " and a power cut in the rejoin" : ""}`;
      const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
      print(
        `${run}, round ${number}: ${round.load}, ${faults}, tail of ${round.tailBytes} bytes, ${describeOutcome(round)}, ${seconds} s`,
      );
    }
  } finally {
    print(`${run}: ${summarizeOutcomes(passed)}`);
    for (const name of new Set(passed.map(({ load }) => load)))
      print(`  ${name}: ${summarizeOutcomes(passed.filter(({ load }) => load === name))}`);
  }
  expect(passed.map(({ method }) => method)).toContain("truncated");
  rounds.cluster.expectOneLeaderPerTerm();
});

// This test corrupts a node, so it must be the last.
test("control: the comparison detects a truncation that the check refused", { tags: ["gate"] }, async ({ signal }) => {
  const rounds = await roundsCluster();
  const { victim, branch, end } = await writeTail(rounds, LOADS.evicted_pages, "kill", new Rng(1, "control"));
  const tail = { dataDir: rounds.pgdata(victim), branch, end };
  expect(await checkTail({ ...tail, major, signal })).not.toBeNull();
  await truncateTail({ ...tail, user: await chooseOsUser({}) });
  rounds.network.heal();
  rounds.cluster.start(victim);

  const differences = await compareStandbys(rounds, victim);
  const codes = differences.filter(({ name }) => name === "accounts").map(({ code }) => code);
  expect([...new Set(codes)]).toEqual(expect.arrayContaining(["contents", "future_lsn", "hint_bit"]));
});
