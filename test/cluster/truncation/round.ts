import { watch } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { Rng } from "../../simulation/world/prng.js";
import { HEAL_MS } from "../harness/cluster.js";
import { waitFor } from "../harness/waiting.js";
import { compareStandbys } from "./compare_standbys.js";
import { expectIntact, readContents } from "./integrity.js";
import { LOADS, type LoadName } from "./loads.js";
import { type RejoinOutcome, rejoinOutcome } from "./outcome.js";
import type { RoundsCluster } from "./rounds_cluster.js";
import { type Ending, writeTail } from "./tail.js";

export interface Round extends RejoinOutcome {
  readonly load: LoadName;
  readonly ending: Ending;
  readonly isInterrupted: boolean;
  readonly tailBytes: number;
}

const LOAD_NAMES = Object.keys(LOADS) as LoadName[];
const DIFFERENCES_SHOWN = 20;

/** The loads take turns. The seed selects the first, the statements and the faults. */
export async function runRound(rounds: RoundsCluster, seed: number, number: number): Promise<Round> {
  const { cluster, network } = rounds;
  const rng = new Rng(seed, `round ${number}`);
  const load = LOAD_NAMES.at((seed + number - 2) % LOAD_NAMES.length) ?? "mixed";
  const ending = rng.pick<Ending>(["power_cut", "power_cut", "power_cut", "kill", "fencing", "fencing"]);
  const interruptAfterMs = rng.below(5) === 0 ? rng.below(rng.pick([10, 40, 1000])) : null;
  const since = new Date().toISOString();

  const { victim, branch, end } = await writeTail(rounds, LOADS[load], ending, rng);
  const outcome = () => rejoinOutcome(cluster.log(victim).filter(({ time }) => time >= since));
  const untilStreaming = rounds.nextLogEvent([victim], "streaming");
  network.heal();
  if (ending !== "fencing") cluster.start(victim);
  const isInterrupted = interruptAfterMs !== null && end > branch.lsn;
  if (isInterrupted) await interruptRejoin(rounds, victim, interruptAfterMs, () => outcome().method !== "streamed");
  await untilStreaming();

  const differences = await compareStandbys(rounds, victim);
  const round = { load, ending, isInterrupted, tailBytes: Number(end - branch.lsn), ...outcome() };
  const context = `seed ${seed}, round ${number}: ${JSON.stringify(round)}`;
  expect(differences.slice(0, DIFFERENCES_SHOWN), context).toEqual([]);

  const contents = await rounds.withSession(await cluster.untilLeader(), readContents);
  await rounds.promote(victim);
  await rounds.withSession(victim, async (primary) => {
    expect(await readContents(primary), context).toEqual(contents);
    await expectIntact(primary, rounds.ledger.acknowledged);
  });
  // The power may have failed between the truncation and its log event.
  if (isInterrupted && round.method === "streamed") return { ...round, method: "truncated" };
  if (end > branch.lsn) expect(round.method, context).not.toBe("streamed");
  return round;
}

/** Cuts the power shortly after the node first changes pg_wal, as a truncation does, or begins to copy data. */
async function interruptRejoin(
  rounds: RoundsCluster,
  id: string,
  afterMs: number,
  hasBegun: () => boolean,
): Promise<void> {
  const { cluster } = rounds;
  const sidecar = cluster.sidecarOf(id);
  let frozen: Promise<unknown> | null = null;
  const freeze = () => {
    frozen ??= delay(afterMs).then(() => sendSignal(sidecar, "SIGSTOP"));
    return frozen;
  };
  const watcher = watch(join(rounds.pgdata(id), "pg_wal"), freeze);
  await waitFor(`${id} to begin its rejoin`, HEAL_MS, () => frozen !== null || hasBegun(), 200).finally(() =>
    watcher.close(),
  );
  await freeze();
  await rounds.cutPower([id]);
  cluster.start(id);
}
