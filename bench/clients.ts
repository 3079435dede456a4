import { setTimeout as delay } from "node:timers/promises";
import type * as z from "zod";
import { connect, disconnect } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { injectFault } from "../src/local_cluster/fault.js";
import { HOST } from "../src/local_cluster/plan.js";
import { until, wallMs } from "../src/local_cluster/waiting.js";
import { ADMIN_CALLS, sendAdminRequest } from "../src/transport/admin_request_client.js";
import { Application, type ClientObservation } from "./application.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { startConnectionMethods } from "./connection_methods.js";
import type { benchClientsShape } from "./json_schemas.js";
import { flag, integerFlag } from "./options.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures the errors and waits that clients see during a leader change, for each connection method. The methods run
 * one at a time, because reconnecting clients would take CPU time from the others.
 */

type Result = z.output<typeof benchClientsShape>;
type Fault = "switchover" | "postmaster";

const RECOVERY_TIMEOUT_MS = 120_000;
const SETTLE_MS = 2_000;
const REQUEST_TIMEOUT_MS = 10_000;

async function measure(bench: Bench): Promise<Result> {
  const each = integerFlag(bench.flags, "trials", 1);
  const clients = integerFlag(bench.flags, "clients", 1);
  const cluster = await startCluster(bench, { settings: { max_connections: 200 } });
  const { leader } = await cluster.untilHealthy("a leader", RECOVERY_TIMEOUT_MS);
  await createTable(bench, cluster, leader);
  const methods = await startConnectionMethods(cluster, bench.home.dir, flag(bench.flags, "only"));
  // Give the poolers and proxies time to find the leader.
  await delay(SETTLE_MS);
  const results = new Map<string, ClientResult[]>();
  try {
    for (let trial = 1; trial <= each; trial++)
      for (const fault of ["switchover", "postmaster"] as const)
        for (const { name, ports } of methods) {
          const application = new Application(name, ports, clients);
          const now = await runTrial(bench, cluster, application, fault).finally(() => application.end());
          results.set(`${fault} ${name}`, [...(results.get(`${fault} ${name}`) ?? []), ...now]);
          bench.log(`${trial} ${fault}, ${name}: ${describe(summarize(now))}`);
        }
  } finally {
    await Promise.all(methods.map((way) => way.end()));
  }
  const summary = [...results].map(([key, all]) => {
    const [fault = "", ...name] = key.split(" ");
    return { fault: fault as Fault, way: name.join(" "), ...summarize(all) };
  });
  return {
    schema: "quorate.bench/1",
    bench: "clients",
    machine: describeMachine(bench.binaries),
    settings: { trials: each, clients },
    summary,
  };
}

async function runTrial(bench: Bench, cluster: LocalCluster, application: Application, fault: Fault) {
  await delay(SETTLE_MS, undefined, { signal: bench.signal });
  const baseline = application.take();
  const atMs = await applyFault(bench, cluster, fault);
  await cluster.untilHealthy("the old leader to follow", RECOVERY_TIMEOUT_MS);
  await delay(SETTLE_MS, undefined, { signal: bench.signal });
  return application.take().map((each, i) => {
    const result = { ...evaluateClient(each, atMs), baselineMs: baseline[i]?.durationsMs ?? [] };
    const [first] = each.errors;
    if (first?.beganMs != null && !result.wasBusy)
      bench.log(`  began ${Math.round(first.beganMs - atMs)} ms after the fault: ${first.text}`);
    return result;
  });
}

async function createTable({ signal }: Bench, cluster: LocalCluster, leader: string | null): Promise<void> {
  const port = cluster.plan.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
  // A leader accepts clients shortly after it is established.
  const what = { what: "the leader to accept client connections", deadlineMs: RECOVERY_TIMEOUT_MS, signal };
  const client = await until(() => connect({ host: HOST, port }).catch(() => null), what);
  await client.query("create table written (client int)");
  disconnect(client);
}

/** @returns the time at which the leader was killed or the switchover was requested. */
async function applyFault({ signal }: Bench, cluster: LocalCluster, fault: Fault): Promise<number> {
  const leader = leaderOf(await cluster.untilHealthy("a healthy cluster", RECOVERY_TIMEOUT_MS));
  if (fault === "postmaster") return (await injectFault("postmaster", cluster.paths, leader, signal)).atMs;
  const port = cluster.plan.nodes.find(({ id }) => id === leader.id)?.port ?? 0;
  const to = {
    id: leader.id,
    host: HOST,
    port,
    cluster: cluster.plan.cluster,
    deadlineMs: RECOVERY_TIMEOUT_MS,
    tls: null,
  };
  const request = { to: null, deadlineMs: REQUEST_TIMEOUT_MS, cause: "requested by the benchmark" };
  const atMs = wallMs();
  const reply = await sendAdminRequest(to, ADMIN_CALLS.switchover, request);
  if (!reply.ok || reply.result.kind !== "done")
    throw new Error(`the switchover failed: ${reply.ok ? reply.result.kind : reply.reason}`);
  return atMs;
}

interface ClientResult {
  readonly errors: number;
  /** An error ended a transaction that was in progress at the leader change. No proxy can prevent that. */
  readonly wasBusy: boolean;
  readonly longestMs: number;
  /** Transaction durations before the fault. */
  readonly baselineMs: readonly number[];
}

function evaluateClient({ errors, longestMs }: ClientObservation, atMs: number): Omit<ClientResult, "baselineMs"> {
  const wasBusy = errors.some(({ beganMs, hadBegun }) => hadBegun || (beganMs !== null && beganMs < atMs));
  return { errors: errors.length, wasBusy, longestMs };
}

function summarize(results: readonly ClientResult[]) {
  const waits = results.map(({ longestMs }) => longestMs);
  const at = (fraction: number) => rounded(quantile(waits, fraction) ?? 0, 0);
  return {
    clients: results.length,
    errors: results.reduce((sum, { errors }) => sum + errors, 0),
    cut: results.filter(({ wasBusy }) => wasBusy).length,
    idle_with_errors: results.filter(({ errors, wasBusy }) => errors > 0 && !wasBusy).length,
    wait_median_ms: at(0.5),
    wait_max_ms: at(1),
    transaction_median_ms: rounded(
      quantile(
        results.flatMap(({ baselineMs }) => baselineMs),
        0.5,
      ) ?? 0,
      2,
    ),
  };
}

function describe(of: ReturnType<typeof summarize>): string {
  return (
    `${of.errors} errors; ${of.cut} of ${of.clients} clients were interrupted in a transaction, and ` +
    `${of.idle_with_errors} others saw an error; median wait ${of.wait_median_ms} ms, maximum ${of.wait_max_ms} ` +
    `ms; transaction latency before the fault ${of.transaction_median_ms} ms`
  );
}

function render({ summary }: Result): string {
  return summary.map(({ fault, way, ...of }) => `${fault}, ${way}: ${describe(of)}`).join("\n");
}

await runBench({ trials: "10", clients: "10", only: "" }, measure, render);
