import { describe, test } from "vitest";
import { HEAL_MS } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

interface SwitchoverJson {
  readonly ok: boolean;
  readonly leader: string | null;
  readonly term: number | null;
  readonly refusal: { readonly code: string } | null;
}

describe("administrative requests", () => {
  const shared = sharedCluster();

  async function runCommand(...args: string[]) {
    const { code, stdout, stderr } = await quorate([...args, "-c", shared().home.config, "-o", "json"]);
    return { code, json: JSON.parse(stdout) as SwitchoverJson, stderr };
  }

  test("switchover under load swaps the roles without data loss or cloning", { tags: ["gate"] }, async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const before = await cluster.untilHealthy();
    const clones = () => cluster.logs().filter(({ mark }) => mark === "cloning").length;
    const initialClones = clones();
    const [target = "", other = ""] = cluster.others(before.leader);
    const { code, json, stderr } = await runCommand("switchover", "--to", target);
    expect(code, stderr).toBe(0);
    expect(json).toMatchObject({ asked: before.leader });
    expect(json).toMatchObject({ ok: true, leader: target, term: (before.term ?? 0) + 1, refusal: null });
    await load.expectProgress();
    const back = await runCommand("switchover");
    expect(back.json).toMatchObject({ ok: true, term: (before.term ?? 0) + 2 });
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect([before.leader, other]).toContain(after.leader);
    expect(clones()).toBe(initialClones);
    expect(cluster.logs().filter(({ mark }) => mark === "drained")).toHaveLength(2);
  });

  test("the target receives the WAL of a terminated transaction, so the old primary cannot diverge", async ({
    expect,
  }) => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const walWriter = await cluster.queryValue(
      leader,
      "select pid from pg_stat_activity where backend_type = 'walwriter'",
    );
    await cluster.queryValue(leader, "create table aborted (n integer)");
    await waitFor(
      "the WAL to be flushed",
      HEAL_MS,
      async () =>
        (await cluster.queryValue(leader, "select pg_current_wal_insert_lsn() <= pg_current_wal_flush_lsn() + 40")) ===
        "true",
    );
    process.kill(Number(walWriter), "SIGSTOP");
    const insert = "insert into aborted select generate_series(1, 1000); rollback";
    await cluster.queryValue(leader, `do $$ begin ${insert}; end $$`);
    const inserted = await cluster.queryValue(leader, "select pg_current_wal_insert_lsn()");
    const { json } = await runCommand("switchover");
    const vote = cluster.logEvents(json.leader ?? "", "recruited").at(-1);
    const received = String(vote?.data.position).split(":")[1];
    const after = await cluster.untilHealthy();
    expect(await cluster.queryValue(after.leader, `select '${received}'::pg_lsn >= '${inserted}'`)).toBe("true");
  });

  test("a follower that is down during a switchover streams from the WAL that the new leader retained", async ({
    expect,
  }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader } = await cluster.untilHealthy();
    const [target = "", downNode = ""] = cluster.others(leader);
    const slot = (expression: string) =>
      cluster.queryValue(
        target,
        `select ${expression} from pg_replication_slots where slot_name like 'quorate_${downNode}_%'`,
      );
    await waitFor(
      "the follower to create a slot for the other follower",
      HEAL_MS,
      async () => (await slot("count(*)")) === "1",
    );
    const first = await slot("restart_lsn");
    await waitFor("the slot to advance", HEAL_MS, async () => {
      await cluster.queryValue(leader, "checkpoint");
      await cluster.queryValue(target, "checkpoint");
      return (await slot(`restart_lsn > '${first}'`)) === "true";
    });
    expect(await cluster.queryValue(target, "show max_slot_wal_keep_size")).toBe("4GB");
    const clones = cluster.logEvents(downNode, "cloning").length;
    await cluster.killNode(downNode);
    const kept = await slot("restart_lsn");
    for (const id of [leader, target]) {
      await cluster.queryValue(leader, "select pg_switch_wal()");
      await cluster.queryValue(id, "checkpoint");
    }
    expect(await slot("restart_lsn"), "restart_lsn while the follower is down").toBe(kept);
    const { json } = await runCommand("switchover", "--to", target);
    expect(json).toMatchObject({ ok: true, leader: target });
    expect(await slot("restart_lsn"), "restart_lsn after the switchover").toBe(kept);
    await load.expectProgress();
    cluster.start(downNode);
    await load.stopAndVerify();
    await cluster.untilHealthy();
    expect(cluster.logEvents(downNode, "cloning")).toHaveLength(clones);
  });

  test("failover replaces a healthy leader, and a switchover to the current leader is refused", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const toLeader = await runCommand("switchover", "--to", leader);
    expect([toLeader.code, toLeader.json.refusal?.code]).toEqual([4, "target_leads"]);
    const { code, json } = await runCommand("failover");
    expect([code, json.ok, json.term]).toEqual([0, true, (term ?? 0) + 1]);
    expect(json.leader).not.toBe(leader);
    await load.stopAndVerify();
  });

  test("pause prevents failover even across a sidecar restart, and resume elects a leader", async ({ expect }) => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [kept = ""] = cluster.others(leader);
    expect((await runCommand("pause")).code).toBe(0);
    const statusOutput = await quorate(["status", "-c", cluster.home.config]);
    expect([statusOutput.code, statusOutput.stdout]).toEqual([1, expect.stringMatching(/^.*quorate resume/)]);
    await cluster.killNode(leader);
    await cluster.killSidecar(kept);
    cluster.start(kept);
    const blocked = await cluster.untilStatus(
      "status to report the pause as the blocker",
      (s) => s.blocked?.code === "paused",
    );
    expect([blocked.leader, blocked.paused]).toEqual([null, true]);
    expect((await runCommand("resume")).code).toBe(0);
    await cluster.untilLeader([leader]);
    cluster.start(leader);
    const after = await cluster.untilHealthy();
    expect(after.term).toBeGreaterThan(term ?? 0);
    expect(after.paused).toBe(false);
  });
});
