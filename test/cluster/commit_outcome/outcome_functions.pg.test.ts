import type pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { feed } from "../../../src/features/feed/index.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../features/pooler/harness/bouncer.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { EXAMPLES, lossyProxy } from "./examples.js";
import {
  CANCEL_WAITING,
  finalOutcome,
  firstValue,
  IN_PROGRESS,
  install,
  OUTCOME,
  pay,
  SCRIPT,
  session,
  TOKEN,
  UNKNOWN,
} from "./functions.js";

/** The long timeout lets a leader outlast the tests that stop replication. */
const shared = sharedCluster({
  detect: "10s",
  commitGuard: false,
  walSegment: "1MB",
  settings: { wal_level: "logical", max_prepared_transactions: 4 },
});
const BRIEFLY = "select quorate_commits.outcome($1, '300 ms')";

async function begin() {
  const cluster = shared();
  const leader = await install(cluster);
  return { cluster, leader, client: await session(cluster, leader), admin: await session(cluster, leader, "postgres") };
}

/** Returns a function that resumes them. */
function freezeReceivers(cluster: TestCluster, ids: readonly string[]): () => void {
  const receivers = ids.flatMap((id) => cluster.postgresOf(id)).filter(({ args }) => /walreceiver/.test(args.join()));
  expect(receivers).toHaveLength(ids.length);
  for (const entry of receivers) sendSignal(entry, "SIGSTOP");
  return () => {
    for (const entry of receivers) sendSignal(entry, "SIGCONT");
  };
}

const cancelCommit = (admin: pg.Client) =>
  waitFor("a commit to wait", HEAL_MS, async () => (await firstValue(admin, CANCEL_WAITING)) === "1");

const altered = (token: string, field: number, value: string) => token.split(":").with(field, value).join(":");

test("malformed, altered and foreign tokens get errors, and so does a standby", async () => {
  const { cluster, leader, client } = await begin();
  const token = await pay(client);
  const malformed = [null, "", "7", token.slice(0, -1), `${token}\n`, `${token}'; select 1`, "x".repeat(1e6)];
  for (const bad of [...malformed, altered(token, 2, "../../PG_VERSION"), altered(token, 4, "9".repeat(30))])
    await expect(finalOutcome(client, bad)).rejects.toMatchObject({ code: "22023" });
  for (const timeout of [null, "-1 s"])
    await expect(client.query("select quorate_commits.outcome($1, $2)", [token, timeout])).rejects.toMatchObject({
      code: "22023",
    });
  for (const [field, value] of ["FFFFFFFF/FFFFFFFF", "1", "9999999999", "0".repeat(16), "9".repeat(19)].entries())
    await expect(finalOutcome(client, altered(token, field, value)), value).rejects.toMatchObject(UNKNOWN);
  for (const bad of [altered(token, 0, "0/0"), altered(token, 4, "2"), altered(token, 4, "3")])
    await expect(finalOutcome(client, bad), bad).rejects.toMatchObject(UNKNOWN);

  const standby = await session(cluster, cluster.others(leader)[0] ?? "");
  await expect(standby.query(TOKEN)).rejects.toMatchObject({ code: "25006" });
  await expect(finalOutcome(standby, token)).rejects.toMatchObject({ code: "25006" });
});

test("the caller's objects and settings have no effect, and the caller gains no privilege", async () => {
  const { client, admin } = await begin();
  await admin.query("create schema own authorization app");
  await client.query(`
    create function own.pg_xact_status(xid8) returns text return 'committed';
    create function own.pg_current_xact_id() returns xid8 return '2'::xid8;
    create function own.concat_ws(text, pg_lsn, text) returns text return '';
    create temp table pg_stat_replication (); create temp table pg_lsn (); create temp table text ();
    set search_path = own, pg_temp, pg_catalog, public; set bytea_output = escape; set datestyle = german`);
  expect(await finalOutcome(client, await pay(client, "rollback"))).toBe("aborted");
  expect(await finalOutcome(client, await pay(client))).toBe("committed");
  for (const sql of ["select quorate_commits.wal_has('', '0/1', 2)", SCRIPT])
    await expect(client.query(sql)).rejects.toMatchObject({ code: "42501" });
});

test("taking a token fails if outcome() would, until the functions are installed again", async () => {
  const { cluster, leader, admin } = await begin();
  // As after pg_restore --no-owner.
  await admin.query("alter function quorate_commits.outcome owner to app");
  await expect(pay(await session(cluster, leader))).rejects.toMatchObject({ code: "55000" });
  await admin.query(`drop schema quorate_commits cascade; ${SCRIPT}`);
  const client = await session(cluster, leader);
  expect(await finalOutcome(client, await pay(client))).toBe("committed");
});

test("an idle server answers while an open transaction has unflushed WAL", async () => {
  const { client, admin } = await begin();
  await client.query("begin isolation level repeatable read read only; select");
  const [committed, open] = [await pay(admin), await pay(admin, "")];
  expect(await firstValue(client, OUTCOME, committed)).toBe("committed");
  for (const asking of [client, admin]) expect(await firstValue(asking, OUTCOME, open)).toBe(IN_PROGRESS);
});

test("nothing is final without a quorum, whatever the asking transaction does", async () => {
  const { cluster, leader, client, admin } = await begin();
  const tokens = [await pay(client, "prepare transaction 'undone'"), await pay(client, "")];
  const resume = freezeReceivers(cluster, cluster.others(leader));
  for (const sql of ["commit", "rollback prepared 'undone'"])
    await Promise.all([client.query(sql), cancelCommit(admin)]);
  await client.query("set synchronous_commit = off");
  tokens.push(await pay(client));
  // A former primary can be asked about a token of its successor.
  const ofSuccessor = altered(tokens[0] ?? "", 2, "999");
  for (const state of ["select", "begin"]) {
    await client.query(state);
    for (const token of [...tokens, ofSuccessor]) expect(await firstValue(client, BRIEFLY, token)).toBe(IN_PROGRESS);
  }
  resume();
  for (const [i, token] of tokens.entries())
    expect(await finalOutcome(client, token)).toBe(i === 0 ? "aborted" : "committed");
});

test("a statement that began before a policy change does not use the old quorum", async () => {
  const { cluster, leader, client, admin } = await begin();
  const setPolicy = async (policy: string) => {
    const { code, stderr } = await quorate(["policy", "set", policy, "--yes", "-c", cluster.home.config]);
    expect(code, stderr).toBe(0);
  };
  const token = await pay(admin, "select pg_advisory_xact_lock(1)");
  const answer = firstValue(client, `${BRIEFLY} from pg_advisory_xact_lock(1)`, token);
  await setPolicy("at_least:3");
  const resume = freezeReceivers(cluster, cluster.others(leader).slice(1));
  await admin.query("set synchronous_commit = local; commit");
  expect([await answer, await firstValue(client, BRIEFLY, token)]).toEqual([IN_PROGRESS, IN_PROGRESS]);
  resume();
  expect(await finalOutcome(client, token)).toBe("committed");

  // The setting has a temporary value during a change.
  let isChanged = false;
  const change = setPolicy("majority").finally(() => {
    isChanged = true;
  });
  while (!isChanged) expect(await finalOutcome(client, token)).toBe("committed");
  await change;
});

for (const { name, needs, run } of EXAMPLES)
  test(`the ${name} example resolves a lost request, a lost reply and a cancelled commit`, needs, async () => {
    const { cluster, leader, admin } = await begin();
    const { uri, asked } = await lossyProxy(cluster.node(leader).pgPort, ["nothing", "request", "reply", "nothing"]);
    await admin.query("truncate payments");
    await admin.query("begin; lock payments in share mode");
    const interrupt = async () => {
      const blocked = "select count(*) from pg_locks where not granted";
      await waitFor("the first payment", HEAL_MS, async () => (await firstValue(admin, blocked)) === "1");
      const resume = freezeReceivers(cluster, cluster.others(leader));
      await admin.query("rollback");
      await cancelCommit(admin);
      await waitFor("the example to ask", HEAL_MS, () => asked.size === 1);
      resume();
    };
    const [results] = await Promise.all([run(uri, 4), interrupt()]);
    expect(results).toEqual(["committed", "aborted", "committed", "committed"]);
    expect(asked.size).toBe(3);
    expect(await firstValue(admin, "select array_agg(amount order by amount) from payments")).toBe("1,3,4");
  });

test("a feed delivers the rows and nothing else", async () => {
  const { cluster, leader, client, admin } = await begin();
  await admin.query("create publication paid for table payments");
  await admin.query("truncate payments; insert into payments values (0)");
  const uri = `postgresql://postgres@${HOST}:${cluster.node(leader).pgPort}/postgres`;
  const received: string[][] = [];
  onTestFinished(async () => {
    const drop =
      "select count(pg_drop_replication_slot(slot_name)) from pg_replication_slots where slot_name = 'paid' and not active";
    await waitFor("the slot to be dropped", HEAL_MS, async () => (await cluster.queryValue(leader, drop)) === "1");
  });
  for await (const { changes, snapshot, ack } of feed({ uri, publication: "paid", slot: "paid", start: "snapshot" })) {
    const kinds: string[] = [];
    for await (const { kind } of changes) kinds.push(kind);
    if (received.push(kinds) === 3) break;
    if (!snapshot) continue;
    ack();
    await client.query(TOKEN);
    const token = await pay(client);
    await pay(admin, "");
    await finalOutcome(client, token);
    await admin.query("commit");
  }
  expect(received).toEqual([["insert"], ["insert"], ["insert"]]);
});

/** Commits a transaction whose marker begins about this many bytes before the end of a page or segment. */
function tokenBeforeBoundary(client: pg.Client, size: number, bytes: number): Promise<string> {
  return firstValue(
    client,
    `do $$declare gap int; begin loop
       gap := ${size} - (pg_current_wal_insert_lsn() - '0/0') % ${size} - ${bytes};
       exit when gap between 0 and 7;
       perform pg_logical_emit_message(false, 'filler', repeat('x', case when gap between 64 and 200 then gap - 57 else abs(gap) / 4 end));
     end loop; end$$; ${TOKEN}`,
  );
}

test(
  "savepoints, prepared transactions and split markers keep their outcome through a failover and PgBouncer",
  NEEDS_PGBOUNCER,
  async () => {
    const { cluster, leader, client } = await begin();
    const bouncer = await Bouncer.start(cluster);
    const pooled = await bouncer.client();
    const committed = [
      await pay(pooled),
      await firstValue(client, `begin; savepoint s; ${TOKEN}; rollback to s; commit`),
    ];
    const aborted = [
      await pay(pooled, "rollback"),
      await firstValue(client, `begin; savepoint s; ${TOKEN}; release s; rollback`),
    ];
    for (const size of [8192, 2 ** 20])
      for (let bytes = 8; bytes <= 160; bytes += 8) committed.push(await tokenBeforeBoundary(client, size, bytes));
    const [kept, undone] = [await pay(client, "prepare transaction 'a'"), await pay(client, "prepare transaction 'b'")];
    aborted.push(await pay(client, ""));

    const successor = await cluster.crashLeader(leader);
    await waitFor("the new route", HEAL_MS, () => bouncer.routesTo(cluster.node(successor).pgPort));
    const asking = await bouncer.client();
    for (const token of [kept, undone]) expect(await firstValue(asking, OUTCOME, token)).toBe(IN_PROGRESS);
    for (const sql of ["commit prepared 'a'", "rollback prepared 'b'"]) await asking.query(sql);
    for (const token of [...committed, kept]) expect(await finalOutcome(asking, token), token).toBe("committed");
    for (const token of [...aborted, undone]) expect(await finalOutcome(asking, token), token).toBe("aborted");
  },
);
