/** Tests what the health probes report about a real server. The `health_*` scripts test the resulting decisions. */

import { readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ProbeResult } from "../../../src/core/messages/probes.js";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { isCheckpointAwaited, readWalDemand } from "../../../src/postgres/monitoring/flush_probe.js";
import { HealthProbes } from "../../../src/postgres/monitoring/health_probes.js";
import { Instance as Postgres } from "../../../src/postgres/server/instance.js";
import { oneRow } from "../../../src/postgres/session/runner.js";
import { Session } from "../../../src/postgres/session/session.js";
import { socketFile } from "../../../src/postgres/session/socket_dir.js";
import { binaries, Instance, SUPERUSER } from "../server_harness/instance.js";

const HEALTHY = { connect: { kind: "ok" }, flush: { kind: "ok" } };

describe("health probes on PostgreSQL", () => {
  let instance: Instance;
  let postgres: Postgres;
  const warnings: string[] = [];
  const warn = (text: string) => void warnings.push(text);

  beforeAll(async () => {
    instance = await Instance.create(binaries);
    const start = { ...instance.startOptions(), userSettings: { autovacuum: "off" } };
    postgres = await Postgres.start({ start, superuser: SUPERUSER, warn });
    await instance.promote(postgres.session);
  });
  afterAll(async () => {
    await postgres?.fence();
    await instance?.destroy();
  });

  /** Runs one round of probes and returns the last result of each. */
  async function probe(role: "primary" | "standby" = "primary"): Promise<Record<string, ProbeResult>> {
    const results: Record<string, ProbeResult> = {};
    const report = ({ probe, result }: { probe: string; result: ProbeResult }) => {
      results[probe] = result;
    };
    await new HealthProbes({ report, warn, probedAs: () => role }, postgres, role, () => true).run();
    expect(warnings).toEqual([]);
    return results;
  }

  async function without<T>(path: string, run: () => Promise<T>): Promise<T> {
    await rename(path, `${path}.away`);
    return run().finally(() => rename(`${path}.away`, path));
  }

  const connect = () =>
    Session.open({
      socketDir: postgres.running.socketDir,
      port: postgres.start.port,
      major: binaries.major,
      superuser: SUPERUSER,
      synchronousCommit: "local",
    });
  const nextXid = () => postgres.session.query("select pg_snapshot_xmax(pg_current_snapshot())::text as xid");

  it("distinguish a requested checkpoint from none", async () => {
    expect(await isCheckpointAwaited(postgres.session)).toBe(false);
    const session = await connect();
    const checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
    const { pid } = await oneRow<{ pid: number }>(session, checkpointer);
    process.kill(pid, "SIGSTOP");
    const checkpoint = session.query("checkpoint");
    try {
      await expect.poll(() => isCheckpointAwaited(postgres.session), { timeout: 60_000 }).toBe(true);
    } finally {
      process.kill(pid, "SIGCONT");
      await checkpoint.finally(() => session.close());
    }
  });

  it("report a login that completes after its timeout, once", async () => {
    const results: ProbeResult[] = [];
    const report = ({ probe, result }: { probe: string; result: ProbeResult }) => {
      if (probe === "connect") results.push(result);
    };
    const probes = new HealthProbes({ report, warn, probedAs: () => "standby" }, postgres, "standby", () => true);
    const { pid } = postgres.running.process;
    for (const lateAnswers of [0, 1]) {
      process.kill(pid, "SIGSTOP");
      await probes.run().finally(() => process.kill(pid, "SIGCONT"));
      expect(results.filter((result) => "answeredLate" in result)).toHaveLength(lateAnswers);
      await expect.poll(() => postgres.connector.budget.lateAnswers, { timeout: 60_000 }).toBe(lateAnswers + 1);
    }
  });

  it("flush the last records of an open transaction, and commit nothing on an idle server", async () => {
    const session = await connect();
    await session.query("begin; create table public.left_open (n int)");
    const [inserted] = await session.query<{ lsn: string }>("select pg_current_wal_insert_lsn()::text as lsn");
    // The WAL writer flushes the full pages. A round in which it makes progress commits nothing.
    for (let round = 0; round < 4; round++) expect(await probe()).toEqual(HEALTHY);
    expect((await readWalDemand(session)).flushLsn).toBeGreaterThanOrEqual(parseLsn(inserted?.lsn ?? ""));
    await session.query("commit; select pg_switch_wal()");
    await session.close();
    const before = await nextXid();
    expect(await probe()).toEqual(HEALTHY);
    expect(await nextXid()).toEqual(before);
  });

  it("do not treat max_connections as a fault, and terminate no client", async () => {
    const clients: Session[] = [];
    const refusal = await (async () => {
      for (;;) clients.push(await connect());
    })().catch((error: Error) => error.cause);
    try {
      expect(refusal).toMatchObject({ code: "53300" });
      expect((await probe()).connect).toEqual({ kind: "ok" });
      expect(clients.filter(({ alive }) => !alive)).toEqual([]);
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  });

  it("report PostgreSQL's error for missing files, even with the SQLSTATE of a missing database", async () => {
    const { dataDir } = postgres.start;
    const failed = (code: string) => ({ connect: { kind: "failed", error: expect.stringContaining(code) } });
    expect(await without(join(dataDir, "global", "pg_filenode.map"), probe)).toMatchObject(failed("58P01"));
    expect(await without(join(dataDir, "base", "5"), probe)).toMatchObject(failed("3D000"));
    expect(await probe()).toEqual(HEALTHY);
  });

  it("fall back to TCP if the socket is missing, and do not treat an hba rejection as a fault", async () => {
    const socket = socketFile(postgres.running.socketDir, postgres.start.port);
    expect((await without(socket, probe)).connect).toEqual({ kind: "ok" });
    const map = join(postgres.start.dataDir, "global", "pg_filenode.map");
    expect((await without(socket, () => without(map, probe))).connect).toMatchObject({ kind: "failed" });
  });

  it("sync the disks of a standby and leave no file behind", async () => {
    expect(await probe("standby")).toEqual(HEALTHY);
    const { stateDir, dataDir } = postgres.start;
    const names = [...(await readdir(stateDir)), ...(await readdir(join(dataDir, "pg_wal")))];
    expect(names.filter((name) => name.startsWith("pgsql_tmp"))).toEqual([]);
  });
});
