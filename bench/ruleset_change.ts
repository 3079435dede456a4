import { Failure } from "../src/core/failure.js";
import type { ChangeResult, RulesetChangeRequest } from "../src/core/messages/admin_requests.js";
import type { Policy } from "../src/core/ruleset/policy.js";
import { ADMIN_CALLS, sendAdminRequest } from "../src/grpc/admin_request_client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import type { LocalStatus } from "../src/local_cluster/cluster_status.js";
import { injectFault } from "../src/local_cluster/fault.js";
import { HOST } from "../src/local_cluster/plan.js";
import { sendSignal } from "../src/local_cluster/proc_files.js";
import { listPostgres } from "../src/local_cluster/processes.js";
import { createTable } from "../src/local_cluster/verify.js";
import { pause, wallMs } from "../src/local_cluster/waiting.js";
import { Writer } from "../src/local_cluster/writer.js";
import { type Bench, describeMachine, leaderIn, runBench, startCluster } from "./bench.js";
import { integerFlag } from "./options.js";
import { longestPause, quantile, rounded } from "./statistics.js";

/**
 * Measures how long commits stall during a ruleset change under load, and after the loss of a follower that
 * `synchronous_standby_names` requires. The leader never fails.
 */

/** The leader's zone comes first. Zone b has two nodes, so that one can replace the other. */
const ZONES = ["a", "b", "b", "c"];
const THREE_ZONES: Policy = { spread: "zone", at_least: 3 };
const RECOVERY_TIMEOUT_MS = 90_000;
const OUTAGE_MAX_MS = 30_000;
const QUIET_MS = 500;
const AFTER_MS = 200;

interface Span {
  readonly median_ms: number | null;
  readonly max_ms: number | null;
}

interface Result {
  readonly schema: "quorate.bench/1";
  readonly bench: "rules";
  readonly machine: ReturnType<typeof describeMachine>;
  readonly settings: { readonly nodes: number; readonly clients: number };
  /** The longest time without an acknowledged commit: in half a second without a change, and during each change. */
  readonly quiet: Span;
  readonly change: Span;
  /** The same after the loss of a required follower. */
  readonly killed: Span;
  readonly frozen: Span;
}

interface Context {
  readonly bench: Bench;
  readonly cluster: LocalCluster;
  readonly load: Writer;
  /** The two nodes of zone b. */
  readonly zoneBNodes: readonly string[];
}

async function measure(bench: Bench): Promise<Result> {
  const clients = integerFlag(bench.flags, "clients", 1);
  const changes = integerFlag(bench.flags, "changes", 1);
  const losses = integerFlag(bench.flags, "losses", 1);
  const cluster = await startCluster(bench, { nodes: ZONES.length });
  const leader = await leaderIn(cluster);
  const zoneBNodes = await assignZones(cluster, leader.id);
  await createTable(leader);
  const load = new Writer({ targets: [{ host: HOST, port: leader.pgPort }], clients });
  load.start();
  const context = { bench, cluster, load, zoneBNodes };
  const times = { quiet: [] as number[], change: [] as number[], killed: [] as number[], frozen: [] as number[] };
  try {
    await load.waitForWrites(OUTAGE_MAX_MS);
    for (let i = 0; i < changes; i++) {
      const { quiet, change } = await measureChange(context, i % 2 === 0 ? THREE_ZONES : "majority");
      times.quiet.push(quiet);
      times.change.push(change);
      bench.log(
        `change ${i + 1}/${changes}: commits paused for ${rounded(change, 1)} ms (${rounded(quiet, 1)} ms before ` +
          "the change)",
      );
    }
    await requestChange(cluster, { policy: THREE_ZONES });
    for (let i = 0; i < losses; i++)
      for (const how of ["killed", "frozen"] as const) {
        const outageMs = await measureFollowerLoss(context, how);
        times[how].push(outageMs);
        bench.log(`loss ${i + 1}/${losses}, ${how}: commits paused for ${rounded(outageMs, 1)} ms`);
      }
  } finally {
    await load.stop();
  }
  if (load.ledger.counts().unknown > 0) throw new Error("invalid measurement: a commit was interrupted");
  return {
    schema: "quorate.bench/1",
    bench: "rules",
    machine: describeMachine(bench.binaries),
    settings: { nodes: ZONES.length, clients },
    quiet: span(times.quiet),
    change: span(times.change),
    killed: span(times.killed),
    frozen: span(times.frozen),
  };
}

/** @returns the nodes of zone b. */
async function assignZones(cluster: LocalCluster, leader: string): Promise<readonly string[]> {
  const ids = [leader, ...cluster.plan.nodes.map(({ id }) => id).filter((id) => id !== leader)];
  const members = ids.map((id, i) => ({ id, labels: { zone: ZONES[i] ?? "" }, eligible: null, priority: null }));
  await requestChange(cluster, { members });
  return ids.filter((_, i) => ZONES[i] === "b");
}

type Change = Partial<Pick<RulesetChangeRequest, "policy" | "members">>;

async function requestChange(cluster: LocalCluster, { policy = null, members = [] }: Change): Promise<void> {
  const leader = await leaderIn(cluster);
  const to = {
    id: leader.id,
    host: HOST,
    port: leader.port,
    cluster: cluster.plan.cluster,
    deadlineMs: RECOVERY_TIMEOUT_MS,
    tls: null,
  };
  const request = {
    policy,
    members,
    join: [],
    remove: [],
    dryRun: false,
    waitMs: 10_000,
    cause: "requested by the benchmark",
  };
  const reply = await sendAdminRequest(to, ADMIN_CALLS.changeRules, request);
  if (!reply.ok) throw new Failure("demo_failed", `could not send the request: ${reply.reason}`);
  if (reply.result.kind !== "done")
    throw new Failure("demo_failed", `could not change the ruleset: ${describeFailure(reply.result)}`);
}

function describeFailure(result: Exclude<ChangeResult, { kind: "done" }>): string {
  return "refusal" in result ? `${result.kind}, ${result.refusal.reason}` : result.kind;
}

async function measureChange({ bench, cluster, load }: Context, policy: Policy) {
  const quietFromMs = wallMs();
  await pause(QUIET_MS, bench.signal);
  const fromMs = wallMs();
  await requestChange(cluster, { policy });
  await pause(AFTER_MS, bench.signal);
  const toMs = wallMs();
  await pause(AFTER_MS, bench.signal);
  return {
    quiet: longestPause(load.ledger.ackTimesMs, quietFromMs, fromMs),
    change: longestPause(load.ledger.ackTimesMs, fromMs, toMs),
  };
}

/** Kills or freezes the zone b node that `synchronous_standby_names` lists, and waits for it to recover. */
async function measureFollowerLoss(
  { bench, cluster, load, zoneBNodes }: Context,
  how: "killed" | "frozen",
): Promise<number> {
  const { signal, home } = bench;
  const status = await cluster.untilStatus(
    "synchronous_standby_names to require one node of zone b",
    RECOVERY_TIMEOUT_MS,
    (observed) => requiredFollower(observed, zoneBNodes) !== undefined,
  );
  await pause(QUIET_MS, signal);
  const node = requiredFollower(status, zoneBNodes);
  if (node === undefined) throw new Failure("demo_failed", "synchronous_standby_names lists no node of zone b");
  const frozen = how === "frozen" ? listPostgres(node.data_dir) : [];
  const atMs = wallMs();
  for (const entry of frozen) sendSignal(entry, "SIGSTOP");
  try {
    if (how === "killed") await injectFault("postmaster", home, node, signal);
    await cluster.untilStatus(
      `synchronous_standby_names without ${node.id}`,
      OUTAGE_MAX_MS,
      ({ enforced }) => enforced?.names.includes(`"${node.id}@`) === false,
    );
    await pause(AFTER_MS, signal);
    // The dying walreceiver can still acknowledge for a few milliseconds, so measure the longest pause, not the first
    // commit.
    return longestPause(load.ledger.ackTimesMs, atMs, wallMs());
  } finally {
    for (const entry of frozen) sendSignal(entry, "SIGCONT");
    await cluster.untilHealthy(`${node.id} to recover`, RECOVERY_TIMEOUT_MS);
  }
}

/** Returns the zone b node if exactly one is listed. Every commit then waits for it. */
function requiredFollower(
  { enforced, nodes }: LocalStatus,
  zoneBNodes: readonly string[],
): LocalStatus["nodes"][number] | undefined {
  const named = nodes.filter(({ id }) => zoneBNodes.includes(id) && enforced?.names.includes(`"${id}@`));
  return named.length === 1 ? named[0] : undefined;
}

function span(values: readonly number[]): Span {
  const at = (fraction: number) => {
    const value = quantile(values, fraction);
    return value === null ? null : rounded(value, 1);
  };
  return { median_ms: at(0.5), max_ms: at(1) };
}

function render({ quiet, change, killed, frozen }: Result): string {
  const line = (what: string, { median_ms, max_ms }: Span) => `${what}: median ${median_ms} ms, max ${max_ms}`;
  return [
    line("longest commit pause without a change", quiet),
    line("during a ruleset change", change),
    line("after a required follower was killed", killed),
    line("after a required follower was frozen", frozen),
  ].join("\n");
}

await runBench({ clients: "4", changes: "20", losses: "10" }, measure, render);
