import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { totalmem } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { MB } from "../../../../src/platform/format.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { TestCluster } from "../../harness/cluster.js";
import { followHint, untilHint, untilRepaired } from "../../harness/hints.js";
import { canLimitMemory, MemoryLimit } from "../../harness/memory_limit.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { expectChange, valuesOf } from "./harness/config_command.js";

/** Files in a tmpfs would count toward the limit, and could not be reclaimed. */
const DISK = "/var/tmp";

/** Each node has its own limit, and PostgreSQL's defaults. */
async function startLimited(context: TestContext, bytes: number) {
  const created = await TestCluster.create(3, {}, undefined, await mkdtemp(join(DISK, "quorate-tune-")));
  const limits = created.ids.map((id) => ({ id, limit: new MemoryLimit(id, bytes) }));
  // Hooks run in reverse order, so the processes are killed before their cgroups are removed.
  onTestFinished(() => {
    for (const { limit } of limits) limit.release();
  });
  const cluster = await dedicatedCluster(context, created);
  cluster.plan = { ...cluster.plan, settings: {} };
  await cluster.configure({});
  for (const { id, limit } of limits) {
    cluster.start(id);
    limit.add(cluster.sidecarOf(id).pid);
  }
  await cluster.untilHealthy();
  return { cluster, kills: () => limits.map(({ limit }) => limit.kills()) };
}

test.for([512, 8192])(
  "a tuned cluster runs pgbench within %i MB per node, and the tuning can be undone",
  async (mb, context) => {
    const program = join((await clusterBinaries()).binDir, "pgbench");
    context.skip(!canLimitMemory(), "cannot limit memory with cgroups");
    context.skip(!existsSync(program), "needs pgbench");
    const { cluster, kills } = await startLimited(context, mb * MB);

    const { tuning, changes } = await expectChange(cluster, "tune", "--restart");
    // The nodes also share this machine.
    const share = Math.min(mb * MB, Math.floor(totalmem() / 3));
    expect(tuning?.nodes.map(({ memory_bytes }) => memory_bytes)).toEqual([share, share, share]);
    expect(tuning?.settings.filter(({ action }) => action === "keep")).toEqual([]);
    expect(changes?.settings.map(({ name }) => name)).toContain("shared_buffers");
    const { leader, term } = await cluster.untilHealthy();
    const expectValues = async (key: "from" | "proposed") => {
      for (const row of tuning?.settings ?? [])
        expect(await valuesOf(cluster, row.name), row.name).toEqual(cluster.ids.map(() => row[key]));
    };
    await expectValues("proposed");
    expect(await expectChange(cluster, "tune")).toMatchObject({ changed: false });

    const target = ["-h", HOST, "-p", `${cluster.node(leader).pgPort}`, "-U", "postgres", "postgres"];
    const pgbench = (...args: string[]) => promisify(execFile)(program, [...args, ...target]);
    // With 300 MB of data and as much WAL, the smaller limit is reached.
    await pgbench("--initialize", "--quiet", "--scale", "20");
    await pgbench("--client", "32", "--time", "20");
    expect(kills()).toEqual([0, 0, 0]);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });

    await expectChange(cluster, "rollback", "--restart");
    await cluster.untilHealthy();
    await expectValues("from");
    expect(kills()).toEqual([0, 0, 0]);
  },
);

// Follows postgres/monitoring/memory_check.ts: config tune
test("a node that has less memory than its tuned shared_buffers warns until it is tuned again", async (context) => {
  context.skip(!canLimitMemory(), "cannot limit memory with cgroups");
  context.skip(totalmem() < 4096 * MB, "needs 4 GB of memory");
  const created = await TestCluster.create(1, {}, undefined, await mkdtemp(join(DISK, "quorate-tune-")));
  const limits = [new MemoryLimit("large", 4096 * MB), new MemoryLimit("small", 768 * MB)] as const;
  onTestFinished(() => {
    for (const limit of limits) limit.release();
  });
  const cluster = await dedicatedCluster(context, created);
  cluster.plan = { ...cluster.plan, settings: {} };
  await cluster.configure({});
  cluster.startAll();
  limits[0].add(cluster.sidecarOf("n1").pid);
  await cluster.untilHealthy();
  await expectChange(cluster, "tune", "--restart");
  limits[1].add(cluster.sidecarOf("n1").pid);
  const hint = await untilHint(cluster, "shared_buffers_exceed_memory");
  await followHint(cluster, hint, "quorate config tune --restart", "--yes");
  await untilRepaired(cluster, "shared_buffers_exceed_memory");
  expect(await valuesOf(cluster, "shared_buffers")).toEqual(["128MB"]);
});
