/** @module-tag gate */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Lsn } from "../../../src/core/wal/lsn.js";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import type { OsUser } from "../../../src/platform/process/os_user.js";
import { SerialQueue } from "../../../src/platform/serial_queue.js";
import { type WalEvent, WalWalk } from "../../../src/postgres/data_directory/wal_walk.js";
import { WitnessRulesetSender } from "../../../src/postgres/monitoring/witness_ruleset_sender.js";
import type { LeaderView } from "../../../src/postgres/replication/observe.js";
import { bootstrapCluster, type RulesetRow, writeRuleset } from "../../../src/postgres/rulesets/ruleset_table.js";
import {
  applyWalRecord,
  parseStoredRulesets,
  type StoredRulesets,
} from "../../../src/postgres/rulesets/ruleset_tracker.js";
import { emitRulesetMessage } from "../../../src/postgres/rulesets/wal_message.js";
import type { SqlRunner } from "../../../src/postgres/session/runner.js";
import { WalStore } from "../../../src/witness/wal_store.js";
import { Rng } from "../../simulation/world/prng.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import type { Node } from "../server_harness/replication_node.js";

const SEGMENT = 2 ** 20;
const CURRENT_USER: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };
const MEMBERS = ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `i-${id}`, labels: {}, eligible: id !== "n3" }));
const RULESET: Ruleset = {
  policy: "majority",
  members: MEMBERS.map((member) => (member.id === "n3" ? { ...member, witness: true } : member)),
};
const FIRST: RulesetRow = {
  number: { term: 2n, subterm: 0 },
  state: "proposed",
  ruleset: RULESET,
  writtenBy: "n1",
  cause: "bootstrapping",
};
const SECOND: RulesetRow = {
  ...FIRST,
  number: { term: 2n, subterm: 1 },
  ruleset: { ...RULESET, policy: { at_least: 3 } },
};
const BOOTSTRAP = {
  superuser: null,
  replication: { name: "quorate_replication", password: "repl secret", random: true },
  ruleset: RULESET,
  term: 2n,
  writtenBy: "n1",
  cause: "bootstrapping",
};

describe("the WAL of a witness", () => {
  let cluster: Cluster;
  let leader: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  beforeEach(async () => {
    leader = await cluster.node("n1");
    await leader.start({ standby: true });
    await leader.promote(2n);
    await leader.session.query("set synchronous_commit = local");
    await bootstrapCluster(leader.session, BOOTSTRAP);
  });
  afterEach(() => cluster.reset());

  async function flushed(): Promise<Lsn> {
    const [row] = await leader.session.query<{ lsn: string }>("select pg_current_wal_flush_lsn()::text as lsn");
    return parseLsn(row?.lsn ?? "0/0");
  }

  /** Simulates a walsender: appends timeline 2 from the start of its first segment, in chunks of random size. */
  async function received(rng: Rng, upTo: Lsn): Promise<{ readonly log: WalStore; readonly from: Lsn }> {
    const wal = join(leader.dataDir, "pg_wal");
    const names = (await readdir(wal)).filter((name) => /^00000002[0-9A-F]{16}$/.test(name)).sort();
    const [first = ""] = names;
    const from = (BigInt(`0x${first.slice(8, 16)}`) << 32n) + BigInt(`0x${first.slice(16)}`) * BigInt(SEGMENT);
    const log = await WalStore.begin(join(cluster.dir, `wal-${rng.below(1e9)}`), CURRENT_USER, {
      systemIdentifier: "1",
      segmentBytes: SEGMENT,
      serverVersion: "15",
      from,
      history: { timeline: 2n, ancestors: [] },
    });
    const bytes = Buffer.concat(await Promise.all(names.map((name) => readFile(join(wal, name))))).subarray(
      0,
      Number(upTo - from),
    );
    for (let at = 0; at < bytes.length;) {
      const chunks: Buffer[] = [];
      for (let i = 0; i < 500 && at < bytes.length; i++) {
        const size = rng.pick([1, 3, 24, 500, 8192]);
        chunks.push(bytes.subarray(at, at + size));
        at += size;
      }
      await log.append(2n, chunks);
    }
    return { log, from };
  }

  async function generateWal(rng: Rng): Promise<void> {
    await leader.session.query("create table if not exists public.t (id serial, pad text)");
    for (let i = 0; i < 12; i++) {
      const bytes = rng.pick([1, 100, 7_000, 60_000]);
      await leader.session.query(
        "insert into public.t (pad) select string_agg(md5(random()::text), '') from generate_series(1, $1)",
        [bytes],
      );
      if (rng.below(4) === 0) await leader.session.query("select pg_switch_wal()");
    }
  }

  it.each([1, 2, 3])("has the leader's position and rulesets regardless of chunk sizes (seed %i)", async (seed) => {
    const rng = new Rng(seed, "witness log");
    await generateWal(rng);
    await writeRuleset(leader.session, SECOND, [FIRST]);
    await generateWal(rng);
    const end = await flushed();
    const { log } = await received(rng, end);
    expect(log.position).toEqual({ timeline: 2n, lsn: end });
    expect(parseStoredRulesets(log.storedRulesets).map(({ number, ruleset }) => [number.subterm, ruleset])).toEqual([
      [0, RULESET],
      [1, SECOND.ruleset],
    ]);
    await log.close();
    const again = await WalStore.open(log.dir, CURRENT_USER);
    expect([again?.position, again?.storedRulesets]).toEqual([log.position, log.storedRulesets]);
    await again?.close();
  });

  it("ignores messages from an ordinary role and from rolled back transactions", async () => {
    const { session } = leader;
    const other = { ...SECOND, ruleset: { ...RULESET, members: RULESET.members.slice(0, 1) } };
    await session.query("create role guest login; set role guest");
    await session.query("select pg_logical_emit_message(true, 'quorate', '[]')");
    await expect(session.query("select pg_create_restore_point('quorate rules')")).rejects.toThrow("permission denied");
    await session.query("set role postgres");
    await session.query("begin");
    await session.query("create table public.undone (i int)");
    await emitRulesetMessage(session, [other]);
    await session.query("rollback");
    await session.query("select pg_logical_emit_message(false, 'quorate', '[]'); create table public.done (i int)");
    const { log } = await received(new Rng(1, "forged"), await flushed());
    expect(parseStoredRulesets(log.storedRulesets).map(({ ruleset }) => ruleset)).toEqual([RULESET]);
    await log.close();
  });

  async function bytesOf(from: Lsn, to: Lsn): Promise<Buffer> {
    const { log } = await received(new Rng(1, "bytes"), to);
    const bytes = await log.read(from, Number(to - from));
    await log.close();
    return bytes;
  }

  it("picks up rulesets that commit after a timeline that never received a record", async () => {
    const { session } = leader;
    await session.query("begin");
    await emitRulesetMessage(session, [FIRST, SECOND]);
    await session.query("select pg_switch_wal()");
    const forkLsn = await flushed();
    await session.query("commit");
    const end = await flushed();
    const { log } = await received(new Rng(1, "fork"), forkLsn);
    await log.branch({ timeline: 3n, ancestors: [{ timeline: 2n, end: forkLsn }] }, forkLsn);
    expect(await log.resume()).toEqual({ timeline: 2n, lsn: forkLsn });
    await log.append(2n, [await bytesOf(forkLsn, end)]);
    expect(parseStoredRulesets(log.storedRulesets).map(({ number }) => number.subterm)).toEqual([0, 1]);
    await log.close();
  });

  it("discards open transactions at the first record of a new timeline, because their XIDs are reused", async () => {
    const history = await readFile(join(leader.dataDir, "pg_wal", "00000002.history"), "utf8");
    const begins = parseLsn(history.trim().split("\t")[1] ?? "");
    const from = begins - (begins % BigInt(SEGMENT));
    let storedRulesets: StoredRulesets = { text: "", at: String(begins), begun: [{ xid: 4_000_000, text: "[]" }] };
    const onRecord = (record: WalEvent) => {
      storedRulesets = applyWalRecord(storedRulesets, record);
    };
    new WalWalk({ from, segmentBytes: SEGMENT, checked: true, onEvent: onRecord }).push(
      await bytesOf(from, await flushed()),
    );
    expect(storedRulesets.begun).toEqual([]);
  });

  it("does not receive stale rulesets when another witness starts during a ruleset change", async () => {
    const queue = new SerialQueue<() => Promise<void>>((run) => run());
    const enqueue = (run: () => Promise<void>) =>
      new Promise<void>((go, fail) => queue.push(() => run().then(go, fail)));
    let written: Promise<void> | null = null;
    const interceptor: SqlRunner = {
      async query(...args) {
        // Make the change happen between reading the rulesets and emitting them.
        if (written === null && args[0].includes("pg_logical_emit_message")) {
          let hasBegun = false;
          written = enqueue(async () => {
            hasBegun = true;
            await writeRuleset(leader.session, SECOND, [FIRST]);
          });
          if (hasBegun) await written;
        }
        return leader.session.query(...args);
      },
    };
    const walsenders = [
      { applicationName: "n4-witness-clone@2", backendPid: 1 },
    ] as unknown as LeaderView["walsenders"];
    await new WitnessRulesetSender(enqueue, (text) => expect.unreachable(text)).check(interceptor, { walsenders });
    await written;
    const { log } = await received(new Rng(1, "race"), await flushed());
    expect(parseStoredRulesets(log.storedRulesets).map(({ number }) => number.subterm)).toEqual([0, 1]);
    await log.close();
  });

  it("ends at its last complete record after a crash, regardless of what follows", async () => {
    const rng = new Rng(7, "torn");
    await generateWal(rng);
    const end = await flushed();
    const { log, from } = await received(rng, end);
    // Append part of the next record, as sent by a leader that then crashes.
    await leader.session.query("insert into public.t (pad) values (repeat('x', 5000))");
    const wal = join(leader.dataDir, "pg_wal");
    const names = (await readdir(wal)).filter((name) => /^00000002[0-9A-F]{16}$/.test(name)).sort();
    const all = Buffer.concat(await Promise.all(names.map((name) => readFile(join(wal, name)))));
    await log.append(2n, [all.subarray(Number(end - from), Number(end - from) + 40)]);
    await log.close();
    const again = await WalStore.open(log.dir, CURRENT_USER);
    expect(again?.position).toEqual({ timeline: 2n, lsn: end });
    expect(await again?.resume()).toEqual({ timeline: 2n, lsn: end });
    await again?.close();
  });
});
