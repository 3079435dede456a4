import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { Client } from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import type { PostgresAction, PostgresReport } from "../../../src/core/messages/postgres.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { POSITION_EMPTY } from "../../../src/core/wal/position.js";
import { Duties } from "../../../src/platform/duties.js";
import { listByDataDir } from "../../../src/platform/process/proc_table.js";
import { LocalPostgres } from "../../../src/postgres/local_postgres.js";
import { until } from "../harness/waiting.js";
import { NO_RESTORES } from "../server_harness/no_restores.js";
import { fixedPasswords } from "../server_harness/passwords.js";
import { Cluster } from "../server_harness/replication_cluster.js";

const PASSWORDS = { superuserPassword: "super-secret", replicationPassword: "repl-secret" };

describe("fencing by the adapter", () => {
  let cluster: Cluster;
  let postgres: LocalPostgres;
  let port: number;
  const term = 2n;
  const reports: PostgresReport[] = [];
  const reported = (what: string, predicate: (report: PostgresReport) => boolean) =>
    until(what, async () => reports.some(predicate));
  const ended = (op: number) => (report: PostgresReport) => "op" in report && report.op === op;

  async function postmasterPid(): Promise<number> {
    const processes = await listByDataDir(join(cluster.dir, "fenced", "pgdata"));
    const pids = new Set(processes.map(({ pid }) => pid));
    const postmaster = processes.find(({ parent }) => !pids.has(parent));
    if (postmaster === undefined) throw new Error("could not find the postmaster");
    return postmaster.pid;
  }

  beforeAll(async () => {
    cluster = await Cluster.create();
    const template = await cluster.node("n1");
    const nodeDir = join(cluster.dir, "fenced");
    await mkdir(nodeDir);
    postgres = new LocalPostgres(
      {
        self: "n1",
        incarnation: "0",
        start: {
          binaries: cluster.binaries,
          user: cluster.user,
          dataDir: join(nodeDir, "pgdata"),
          stateDir: join(nodeDir, "state"),
          port: template.port,
          listenAddresses: ["127.0.0.1"],
          hba: { superuser: "postgres", replicationUser: "quorate_replication" },
        },
        report: (report) => void reports.push(report),
        timed: () => undefined,
        duties: new Duties(() => undefined),
        reportProblems: () => undefined,
        logLine: () => undefined,
        warn: (text, cause) => {
          throw new Error(text, { cause });
        },
        localeRequirement: () => ({ configured: null, lacking: [] }),
        credentials: fixedPasswords(PASSWORDS),
        idAt: () => null,
        addressOf: () => null,
        slots: () => null,
        evidence: () => null,
      },
      NO_RESTORES,
    );
    port = template.port;
    const names = 'ANY 1 ("n2@2")';
    const members = [{ id: "n1", incarnation: "n1-a", labels: {}, eligible: true }];
    const record: RulesetRecord = {
      number: { term, subterm: 0 },
      state: "proposed",
      writtenBy: "n1",
      ruleset: { policy: "majority", members },
    };
    postgres.perform(1, {
      kind: "promote",
      term,
      position: POSITION_EMPTY,
      syncStandbyNames: names,
      followers: [{ id: "n2", incarnation: "i-n2" }],
      bootstrapping: true,
    });
    postgres.permitPromotion(1);
    postgres.perform(2, {
      kind: "write_record",
      term,
      record,
      effectiveRecords: [],
      bootstrapping: true,
      cause: "a test",
    });
    await reported("the first record", ended(2));
  });
  afterAll(async () => {
    await postgres?.close();
    await cluster?.destroy();
  });

  it("does not wait for an operation on a frozen postmaster, and precedes the next one", {
    tags: ["gate"],
  }, async () => {
    postgres.perform(3, { kind: "set_client_access", open: true });
    await reported("client access to open", (r) => r.kind === "client_access_set");

    process.kill(await postmasterPid(), "SIGSTOP");
    postgres.perform(4, { kind: "set_names", syncStandbyNames: 'ANY 1 ("n3@2")' });
    // If the fence waited for this operation, it would send its first signal only after the operation had timed out.
    let hadEnded: boolean | undefined;
    const kill = process.kill.bind(process);
    const spy = vi.spyOn(process, "kill").mockImplementation((pid, signal) => {
      if (signal === "SIGKILL" || signal === "SIGQUIT") hadEnded ??= reports.some(ended(4));
      return kill(pid, signal);
    });
    onTestFinished(() => spy.mockRestore());
    postgres.perform(5, { kind: "emergency_fence" });
    postgres.perform(6, { kind: "revoke", syncStandbyNames: null, followers: [] });
    await reported("PostgreSQL to exit", (r) => r.kind === "gone");

    expect(hadEnded).toBe(false);
    await reported("the pending operation to fail", ended(4));
    expect(reports.find(ended(4))?.kind).toBe("failed");
    await reported("replication to be stopped", ended(6));
    expect(reports.find(ended(6))).toMatchObject({
      kind: "revoked",
      position: { timeline: term },
      clientAccess: "closed",
    });
  });

  it("restarts a standby whose client access cannot be closed, but not one with a stuck session", async () => {
    let op = 100;
    const perform = async (action: PostgresAction) => {
      postgres.perform(++op, action);
      await reported(action.kind, ended(op));
      return reports.find(ended(op));
    };
    const revoke = () => perform({ kind: "revoke", syncStandbyNames: null, followers: [] });
    await revoke();
    await perform({ kind: "set_client_access", open: true });
    const client = new Client({ host: "127.0.0.1", port, user: "postgres", password: PASSWORDS.superuserPassword });
    const disconnected = new Promise((resolve) => client.on("error", resolve));
    await client.connect();
    const [backend] = (await client.query<{ pid: number }>("select pg_backend_pid() as pid")).rows;
    if (backend === undefined) throw new Error("could not find the backend");
    expect(await revoke()).toMatchObject({ kind: "revoked", clientAccess: "open" });

    const postmaster = await postmasterPid();
    const closeWhileFrozen = (pid: number) => {
      process.kill(pid, "SIGSTOP");
      return perform({ kind: "set_client_access", open: false }).finally(() => process.kill(pid, "SIGCONT"));
    };
    expect(await closeWhileFrozen(backend.pid)).toMatchObject({ kind: "client_access_set" });
    await disconnected;
    expect(await revoke()).toMatchObject({ kind: "revoked", clientAccess: "closed" });
    expect(await postmasterPid()).toBe(postmaster);

    await perform({ kind: "set_client_access", open: true });
    expect(await closeWhileFrozen(postmaster)).toMatchObject({ kind: "failed" });
    expect(await revoke()).toMatchObject({ kind: "revoked", clientAccess: "closed" });
    expect(await postmasterPid()).not.toBe(postmaster);
  });
});
