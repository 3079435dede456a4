/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import { open, readFile, unlink } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type Lsn, parseLsn } from "../../../src/core/wal/lsn.js";
import type { Position } from "../../../src/core/wal/position.js";
import { historyFileName, realHistoriesAbove } from "../../../src/postgres/data_directory/history_file.js";
import { normalize } from "../../../src/postgres/data_directory/normalize.js";
import { hasPartialRecord, truncatePartialRecord } from "../../../src/postgres/data_directory/partial_record.js";
import { segmentName } from "../../../src/postgres/data_directory/segment_name.js";
import { findWalEnd } from "../../../src/postgres/data_directory/wal_end.js";
import { slotName } from "../../../src/postgres/replication/slots.js";
import { inspectTrailingWal } from "../../../src/postgres/replication/stop_replication.js";
import { InterimReceiver } from "../../../src/postgres/wal_stream/interim_receiver.js";
import { PgWalSink } from "../../../src/postgres/wal_stream/pg_wal_sink.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { identityOf, type Node, SUPERUSER, syncStandbyNamesOf } from "../server_harness/replication_node.js";

const PAGE = 8192n;
const SEGMENT = 1024n * 1024n;
const MESSAGE_BYTES = 1_500_000;

describe("WAL after the last complete record", () => {
  let cluster: Cluster;
  let n1: Node;
  let n2: Node;
  let n3: Node;
  /** The start of the segment in which a 1.5 MB record begins, and the end of that record. */
  let segment: Lsn;
  let end: Lsn;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  beforeEach(async () => {
    [n1, n2, n3] = await cluster.threeNodes();
    await n1.write("select pg_switch_wal()");
    await n1.write(`select pg_logical_emit_message(false, 'test', repeat('x', ${MESSAGE_BYTES}))`);
    const [row] = await n1.session.query<{ lsn: string }>("select pg_current_wal_insert_lsn()::text as lsn");
    end = parseLsn(row?.lsn ?? "0/0");
    segment = ((end - BigInt(MESSAGE_BYTES)) / SEGMENT) * SEGMENT;
    await until("both followers to replay the record", async () => {
      const ends = await Promise.all([n2, n3].map(({ session }) => received(session)));
      return ends.every((lsn) => lsn >= end);
    });
    await Promise.all([n1, n2, n3].map((node) => node.kill()));
  });
  afterEach(() => cluster.reset());

  async function received(session: Node["session"]): Promise<Lsn> {
    const [row] = await session.query<{ lsn: string }>("select pg_last_wal_replay_lsn()::text as lsn");
    return parseLsn(row?.lsn ?? "0/0");
  }

  /**
   * Erases the WAL of a stopped node from `from` on, as if it had never been received. WAL beyond `until` is already
   * erased.
   */
  async function eraseWalFrom(node: Node, from: Lsn, until: Lsn): Promise<void> {
    for (let at = from; at < until;) {
      const start = (at / SEGMENT) * SEGMENT;
      const path = join(node.dataDir, "pg_wal", segmentName({ timeline: 2n, number: start / SEGMENT }, SEGMENT));
      if (at === start) await unlink(path);
      else {
        const file = await open(path, "r+");
        await file.write(Buffer.alloc(Number(start + SEGMENT - at)), 0, undefined, Number(at - start));
        await file.close();
      }
      at = start + SEGMENT;
    }
  }

  async function startAndGetPosition(node: Node): Promise<Position> {
    await node.start({ standby: true });
    await node.revoke();
    return node.position();
  }

  /** Checks that a commit on n2 is acknowledged by n3 and becomes visible there. */
  async function expectSynchronousReplication(): Promise<void> {
    await n3.follow(n2, 3n);
    const client = await n2.connect();
    await client.query("insert into public.t values (1)");
    await client.close();
    await until(
      "the row to be visible on n3",
      async () => (await n3.session.query("select i from public.t")).length === 1,
    );
  }

  it.each([
    { what: "a page", from: () => segment + 3n * PAGE, fills: false },
    { what: "a segment", from: () => segment + SEGMENT, fills: true },
    { what: "a page of the next segment", from: () => segment + SEGMENT + 2n * PAGE, fills: true },
  ])("ends with $what, and the node can follow another timeline from there", async ({ from, fills }) => {
    await Promise.all([n2, n3].map((node) => eraseWalFrom(node, from(), end)));
    const position = await startAndGetPosition(n3);
    expect(position).toEqual(await startAndGetPosition(n2));
    expect(position.lsn - segment).toBeLessThan(PAGE);
    expect(await hasPartialRecord({ dataDir: n3.dataDir, position })).toBe(fills);

    await n2.promote(3n, { names: syncStandbyNamesOf([n3], 3n), followers: ["n3"] });
    if (fills) {
      await n3.kill();
      await truncatePartialRecord({ dataDir: n3.dataDir, position });
      expect(await startAndGetPosition(n3)).toEqual(position);
      expect(await hasPartialRecord({ dataDir: n3.dataDir, position })).toBe(false);
    }
    await expectSynchronousReplication();
  });

  it.each([
    { what: "a page", from: () => segment + 3n * PAGE },
    { what: "a segment", from: () => segment + SEGMENT },
    { what: "a page of the next segment", from: () => segment + SEGMENT + 2n * PAGE },
  ])("ends with $what, and the interim receiver gets past it without a restart", async ({ from }) => {
    await Promise.all([n2, n3].map((node) => eraseWalFrom(node, from(), end)));
    const [position] = await Promise.all([startAndGetPosition(n3), startAndGetPosition(n2)]);
    const ends = (replayed: Position) =>
      Promise.all([false, true].map((isIntact) => findWalEnd(n3.dataDir, replayed, { isIntact })));
    expect(await ends({ timeline: 2n, lsn: segment - 1n })).toEqual([position, position]);
    // Term 3 had no leader.
    await n2.promote(4n, { names: syncStandbyNamesOf([n3], 4n), followers: ["n3"] });
    const sink = await PgWalSink.open(n3.dataDir, cluster.user, position, 4n);
    const [row] = await n2.session.query<{ id: string }>(
      "select system_identifier::text as id from pg_control_system()",
    );
    const warnings: string[] = [];
    const receiver = new InterimReceiver({
      leader: "n2",
      name: "n3@4",
      slot: slotName(identityOf("n3")),
      systemIdentifier: row?.id ?? "",
      replicationUser: SUPERUSER,
      password: () => "",
      addressOf: () => ({ host: n2.rootDir, port: n2.port }),
      sink,
      warn: (text) => warnings.push(text),
    });
    onTestFinished(() => receiver.end());
    const client = await n2.connect();
    const hasRows = (rows: number) => async () => (await n3.session.query("select i from public.t")).length === rows;
    await client.query("insert into public.t values (1)");
    await until("n3 to replay the new timeline", hasRows(1));
    // Write beyond the end of the partial record.
    await client.query(`select pg_logical_emit_message(true, 'test', repeat('y', ${2 * MESSAGE_BYTES}))`);
    await receiver.end();
    expect(warnings).toEqual([]);
    const reached = await n3.position();
    expect(await ends(position)).toEqual([reached, reached]);

    await n3.follow(n2, 4n);
    await client.query("insert into public.t values (2)");
    await client.close();
    await until("the walreceiver of n3 to stream", hasRows(2));
  });

  it("an old record with a valid checksum in a recycled segment is not taken for the end of WAL", async () => {
    const position = await startAndGetPosition(n3);
    await n3.kill();
    const path = (lsn: Lsn) =>
      join(n3.dataDir, "pg_wal", segmentName({ timeline: 2n, number: lsn / SEGMENT }, SEGMENT));
    // The last record of the previous segment is a segment switch, which consists of only a header.
    const before = await readFile(path(segment - 1n));
    const at = before.findLastIndex((_, i) => i % 8 === 0 && before.readUInt32LE(i) === 24 && before[i + 16] === 0x40);
    expect(at).toBeGreaterThan(0);
    const file = await open(path(position.lsn), "r+");
    await file.write(before, at, 24, Number(position.lsn % SEGMENT));
    await file.close();
    for (const isIntact of [false, true])
      expect(await findWalEnd(n3.dataDir, { timeline: 2n, lsn: segment }, { isIntact })).toEqual(position);
  });

  it("trap 26: with a partial record up to a segment boundary, a node requests WAL that no leader has", async () => {
    await Promise.all([n2, n3].map((node) => eraseWalFrom(node, segment + SEGMENT, end)));
    await Promise.all([n2, n3].map(startAndGetPosition));
    await n2.promote(3n, { followers: ["n3"] });
    await n3.setUpstream(n2, 3n);
    // PostgreSQL 15.18 fails with the first message. 18.6 waits and logs the second.
    await n3.untilLogged(/ahead of the (WAL|upstream server's) flush position/);
  });

  it("a partial record is distinguished from a complete one, wherever it ends", async () => {
    const { dataDir } = n3;
    const wrong: string[] = [];
    let last = end;
    let lsn: Lsn | null = null;
    // The position is known once the record is incomplete.
    for (const from of [((end - 1n) / PAGE) * PAGE, segment + SEGMENT + PAGE]) {
      await eraseWalFrom(n2, from, last);
      last = from;
      lsn ??= (await startAndGetPosition(n2)).lsn;
      await n2.kill();
    }
    const position = { timeline: 2n, lsn: lsn ?? 0n };
    expect(await hasPartialRecord({ dataDir, position })).toBe(false);
    last = end;
    for (let from = ((end - 1n) / PAGE) * PAGE; from >= segment + PAGE; from -= PAGE) {
      await eraseWalFrom(n3, from, last);
      last = from;
      const isPartial = await hasPartialRecord({ dataDir, position });
      if (isPartial !== from >= segment + SEGMENT) wrong.push(`${from - segment}: ${isPartial}`);
    }
    expect(wrong).toEqual([]);
  });

  it("a complete record that PostgreSQL rejects is not treated as partial, so later WAL is kept", async () => {
    await eraseWalFrom(n2, segment + SEGMENT, end);
    const { lsn } = await startAndGetPosition(n2);
    const file = await open(
      join(n3.dataDir, "pg_wal", segmentName({ timeline: 2n, number: segment / SEGMENT }, SEGMENT)),
      "r+",
    );
    await file.write("damaged", Number(20n * PAGE + 100n));
    await file.close();
    const position = await startAndGetPosition(n3);
    expect(position).toEqual({ timeline: 2n, lsn });
    expect(await hasPartialRecord({ dataDir: n3.dataDir, position })).toBe(false);
  });

  it("WAL after a damaged page is kept, although the page looks like the end of a partial record", async () => {
    await eraseWalFrom(n2, segment + SEGMENT, end);
    const position = await startAndGetPosition(n2);
    const damaged = join(n3.dataDir, "pg_wal", segmentName({ timeline: 2n, number: segment / SEGMENT + 1n }, SEGMENT));
    const file = await open(damaged, "r+");
    await file.write(Buffer.alloc(Number(PAGE)), 0, undefined, Number(2n * PAGE));
    await file.close();
    const before = await readFile(damaged);
    expect(await hasPartialRecord({ dataDir: n3.dataDir, position })).toBe(true);
    await truncatePartialRecord({ dataDir: n3.dataDir, position });
    expect((await readFile(damaged)).equals(before)).toBe(true);
    expect(await hasPartialRecord({ dataDir: n3.dataDir, position })).toBe(true);
  });

  it("unreplayed records of a newer timeline are detected, and a restart replays them", async () => {
    const position = await startAndGetPosition(n3);
    await n3.kill();
    await startAndGetPosition(n1);
    await n1.promote(3n);
    await n1.write("insert into public.t values (1)");
    await n1.kill();
    for (const name of [historyFileName(3n), segmentName({ timeline: 3n, number: position.lsn / SEGMENT }, SEGMENT)])
      await n3.copyWalFile(n1, name);
    expect((await inspectTrailingWal({ dataDir: n3.dataDir, position })).isUnread).toBe(true);
    const after = await startAndGetPosition(n3);
    expect(after.timeline).toBe(3n);
    expect(await inspectTrailingWal({ dataDir: n3.dataDir, position: after })).toEqual({ beyond: {}, isUnread: false });
  });

  it("trap 26: a timeline without records is requested from every leader until PostgreSQL restarts", async () => {
    const position = await startAndGetPosition(n3);
    expect(await startAndGetPosition(n2)).toEqual(position);
    expect(await startAndGetPosition(n1)).toEqual(position);
    await n1.promote(3n);
    await n3.copyWalFile(n1, historyFileName(3n));
    await n3.untilLogged("new target timeline is 3");
    await n1.kill();
    expect(await n3.position()).toEqual(position);
    expect(await realHistoriesAbove(n3.dataDir, position.timeline)).toEqual([3n]);

    await n2.promote(4n, { names: syncStandbyNamesOf([n3], 4n), followers: ["n3"] });
    await n3.setUpstream(n2, 4n);
    await n3.untilLogged("requested timeline 3 is not in this server's history");
    await n3.kill();
    await n3.setAutoConf({ primary_conninfo: "" });
    await normalize(n3.dataDir);
    expect(await startAndGetPosition(n3)).toEqual(position);
    expect(await realHistoriesAbove(n3.dataDir, position.timeline)).toEqual([]);
    await n3.follow(n2, 4n);
  });
});
