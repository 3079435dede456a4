/** Makes the primary write WAL that no standby receives, and ends it. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import type { Lsn } from "../../../src/core/wal/lsn.js";
import type { Position } from "../../../src/core/wal/position.js";
import { voidsAcknowledgement } from "../../../src/local_cluster/client.js";
import { ifExists } from "../../../src/platform/exists.js";
import { readHistory } from "../../../src/postgres/data_directory/history_file.js";
import { findRecoveryEnd } from "../../../src/postgres/data_directory/wal_end.js";
import type { Rng } from "../../simulation/world/prng.js";
import { type Load, preamble, type Step } from "./loads.js";
import { column, type RoundsCluster } from "./rounds_cluster.js";

export type Ending = "power_cut" | "kill" | "fencing";

export interface Tail {
  readonly victim: string;
  readonly branch: Position;
  readonly end: Lsn;
}

const LOCAL = "set synchronous_commit = local";
const FILES = "select pg_relation_filepath(oid) from pg_class where oid >= 16384 and relfilenode <> 0";
const LEDGER_EVERY_MS = 25;
/** A new leader requests a checkpoint after one second. In the tail, it would cause a refusal under any load. */
const OWN_CHECKPOINT_MS = 1500;

/** Resolves when another node leads. The former primary is still isolated, and its sidecar runs only after fencing. */
export async function writeTail(rounds: RoundsCluster, load: Load, ending: Ending, rng: Rng): Promise<Tail> {
  const { cluster, network } = rounds;
  const victim = await rounds.healthyLeader();
  const established = cluster.logEvents(victim, "established").at(-1)?.time;
  await delay(Math.max(0, new Date(established ?? 0).getTime() + OWN_CHECKPOINT_MS - Date.now()));
  const untilReplaced = rounds.nextLogEvent(cluster.others(victim), "established");
  await rounds.withSession(victim, async (writer, clients) => {
    const sessions = { main: await clients.run(LOCAL), second: await clients.run(LOCAL) };
    const spanning = await clients.run(LOCAL);
    const some = (least: number, most: number) =>
      Array.from({ length: rng.between(least, most) }, () => rng.pick(load.steps));
    const run = async (steps: readonly Step[]) => {
      for (const step of steps) await step(sessions, rng);
    };
    await run([...preamble(rng), ...(load.before ?? [])]);
    const writtenBack = await column(
      writer,
      `${FILES} and (hashtext(relname || ${rng.below(1000)}) & 3) < ${rng.below(5)}`,
    );
    // This transaction begins before the branch point, and may end in the tail.
    const outcome = rng.pick(["commit", "rollback", "select", null, null]);
    if (outcome !== null)
      await spanning.query(`begin; update spanning set value = value + 1 where id % 50 = ${rng.below(50)}`);
    await insertLedgerRow(rounds, writer);

    const writeLedger = async () => {
      for (;;) await insertLedgerRow(rounds, writer).then(() => delay(LEDGER_EVERY_MS));
    };
    const diverge = async () => {
      await run(some(0, 4));
      for (const id of cluster.others(victim)) network.blockPostgresPort(id, cluster.node(victim));
      if (outcome !== null) await spanning.query(outcome);
      await run([...some(3, 8), ...(load.last ?? [])]);
    };
    const end = async () => {
      await delay(rng.below(10));
      network.isolate(victim);
      if (ending !== "fencing") await cluster.killNode(victim);
      if (ending !== "power_cut") return;
      await writeBack(writtenBack.map((path) => join(rounds.pgdata(victim), path)));
      await rounds.cutPower([victim]);
    };
    // The last statements race with the fault, so that some of their WAL is not flushed.
    const fail = () => Promise.all([end(), run(some(1, 3)).catch(expectDisconnect)]);
    await Promise.all([writeLedger().catch(expectDisconnect), diverge().catch(expectDisconnect).then(fail)]);
  });
  await untilReplaced();
  return locateTail(rounds, victim);
}

/** The kernel may write any file before a power failure. In so short a round, all evicted pages would otherwise be lost. */
async function writeBack(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const file = await ifExists(open(path));
    await file?.datasync().finally(() => file.close());
  }
}

async function insertLedgerRow({ ledger }: RoundsCluster, writer: pg.Client): Promise<void> {
  const n = ledger.next++;
  let isVoid = false;
  writer.removeAllListeners("notice").on("notice", (notice) => {
    isVoid ||= voidsAcknowledgement(notice);
  });
  await writer.query(`insert into ledger values (${n})`);
  if (!isVoid) ledger.acknowledged.push(n);
}

function expectDisconnect(error: unknown): void {
  const isDisconnect =
    error instanceof pg.DatabaseError
      ? error.code?.startsWith("57P")
      : /connection|ECONNRESET|EPIPE/i.test(String(error));
  if (!isDisconnect) throw error;
}

async function locateTail(rounds: RoundsCluster, victim: string): Promise<Tail> {
  const { leader, term } = await rounds.cluster.untilStatus(
    `a successor of ${victim}`,
    (status) => status.established && status.leader !== null && status.leader !== victim,
  );
  const end = await findRecoveryEnd(rounds.pgdata(victim));
  const file = await readHistory(rounds.pgdata(leader ?? ""), BigInt(term ?? 0));
  const ancestors = file.kind === "history" ? file.history.ancestors : [];
  const ancestor = ancestors.find(({ timeline }) => timeline === end?.timeline);
  if (end === null || ancestor === undefined) throw new Error(`could not find the branch point of ${victim}`);
  return { victim, branch: { timeline: end.timeline, lsn: ancestor.end }, end: end.lsn };
}
