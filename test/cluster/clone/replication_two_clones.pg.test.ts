/** @module-tag gate */

import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { PostgresReport } from "../../../src/core/messages/postgres.js";
import { Duties } from "../../../src/platform/duties.js";
import { listChildren } from "../../../src/platform/process/proc_table.js";
import { readTitle } from "../../../src/platform/process/titles.js";
import type { CloneLimits } from "../../../src/postgres/clone/clone_job.js";
import { readCloneMarker } from "../../../src/postgres/data_replacement/clone_marker.js";
import { LocalPostgres } from "../../../src/postgres/local_postgres.js";
import { until } from "../harness/waiting.js";
import { NO_RESTORES } from "../server_harness/no_restores.js";
import { fixedPasswords } from "../server_harness/passwords.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { type Node, REPLICATION_PASSWORD } from "../server_harness/replication_node.js";

const run = promisify(execFile);

/** Listing all processes blocks the event loop for up to 50 ms, and the clones under test need it too. */
const SAMPLE_EVERY_MS = 25;

/** The number of child processes that are currently writing a clone. */
async function writers(): Promise<number> {
  const titles = await Promise.all(listChildren(process.pid).map(({ pid }) => readTitle(pid)));
  return titles.filter((title) => title?.includes("base_backup_child")).length;
}

describe("only one clone writes to a directory at a time", () => {
  let cluster: Cluster;
  let leader: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
    leader = await cluster.node("n1");
    await leader.start({ standby: true });
    await leader.promote(2n);
    await leader.write(`create role quorate_replication login replication password '${REPLICATION_PASSWORD}'`);
    await leader.write(
      "create table public.big as select i, repeat(md5(i::text), 4) as filler from generate_series(1, 100000) i",
    );
  });
  afterAll(() => cluster?.destroy());

  it("a cancelled clone exits before the next one starts, also when cancelled repeatedly", async ({ skip }) => {
    const nodeDir = join(cluster.dir, "n2");
    await mkdir(nodeDir);
    const reports: PostgresReport[] = [];
    // Slow enough that a clone cannot finish before it is cancelled.
    const limits = { atOnce: 2, maxRateKbPerS: 512 };
    const postgres = localPostgres(nodeDir, reports, limits);
    let maxWriters = 0;
    let sampling = true;
    const sampler = (async () => {
      for (; sampling; await sleep(SAMPLE_EVERY_MS)) maxWriters = Math.max(maxWriters, await writers());
    })();

    for (const op of [1, 2, 3]) {
      postgres.perform(op, { kind: "clone", leader: "n1", term: 2n });
      await until("the clone to report progress", async () =>
        reports.some((report) => report.kind === "clone_progress" && report.op === op),
      );
    }
    limits.maxRateKbPerS = 1024 * 1024;
    postgres.perform(4, { kind: "cancel_clone" });
    postgres.perform(5, { kind: "clone", leader: "n1", term: 2n });
    postgres.perform(6, { kind: "clone", leader: "n1", term: 2n });
    await until("a clone to complete", async () => reports.some(({ kind }) => kind === "cloned"));
    sampling = false;
    await sampler;

    expect(maxWriters).toBe(1);
    const ended = reports.filter(({ kind }) => kind === "cloned" || kind === "failed");
    expect(ended.map((report) => ("op" in report ? [report.kind, report.op] : []))).toEqual([["cloned", 6]]);
    expect(await readCloneMarker(join(nodeDir, "pgdata.clone"))).toMatchObject({ kind: "complete" });
    expect((await readdir(nodeDir)).sort()).toEqual(["pgdata.clone", "pgdata.clone.clone"]);
    await postgres.close();
    const binary = join(cluster.binaries.binDir, "pg_verifybackup");
    skip(!existsSync(binary), "the last check requires pg_verifybackup");
    await run(binary, ["-n", join(nodeDir, "pgdata.clone")]);
  });

  function localPostgres(nodeDir: string, reports: PostgresReport[], clones: CloneLimits): LocalPostgres {
    const passwords = { superuserPassword: "", replicationPassword: REPLICATION_PASSWORD };
    return new LocalPostgres(
      {
        self: "n2",
        incarnation: "0",
        start: {
          binaries: cluster.binaries,
          user: cluster.user,
          dataDir: join(nodeDir, "pgdata"),
          stateDir: join(nodeDir, "state"),
          port: leader.port + 1,
          listenAddresses: ["127.0.0.1"],
          hba: { superuser: "postgres", replicationUser: "quorate_replication" },
        },
        report: (report) => void reports.push(report),
        clones,
        timed: () => undefined,
        duties: new Duties(() => undefined),
        reportProblems: () => undefined,
        logLine: () => undefined,
        warn: (text, cause) => {
          throw new Error(text, { cause });
        },
        slots: () => null,
        evidence: () => null,
        credentials: fixedPasswords(passwords),
        idAt: () => null,
        addressOf: () => ({ host: "127.0.0.1", port: leader.port }),
      },
      NO_RESTORES,
    );
  }
});
