/** A node takes part with the WAL on its disk, whatever replay does: design/elections.md#nodes-without-sql */

import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { effectiveRulesetsOf } from "../../../src/core/ruleset/effective_rulesets.js";
import { readEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { until } from "../../../src/local_cluster/waiting.js";
import { findRecoveryEnd, WalFiles } from "../../../src/postgres/data_directory/wal_end.js";
import { findRulesetMessageQuickly, readRulesetsInWal } from "../../../src/postgres/rulesets/rulesets_in_wal.js";
import { findStartupProcess } from "../../../src/postgres/server/startup_process.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { sharedCluster } from "../harness/scenarios.js";

const SEGMENT = 2n ** 24n;
const { signal } = new AbortController();
const soon = <T>(what: string, probe: () => T | null | undefined | Promise<T | null>) =>
  until<T>(probe, { what, deadlineMs: HEAL_MS, everyMs: 5, signal });
const message = (megabytes: number) =>
  `pg_logical_emit_message(true, 'test', repeat(repeat('x', 1000000), ${megabytes}))`;

async function termInWal(cluster: TestCluster, id: string): Promise<number | null> {
  const major = Number(await cluster.queryValue(id, "select current_setting('server_version_num')::int / 10000"));
  const dataDir = join(cluster.node(id).dataDir, "pgdata");
  const end = await findRecoveryEnd(dataDir);
  const files = end === null ? null : await WalFiles.of(dataDir, end);
  if (end === null || files === null) throw new Error("could not find the end of the WAL");
  const records = await readRulesetsInWal(files, end.lsn, major);
  expect((await findRulesetMessageQuickly(files, end.lsn, major))?.rulesets ?? null).toEqual(records);
  // Neither an old nor a wrong flush position may shorten the result.
  for (const flushed of [end.lsn - 20_000n, end.lsn + SEGMENT])
    expect((await findRecoveryEnd(dataDir, flushed))?.lsn).toBeGreaterThanOrEqual(end.lsn);
  return records === null ? null : Number(effectiveRulesetsOf(records)?.newestNumber.term);
}

/**
 * Returns the stopped startup process, or null if the signal came late. A node waits for a recovery that has less than
 * 64 MB left, and replaying 300 MB can take less time than this process waits for a CPU.
 */
async function restartAndStopRecovery(cluster: TestCluster, id: string) {
  await cluster.killNode(id);
  const end = await findRecoveryEnd(join(cluster.node(id).dataDir, "pgdata"));
  if (end === null) throw new Error("could not find the end of the WAL");
  cluster.start(id);
  const { pid } = await soon("the postmaster", () => cluster.postgresOf(id)[0]);
  const startup = await soon("recovery to begin", async () => {
    const found = await findStartupProcess(pid, SEGMENT);
    return found?.segment == null ? null : readEntry(found.pid);
  });
  sendSignal(startup, "SIGSTOP");
  const segment = (await findStartupProcess(pid, SEGMENT))?.segment;
  return segment != null && end.lsn / SEGMENT - segment.number >= 8n ? startup : null;
}

describe("the WAL on disk", () => {
  const shared = sharedCluster({ walSegment: "16MB", settings: { max_wal_size: "8GB" } });

  test("a node in crash recovery acknowledges commits and votes", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const [recovering = "", other = ""] = cluster.others(leader);
    await cluster.queryValue(leader, "create table orders (n int)");
    await cluster.queryValue(leader, `select ${message(1)} from generate_series(1, 300)`);
    // A replayed truncation advances the minimum recovery point.
    await cluster.queryValue(leader, "truncate orders; insert into orders values (1)");
    await soon("replay", () => cluster.queryValue(recovering, "table orders"));
    const startup = await soon("recovery to be stopped early", () => restartAndStopRecovery(cluster, recovering));
    onTestFinished(() => void sendSignal(startup, "SIGCONT"));
    await cluster.untilStatus("streaming without SQL", ({ nodes }) =>
      nodes.some(
        (n) => n.id === recovering && n.streaming && n.troubles?.some(({ code }) => code === "crash_recovery"),
      ),
    );

    await cluster.killNode(leader);
    expect(await cluster.untilLeader([leader])).toBe(other);
    await cluster.queryValue(other, "insert into orders values (2)");
    await expect(cluster.queryValue(recovering, "select")).rejects.toMatchObject({ code: "57P03" });
    sendSignal(startup, "SIGCONT");
    cluster.start(leader);
    await cluster.untilHealthy();
    await soon("the row", () => cluster.queryValue(recovering, "select n from orders where n = 2"));
  });

  test("a forged message is ignored, and a write without a message makes the rulesets unknown", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "select pg_logical_emit_message(true, 'quorate', '[]')");
    expect(await termInWal(cluster, leader)).toBe(term);
    // Repeated, because the leader may have just written a message.
    await soon("unknown rulesets", async () => {
      await cluster.queryValue(leader, "update quorate.ruleset_history set written_by = written_by");
      return (await termInWal(cluster, leader)) === null || null;
    });
    await cluster.queryValue(leader, `select ${message(40)}`);
    expect(await soon("the next message", () => termInWal(cluster, leader))).toBe(term);
  });

  test("a leader is elected although the standbys keep rereading a large partial record", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "create table ledger as select 7");
    const from = await cluster.queryValue(leader, "select pg_current_wal_lsn()");
    const interrupted = expect(cluster.queryValue(leader, `select ${message(800)}`)).rejects.toThrow();
    const received = `select 1 where pg_last_wal_receive_lsn() - '${from}' > 400e6`;
    await soon("half of the record", () => cluster.queryValue(cluster.others(leader)[0] ?? "", received));
    await cluster.killNode(leader);
    await interrupted;
    const successor = await cluster.untilLeader([leader]);
    expect(await cluster.queryValue(successor, `select pg_current_wal_lsn() - '${from}' < 400e6`)).toBe("true");
    expect(await cluster.queryValue(successor, "table ledger")).toBe("7");
    cluster.start(leader);
  });
});
