/** @module-tag gate */
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { isRunning, listByDataDir, listChildren } from "../../../src/platform/process/proc_table.js";
import { fence, sweepOrphans } from "../../../src/postgres/server/fence.js";
import { until, within } from "../harness/waiting.js";
import { binaries, Instance } from "../server_harness/instance.js";

describe("fencing", () => {
  let instance: Instance;
  beforeEach(async () => {
    instance = await Instance.create(binaries);
  });
  afterEach(async () => {
    await instance.destroy();
  });

  it("kills busy and frozen sessions, and is idempotent: design/postgres.md#trap-21", async () => {
    const running = await instance.start();
    const session = await instance.session(running);
    await instance.promote(session);
    const frozen = await instance.session(running);
    const busy = await instance.session(running);
    busy.query("DO $$ BEGIN LOOP END LOOP; END $$").catch(() => undefined);
    process.kill(frozen.backendPid, "SIGSTOP");
    const children = listChildren(running.pid);
    expect(children.map(({ pid }) => pid)).toContain(frozen.backendPid);
    // A frozen backend must be killed after the grace period, well before the deadline.
    const report = await within("the fence", 20_000, fence({ dataDir: instance.dataDir, deadlineMs: 600_000 }));
    expect(children.some(isRunning)).toBe(false);
    expect(await listByDataDir(instance.dataDir)).toEqual([]);
    expect(report.killed).toBeGreaterThanOrEqual(1);
    expect(await fence({ dataDir: instance.dataDir })).toMatchObject({ ended: 0, killed: 0 });
  });

  it("kills all processes immediately after a freeze", async () => {
    const running = await instance.start();
    process.kill(running.pid, "SIGSTOP");
    const report = await fence({ dataDir: instance.dataDir, graceMs: 0 });
    // The backend of the startup probe may just have exited by itself.
    expect(report.killed).toBeGreaterThanOrEqual(report.ended - 1);
    expect(report.killed).toBeGreaterThan(1);
    expect(await listByDataDir(instance.dataDir)).toEqual([]);
  });

  it("does not access the data directory in an emergency, because its disk may hang", async () => {
    const running = await instance.start();
    await instance.session(running);
    await fence({ dataDir: "/no/such/directory", graceMs: 0, postmaster: running.process });
    await until("all processes to exit", async () => (await listByDataDir(instance.dataDir)).length === 0);
  });

  it("removes the orphans of a killed postmaster, which block a naive start", async () => {
    const running = await instance.start();
    const session = await instance.session(running);
    session.query("DO $$ BEGIN LOOP END LOOP; END $$").catch(() => undefined);
    const orphan = session.backendPid;
    await until("the loop to run", async () => {
      const other = await instance.session(running);
      const rows = await other.query("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'DO %' AND state = 'active'");
      return rows.length === 1;
    });
    process.kill(running.pid, "SIGKILL");
    await running.child?.exited;
    await until("only the busy backend to remain", async () => (await listByDataDir(instance.dataDir)).length === 1);
    expect((await listByDataDir(instance.dataDir))[0]?.pid).toBe(orphan);

    const naive = await instance.startNaively();
    await naive.exited;
    expect(await instance.log()).toContain("pre-existing shared memory block");

    await instance.start();
    expect((await listByDataDir(instance.dataDir)).map(({ pid }) => pid)).not.toContain(orphan);
  });

  it("is not blocked by a stale postmaster.pid that names a live process", async () => {
    await writeFile(
      join(instance.dataDir, "postmaster.pid"),
      `${process.pid}\n${instance.dataDir}\n0\n${instance.port}\n`,
    );
    const report = await sweepOrphans({ dataDir: instance.dataDir });
    expect(report.ended).toBe(0);
    expect(existsSync(join(instance.dataDir, "postmaster.pid"))).toBe(false);
    await instance.start();
  });

  it("never exposes a waiting commit, unlike SIGTERM: design/postgres.md#trap-19", async () => {
    const running = await instance.start();
    const session = await instance.session(running);
    await instance.promote(session);
    await session.query("CREATE TABLE public.ledger (id int)");
    const startWaitingCommit = async (id: number): Promise<number> => {
      const writer = await instance.session(running, "on");
      writer.query("INSERT INTO public.ledger VALUES ($1)", [id]).catch(() => undefined);
      await until("the commit to wait for the quorum", async () => {
        const rows = await session.query("SELECT 1 FROM pg_stat_activity WHERE pid = $1 AND wait_event = 'SyncRep'", [
          writer.backendPid,
        ]);
        return rows.length === 1;
      });
      return writer.backendPid;
    };
    const ids = async (): Promise<number[]> =>
      (await session.query<{ id: number }>("SELECT id FROM public.ledger ORDER BY id")).map(({ id }) => id);

    process.kill(await startWaitingCommit(1), "SIGTERM");
    await until("the unacknowledged row to become visible", async () => (await ids()).includes(1));

    await startWaitingCommit(2);
    const reads: number[][] = [];
    const reading = (async () => {
      for (;;) reads.push(await ids());
    })().catch(() => undefined);
    await until("several reads to complete", () => reads.length > 10);
    await fence({ dataDir: instance.dataDir });
    await reading;
    expect(reads.filter((visibleIds) => visibleIds.includes(2))).toEqual([]);
  });
});
