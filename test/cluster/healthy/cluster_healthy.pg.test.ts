/**
 * Holds `healthy` to its word. After each random change, the test removes a node whose loss `quorate status` says is
 * tolerated, and an application must continue correctly. QUORATE_HEALTHY_SEED selects the changes and the nodes.
 */
import { expect, type TestContext, test } from "vitest";
import { registerStatus } from "../../../src/commands/status.js";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { Rng } from "../../simulation/world/prng.js";
import { cli } from "../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitForValue } from "../harness/waiting.js";
import { Application } from "./application.js";
import { CHANGES, type Change, KEEP_WAL_MB, type Scene } from "./changes.js";
import { Hosts, NEEDS_HOSTS } from "./hosts.js";

const SEED = Number(process.env.QUORATE_HEALTHY_SEED ?? 1);
const CHANGES_PER_ROUND = 3;
const ROUND_MS = 900_000;

const order = new Rng(SEED, "order of changes");
const DECK = CHANGES.map((change) => ({ change, key: order.next() })).sort((a, b) => a.key - b.key);
const ROUNDS = Array.from({ length: Math.ceil(DECK.length / CHANGES_PER_ROUND) }, (_, round) =>
  DECK.slice(round * CHANGES_PER_ROUND, (round + 1) * CHANGES_PER_ROUND).map(({ change }) => change),
);

for (const [round, changes] of ROUNDS.entries()) {
  const options = { ...NEEDS_HOSTS, timeout: ROUND_MS };
  test(`seed ${SEED}, round ${round}: ${changes.map(({ name }) => name).join("; ")}`, options, async (context) => {
    const rng = new Rng(SEED, `round ${round}`);
    const parts = await start(context);
    for (const change of changes) {
      const { leader } = await untilExit(parts, 0);
      const follower = rng.pick(parts.cluster.others(leader));
      const [other = ""] = parts.cluster.others(leader).filter((id) => id !== follower);
      await check(change, { ...parts, leader, follower, other }, rng);
    }
    await parts.application.expectToContinue((await untilExit(parts, 0)).leader);
  });
}

type Parts = Pick<Scene, "cluster" | "hosts" | "application">;

async function start(context: TestContext): Promise<Parts> {
  const created = await TestCluster.create(3, {
    settings: { wal_level: "logical", max_prepared_transactions: 2, max_wal_size: "64MB", min_wal_size: "32MB" },
    sections: { rejoin: { keep_wal: `${KEEP_WAL_MB}MB` } },
  });
  const cluster = await dedicatedCluster(context, created);
  const hosts = await Hosts.create(cluster);
  cluster.startAll();
  const application = await Application.create(cluster, await cluster.leader());
  const parts = { cluster, hosts, application };
  // No check can know of a slot before its next pass.
  await untilExit(parts, 0, ({ nodes }) => nodes.every(({ troubles }) => troubles?.length === 0), 10);
  return parts;
}

async function check(change: Change, scene: Scene, rng: Rng): Promise<void> {
  const { cluster, leader } = scene;
  const repair = await change.apply(scene);
  const writtenTo = parseLsn((await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()")) ?? "");
  // A node that starts is not healthy before its checks have run, so the first healthy status counts.
  const status =
    change.kind === "passing"
      ? await untilExit(scene, 0)
      : await untilExit(scene, change.kind === "harmless" ? 0 : 1, hasAllNodes, 10);
  if (change.kind === "passing")
    for (const { flush_lsn } of status.nodes) expect(parseLsn(flush_lsn ?? "")).toBeGreaterThan(writtenTo - 2n ** 24n);
  const removed = change.kind === "disabling" ? null : await removeTolerated(scene, status, rng);
  const now = await cluster.untilLeader(removed === null ? [] : [removed]);
  if (change.kind !== "disabling") await scene.application.expectToContinue(now);
  if (removed !== null) {
    cluster.start(removed);
    await cluster.untilStatus(`${removed} to run`, ({ nodes }) =>
      nodes.some(({ id, streaming }) => id === removed && streaming),
    );
  }
  await repair?.(await cluster.untilLeader());
}

function hasAllNodes({ nodes }: StatusJson): boolean {
  return nodes.every(
    ({ reachable, postgres, takeover }) => reachable && postgres === "running" && takeover?.state !== "unchecked",
  );
}

/** Prefers the nodes whose loss leaves the changed follower with more to do. */
async function removeTolerated({ cluster, leader, other }: Scene, { survives }: StatusJson, rng: Rng) {
  const tolerated = survives.flat();
  const revealing = [leader, leader, other].filter((id) => tolerated.includes(id));
  if (tolerated.length === 0) return null;
  const removed = rng.pick(revealing.length > 0 ? revealing : tolerated);
  await cluster.killNode(removed);
  return removed;
}

/** Waits until `quorate status` has exited with this code so many times in a row. The application's consumer runs meanwhile. */
function untilExit(
  { cluster, application }: Parts,
  exitCode: number,
  isSettled: (status: StatusJson) => boolean = () => true,
  times = 1,
): Promise<StatusJson & { readonly leader: string }> {
  let [last, count] = ["", 0];
  const matching = async () => {
    const { code, stdout } = await cli(["status", "-c", cluster.home.config, "-o", "json"], [registerStatus]);
    const status = JSON.parse(stdout) as StatusJson;
    const { leader } = status;
    last = JSON.stringify(status.nodes.map(({ id, troubles, takeover }) => ({ id, troubles, takeover })));
    count = code === exitCode && isSettled(status) ? count + 1 : 0;
    if (count >= times && leader !== null) return { ...status, leader };
    // A standby can synchronize a slot only while it advances.
    const needsConsumer = /logical_slot_|physical_slot_|slot_copy_begins_late/.test(last);
    if (needsConsumer && leader !== null && status.established) await application.consume(leader);
    return null;
  };
  return waitForValue(() => `quorate status to exit with ${exitCode}: ${last}`, HEAL_MS, matching, 500);
}
