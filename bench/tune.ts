import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { renderTable } from "../src/cli/output/render.js";
import { settingsChangeShape } from "../src/json_output/settings.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { HOST } from "../src/local_cluster/plan.js";
import { type Bench, describeMachine, entryPointOf, leaderIn, runBench, startCluster } from "./bench.js";
import { integerFlag } from "./options.js";
import { rounded } from "./statistics.js";

/**
 * Runs pgbench on one cluster with PostgreSQL's defaults, after `quorate config tune`, and after its rollback. The
 * third run shows how much of a difference is drift.
 */

const WORKLOADS = ["select-only", "tpcb-like"] as const;
const execute = promisify(execFile);

async function client(bench: Bench, cluster: LocalCluster, program: "psql" | "pgbench", ...args: string[]) {
  const target = ["-h", HOST, "-p", `${(await leaderIn(cluster)).pgPort}`, "-U", "postgres", "postgres"];
  return (await execute(join(bench.binaries.binDir, program), [...args, ...target], { signal: bench.signal })).stdout;
}

async function runWorkloads(bench: Bench, cluster: LocalCluster, name: string) {
  const [clients, seconds] = [integerFlag(bench.flags, "clients", 1), integerFlag(bench.flags, "seconds", 1)];
  const run = async (workload: string, time: number) => {
    const output = await client(
      bench,
      cluster,
      "pgbench",
      "-n",
      "-Mprepared",
      `-b${workload}`,
      `-c${clients}`,
      `-T${time}`,
    );
    const tps = /^tps = ([\d.]+)/m.exec(output)?.[1];
    if (tps === undefined) throw new Error(`pgbench printed no throughput: ${output}`);
    return Math.round(Number(tps));
  };
  // Every run starts with warm buffers, and with the full-page writes that follow a checkpoint.
  const warm = ["pgbench_accounts", "pgbench_accounts_pkey"].map((relation) => `-cselect pg_prewarm('${relation}')`);
  await client(bench, cluster, "psql", "-X", "-vON_ERROR_STOP=1", ...warm, "-ccheckpoint");
  const tps: number[] = [];
  for (const workload of WORKLOADS) tps.push(await run(workload, seconds));
  bench.log(`${name}: ${tps.join(" and ")} transactions per second`);
  return { name, tps };
}

async function changeSettings(bench: Bench, command: "tune" | "rollback") {
  const args = [entryPointOf(bench), "config", command, "--yes", "--restart", "--json", "-c", bench.home.config];
  const { stdout, stderr } = await execute(process.execPath, args, { signal: bench.signal });
  bench.log(stderr);
  return settingsChangeShape.parse(JSON.parse(stdout));
}

async function measure(bench: Bench) {
  const scale = integerFlag(bench.flags, "scale", 1);
  const cluster = await startCluster(bench, { hasDefaultSettings: true, entryPoint: entryPointOf(bench) });
  await client(bench, cluster, "psql", "-X", "-ccreate extension pg_prewarm");
  await client(bench, cluster, "pgbench", "-i", "-q", `-s${scale}`);
  const runs = [await runWorkloads(bench, cluster, "defaults")];
  const { tuning, changes } = await changeSettings(bench, "tune");
  runs.push(await runWorkloads(bench, cluster, "tuned"));
  await changeSettings(bench, "rollback");
  runs.push(await runWorkloads(bench, cluster, "defaults again"));
  const machine = describeMachine(bench.binaries);
  return { machine, scale, nodes: tuning?.nodes, changes: changes?.settings ?? [], workloads: WORKLOADS, runs };
}

function render({ scale, changes, runs }: Awaited<ReturnType<typeof measure>>): string {
  const relative = (tps: number, i: number) => `${tps} (${rounded(tps / (runs[0]?.tps[i] ?? tps), 2)})`;
  const rows = runs.map(({ name, tps }) => [name, ...tps.map(relative)]);
  const table = renderTable(["transactions per second", ...WORKLOADS], rows);
  return `scale ${scale}, tuned to ${changes.map(({ name, to }) => `${name}=${to}`).join(" ")}\n\n${table}`;
}

await runBench({ scale: "30", clients: "8", seconds: "12", checkout: "" }, measure, render);
