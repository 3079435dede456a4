/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import { Client } from "pg";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { TermEvidence } from "../../../src/core/status/term_evidence.js";
import { identifySystem } from "../../../src/postgres/replication/connection.js";
import { observeLeader } from "../../../src/postgres/replication/observe.js";
import { readLeadershipLog, recordEvidence } from "../../../src/postgres/rulesets/leadership_table.js";
import {
  bootstrapCluster,
  type RulesetRow,
  readRulesets,
  writeRuleset,
} from "../../../src/postgres/rulesets/ruleset_table.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import type { Node } from "../server_harness/replication_node.js";

const RULESET: Ruleset = {
  policy: { at_least: 2 },
  members: ["n1", "n2", "n3"].map((id) => ({
    id,
    incarnation: `i-${id}`,
    labels: { zone: 'it\'s "a"' },
    eligible: true,
  })),
};
const FIRST: RulesetRow = {
  number: { term: 2n, subterm: 0 },
  state: "proposed",
  ruleset: RULESET,
  writtenBy: "n1",
  cause: "founding",
};
const SECOND: RulesetRow = {
  ...FIRST,
  number: { term: 2n, subterm: 1 },
  ruleset: { ...RULESET, policy: "majority" },
  cause: "policy",
};
/** The same two rulesets in their stored format, which the first releases can also read. */
const STORED = {
  first: { cohort: RULESET.members, policy: { kind: "at_least", copies: 2 } },
  second: { cohort: RULESET.members, policy: { kind: "majority" } },
};
const DECIDED: RulesetRow = { ...SECOND, state: "decided", ruleset: null };

/** A restored record does not keep its original cause. */
const REWRITTEN = expect.not.stringContaining(FIRST.cause);
const EVIDENCE: TermEvidence = {
  term: 2n,
  leader: "n1",
  coordinator: "n2",
  cause: 'it\'s "gone"',
  recruited: ["n1", "n2"],
  bootstrapping: false,
  startedUnixMs: 1_700_000_000_000,
  detectMs: null,
  recruitMs: 2,
  promoteMs: 3,
  establishMs: 4,
};

const BOOTSTRAP = {
  superuser: { name: "postgres", password: "super'secret" },
  replication: { name: "quorate_replication", password: "repl secret", random: false },
  ruleset: RULESET,
  term: 2n,
  writtenBy: "n1",
  cause: "founding",
};

describe("rulesets in the WAL", () => {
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
  });
  afterEach(() => cluster.reset());

  async function current(): Promise<unknown> {
    return (await leader.session.query("select term::text, subterm, ruleset from quorate.current_ruleset"))[0];
  }

  it("are absent before bootstrap, which creates login roles and does not wait for a quorum", async () => {
    expect(await readRulesets(leader.session)).toEqual({ kind: "none" });
    expect(await readLeadershipLog(leader.session)).toEqual({ records: [], evidence: [] });
    const before = (await observeLeader(leader.session)).flushLsn;
    const lsn = await bootstrapCluster(leader.session, BOOTSTRAP);
    expect(lsn).toBeGreaterThan(before);
    expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows: [FIRST] });
    const { name, password } = BOOTSTRAP.replication;
    const target = {
      host: "127.0.0.1",
      port: leader.port,
      user: name,
      password,
      applicationName: "n2@2",
      connectTimeoutMs: 60_000,
    };
    expect((await identifySystem(target)).timeline).toBe(2n);
    const client = new Client({
      host: "127.0.0.1",
      port: leader.port,
      user: "postgres",
      password: BOOTSTRAP.superuser.password,
      database: "postgres",
    });
    await client.connect();
    await client.end();
    expect(await leader.log()).not.toMatch(/secret/);
  });

  it("are read oldest first, also on a standby; the view shows the newest decided one", async () => {
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await writeRuleset(leader.session, SECOND);
    expect(await current()).toEqual({ term: "2", subterm: 0, ruleset: STORED.first });
    await writeRuleset(leader.session, DECIDED);
    expect(await current()).toEqual({ term: "2", subterm: 1, ruleset: STORED.second });
    const before = await readLeadershipLog(leader.session);
    expect(before.evidence).toEqual([]);
    await recordEvidence(leader.session, EVIDENCE);
    await recordEvidence(leader.session, { ...EVIDENCE, leader: "n3" });
    const { flushLsn: lsn } = await observeLeader(leader.session);
    const follower = await cluster.node("n2");
    await follower.start({ standby: true });
    await follower.follow(leader, 2n);
    await until("the follower to catch up", async () => {
      const rows = await follower.session.query<{ ok: boolean }>(
        "select pg_last_wal_replay_lsn() >= $1::pg_lsn as ok",
        [`0/${lsn.toString(16)}`],
      );
      return rows[0]?.ok;
    });
    expect(await readRulesets(follower.session)).toEqual({ kind: "rows", rows: [FIRST, SECOND, DECIDED] });
    expect(await readLeadershipLog(follower.session)).toEqual({ ...before, evidence: [EVIDENCE] });
    expect(before.records.map(({ number, state, cause }) => [number.subterm, state, cause])).toEqual([
      [0, "proposed", "founding"],
      [1, "proposed", "policy"],
      [1, "decided", "policy"],
    ]);
    for (const { at } of before.records) expect(Math.abs(Date.parse(at) - Date.now())).toBeLessThan(600_000);
    await leader.write(`update quorate.leadership_history set evidence = '{"phases": "fast"}'`);
    expect(await readLeadershipLog(leader.session)).toEqual({ ...before, evidence: [] });
  });

  it("are written despite a user's lock on the table and a trigger that rejects inserts", async () => {
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await leader.write(
      "create function public.no() returns trigger language plpgsql as 'begin raise exception ''no''; end'",
    );
    await leader.write("create trigger no before insert on quorate.ruleset_history execute function public.no()");
    const blocker = await leader.connect();
    blocker.on("lost", () => {});
    await blocker.query("begin");
    await blocker.query("lock table quorate.ruleset_history in access exclusive mode");
    await writeRuleset(leader.session, SECOND);
    expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows: [FIRST, SECOND] });
  });

  it("survive a dropped schema: the next write recreates it", async () => {
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await leader.write("drop schema quorate cascade");
    expect(await readRulesets(leader.session)).toEqual({ kind: "none" });
    await writeRuleset(leader.session, SECOND);
    expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows: [SECOND] });
    expect(await current()).toMatchObject({ subterm: 1 });
  });

  it("are rewritten before a proposal if the table was dropped or emptied, so it is never the first row", async () => {
    const effective = [FIRST, { ...FIRST, state: "decided", ruleset: null } as const];
    const cause = REWRITTEN;
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await writeRuleset(leader.session, SECOND, effective);
    expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows: [FIRST, SECOND] });
    for (const statement of ["drop schema quorate cascade", "delete from quorate.ruleset_history"]) {
      await leader.write(statement);
      await writeRuleset(leader.session, SECOND, effective);
      const rows = [...effective.map((record) => ({ ...record, cause })), SECOND];
      expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows });
      expect(await current()).toEqual({ term: "2", subterm: 0, ruleset: STORED.first });
    }
  });

  it("replace those restored from another cluster's dump, regardless of their numbers and members", async () => {
    const decided = { ...FIRST, state: "decided", ruleset: null } as const;
    const effective = [FIRST, decided];
    const cause = REWRITTEN;
    const elsewhere = {
      ...RULESET,
      members: RULESET.members.map((member) => ({ ...member, incarnation: "elsewhere" })),
    };
    const same = { ...FIRST, ruleset: elsewhere };
    const later = { ...same, number: { term: 7n, subterm: 0 } };
    const forceRemoved = { ...later, forceRemoved: [{ id: "n2", incarnation: "i-n2" }] };
    await bootstrapCluster(leader.session, BOOTSTRAP);
    for (const foreign of [[same], [same, later], [FIRST, decided, later], [forceRemoved]]) {
      await leader.write("drop schema quorate cascade");
      for (const row of foreign) await writeRuleset(leader.session, row);
      await writeRuleset(leader.session, FIRST, effective);
      const read = await readRulesets(leader.session);
      expect(read).toEqual({ kind: "rows", rows: [...effective.map((record) => ({ ...record, cause })), FIRST] });
    }
    await leader.write("update quorate.ruleset_history set ruleset = '{}' where ruleset is not null");
    await writeRuleset(leader.session, FIRST, effective);
    expect(await readRulesets(leader.session)).toMatchObject({ kind: "rows", rows: [{ ruleset: RULESET }, {}, {}] });
    // An older dump of this cluster is kept, because the records in effect are appended after it.
    const before = { ...same, number: { term: 1n, subterm: 0 } };
    await leader.write("delete from quorate.ruleset_history");
    await writeRuleset(leader.session, before);
    await writeRuleset(leader.session, FIRST, effective);
    expect(await readRulesets(leader.session)).toMatchObject({ kind: "rows", rows: [before, {}, {}, {}] });
  });

  it("list force-removed nodes in a separate table that earlier releases do not read", async () => {
    const forceRemoved = ["n2", "n3"].map((id) => ({ id, incarnation: `i-${id}` }));
    const without: RulesetRow = { ...FIRST, number: { term: 3n, subterm: 0 }, forceRemoved };
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await writeRuleset(leader.session, without);
    await writeRuleset(leader.session, SECOND);
    expect(await readRulesets(leader.session)).toEqual({ kind: "rows", rows: [FIRST, without, SECOND] });
    const [row] = await leader.session.query("select ruleset from quorate.ruleset_history where term = 3");
    expect(row).toEqual({ ruleset: STORED.first });
  });

  it("are reported as damaged, with the row number, if a user has changed them", async () => {
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await leader.write(`update quorate.ruleset_history set ruleset = '{"policy": {"kind": "whim"}, "cohort": []}'`);
    const read = await readRulesets(leader.session);
    expect(read).toMatchObject({
      kind: "damaged",
      reason: expect.stringMatching(/\b1\b.*quorate\.ruleset_history/),
    });
  });

  it("cannot be written while a prepared transaction holds the lock, and the error reports it", async () => {
    await leader.stop();
    await leader.start({ standby: true, settings: { max_prepared_transactions: "2" } });
    await leader.promote(3n);
    await bootstrapCluster(leader.session, BOOTSTRAP);
    await leader.write(
      "begin; lock table quorate.ruleset_history in access exclusive mode; prepare transaction 'stuck'",
    );
    await expect(writeRuleset(leader.session, SECOND)).rejects.toThrow(/"stuck"/);
    await leader.write("rollback prepared 'stuck'");
    await writeRuleset(leader.session, SECOND);
  });
});
