import type * as z from "zod";
import { Failure } from "../../core/failure.js";
import type { demoShape } from "../../json_output/schemas.js";
import { LocalCluster } from "../../local_cluster/cluster.js";
import type { ClusterPaths } from "../../local_cluster/cluster_dir.js";
import type { LocalStatus, LocalStatusNode } from "../../local_cluster/cluster_status.js";
import { type Failover, failOver, leaderOf, recoverAfter } from "../../local_cluster/failover.js";
import type { AnyFault } from "../../local_cluster/fault.js";
import { Ledger } from "../../local_cluster/ledger.js";
import { type ClusterPlan, dataNodes, HOST, startingText } from "../../local_cluster/plan.js";
import { readSelectedPostgres } from "../../local_cluster/sidecars.js";
import { createTable, isClean, readAllNodes, verifyRows } from "../../local_cluster/verify.js";
import { pause } from "../../local_cluster/waiting.js";
import { CLIENTS, Writer } from "../../local_cluster/writer.js";
import { formatCount, formatElapsed, type Progress } from "./progress.js";
import { describeRegions, HOME_REGION, switchBack } from "./regions.js";

export type DemoReport = z.output<typeof demoShape>;

export interface ScenarioContext {
  readonly home: ClusterPaths;
  readonly plan: ClusterPlan;
  readonly fault: AnyFault;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

const HEALTHY_TIMEOUT_MS = 90_000;
const WRITE_BEFORE_MS = 2_000;
const WRITE_AFTER_MS = 1_500;

/** Returns an empty report. `runScenario` fills it in step by step, so that it shows how far a failed demo got. */
export function emptyReport({ home, plan }: Pick<ScenarioContext, "home" | "plan">): DemoReport {
  return {
    schema: "quorate.demo/1",
    ok: false,
    dir: home.dir,
    config: home.config,
    uri: null,
    ledger: home.ledger,
    postgres: null,
    nodes: plan.nodes.map(({ id, pgPort, port, httpPort, dataDir }) => ({
      id,
      pg_port: pgPort,
      port,
      http_port: httpPort,
      sidecar_pid: null,
      postmaster_pid: null,
      data_dir: dataDir,
    })),
    writer: { acked: 0, refused: 0, unknown: 0 },
    failover: null,
    rejoin: null,
    switchback: null,
    verify: null,
    left_behind: [],
  };
}

/**
 * Runs the scenario: bootstrap, write load, kill the leader, wait for it to rejoin, verify. The caller stops the
 * cluster.
 */
export async function runScenario(scenario: ScenarioContext, report: DemoReport): Promise<void> {
  const cluster = new LocalCluster(scenario.home, scenario.plan, scenario.signal);
  await cluster.writeConfig();
  try {
    await bootstrap(scenario, cluster, report);
    const ledger = await underLoad(scenario, report, async (writer) => {
      await failOverAndRejoin(scenario, cluster, writer, report);
      if (scenario.fault === "region") await returnHome(scenario, cluster, writer, report);
    });
    await verify(scenario, cluster, ledger, report);
  } catch (error) {
    // Print the log tails now, because the logs are removed with the directory.
    if (!scenario.signal.aborted) scenario.progress.line(`\nLast lines of the logs:\n${await cluster.logTails()}\n`);
    throw error;
  }
}

async function bootstrap(
  { progress, plan, home, fault }: ScenarioContext,
  cluster: LocalCluster,
  report: DemoReport,
): Promise<void> {
  progress.step(startingText(plan.nodes));
  cluster.startAll();
  const status = await progress.during(
    cluster.untilHealthy("the cluster to bootstrap", HEALTHY_TIMEOUT_MS),
    () => cluster.problem,
  );
  const first = plan.nodes[0];
  const postgres = first === undefined ? null : await readSelectedPostgres(home, first.id);
  report.postgres = postgres === null ? null : { ...postgres };
  recordStatus(report, status);
  const zones = plan.nodes.flatMap(({ id, zone }) => (zone === undefined ? [] : [`${id} in zone ${zone}`]));
  progress.step(
    `${describe(status)}${postgres === null ? "" : `; PostgreSQL ${postgres.version} (binaries: ${postgres.source})`}`,
  );
  if (zones.length > 0) progress.detail(`${zones.join(", ")}; a commit is acknowledged once two zones have flushed it`);
  if (fault === "region") progress.detail(describeRegions(plan.nodes));
  const leader = plan.nodes.find(({ id }) => id === status.leader);
  if (leader === undefined) throw new Failure("demo_failed", `leader ${status.leader} is not a node of this demo`);
  await createTable(leader);
}

/** Runs `work` while the clients write. Returns their ledger. */
async function underLoad(
  { home, plan, signal, progress }: ScenarioContext,
  report: DemoReport,
  work: (writer: Writer) => Promise<void>,
): Promise<Ledger> {
  const ledger = new Ledger(home.ledger);
  const addresses = dataNodes(plan.nodes).map(({ pgPort }) => ({ host: HOST, port: pgPort }));
  const writer = new Writer({ targets: addresses, ledger, clients: CLIENTS });
  progress.step(`${CLIENTS} clients insert into public.demo_ledger and record each result in a ledger`);
  writer.start();
  try {
    await pause(WRITE_BEFORE_MS, signal);
    const { acked } = ledger.counts();
    if (acked === 0) throw new Failure("demo_failed", `no write was acknowledged within ${WRITE_BEFORE_MS} ms`);
    progress.step(`${formatCount(acked)} rows acknowledged so far`);
    await work(writer);
    await writer.stop();
    return ledger;
  } finally {
    await writer.abort();
    await ledger.close();
    report.writer = { ...ledger.counts() };
  }
}

async function failOverAndRejoin(
  scenario: ScenarioContext,
  cluster: LocalCluster,
  writer: Writer,
  report: DemoReport,
): Promise<void> {
  const { progress, fault, signal } = scenario;
  const failover = await failOver({
    cluster,
    writer,
    fault,
    signal,
    onKilled: (nodes, killed) => progress.step(progress.bad(describeFault(fault, nodes, killed))),
  });
  report.failover = { ...failover, phases: { ...failover.phases } };
  progress.step(
    `${progress.good(`${failover.new_leader} is the new leader`)} (term ${failover.term}); write downtime ` +
      `${progress.strong(formatElapsed(failover.outage_ms))}`,
  );
  progress.detail(phaseLine(failover));
  if (fault === "zone") progress.detail(describeZoneTolerance(scenario.plan, failover));
  if (fault === "region") progress.detail("no commit is lost, because the witness or the west has flushed each one");
  await pause(WRITE_AFTER_MS, signal);
  if (fault !== "postmaster") progress.step(`restarting the sidecar of ${failover.struck.join(" and ")}`);
  const rejoin = await progress.during(recoverAfter(cluster, failover), () => cluster.problem);
  report.rejoin = { ...rejoin };
  progress.step(
    rejoin.led_again
      ? `${rejoin.node} was re-elected, and the other nodes are streaming from it`
      : `${rejoin.node} rejoined and is streaming (${rejoin.method}, ${formatElapsed(rejoin.ms)})`,
  );
}

async function returnHome(
  { progress, signal }: ScenarioContext,
  cluster: LocalCluster,
  writer: Writer,
  report: DemoReport,
): Promise<void> {
  progress.step(`switching back: quorate switchover --region ${HOME_REGION}`);
  const switchback = await progress.during(switchBack(cluster, writer, signal), () => "the switchover to complete");
  report.switchback = { ...switchback };
  progress.step(
    `${progress.good(`${switchback.new_leader} is the leader`)} in region ${HOME_REGION}; write downtime ` +
      `${progress.strong(formatElapsed(switchback.outage_ms))}`,
  );
}

async function verify(
  scenario: ScenarioContext,
  cluster: LocalCluster,
  ledger: Ledger,
  report: DemoReport,
): Promise<void> {
  const { progress, plan, signal } = scenario;
  const healthy = cluster.untilHealthy("a healthy cluster to verify", HEALTHY_TIMEOUT_MS);
  const status = await progress.during(healthy, () => cluster.problem);
  recordStatus(report, status);
  progress.step("comparing the ledger with the rows on every node");
  const result = verifyRows(ledger, await readAllNodes(dataNodes(plan.nodes), leaderOf(status).id, signal));
  report.verify = { ...result, nodes: result.nodes.map((node) => ({ ...node })) };
  report.ok = isClean(result);
}

function describeFault(fault: AnyFault, nodes: readonly LocalStatusNode[], killed: readonly number[]): string {
  const ids = nodes.map((node) => node.id);
  const [id] = ids;
  if (fault === "zone" || fault === "region")
    return `kill -9 of all nodes in the leader's ${fault} ${nodes[0]?.labels[fault]}: ${ids.join(" and ")}`;
  return fault === "postmaster"
    ? `kill -9 ${killed.join(" ")}: the postmaster of leader ${id}`
    : `kill -9 of leader ${id}: its sidecar, its postmaster and ${killed.length - 2} child processes`;
}

/** Explains why the remaining zones satisfy the policy. */
function describeZoneTolerance({ nodes }: ClusterPlan, { struck }: Failover): string {
  const left = [...new Set(nodes.flatMap(({ id, zone }) => (struck.includes(id) ? [] : (zone ?? []))))].sort();
  return (
    "writes continue because every commit is stored in two zones: at least one of the remaining zones " +
    `${left.join(" and ")} has each acknowledged commit`
  );
}

function phaseLine({ phases }: Failover): string {
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = phases;
  return (
    `detection ${formatElapsed(detect_ms)}, recruitment ${formatElapsed(recruit_ms)}, promotion ${formatElapsed(promote_ms)}, quorum ` +
    `and first write ${formatElapsed(establish_ms)}`
  );
}

function describe(status: LocalStatus): string {
  const followers = status.nodes.flatMap(({ id }) => (id === status.leader ? [] : [id]));
  return `${status.leader} is the leader (term ${status.term}), ${followers.join(" and ")} are streaming`;
}

function recordStatus(report: DemoReport, status: LocalStatus): void {
  report.uri = status.uri;
  report.nodes = report.nodes.map((node) => {
    const entry = status.nodes.find(({ id }) => id === node.id);
    return { ...node, sidecar_pid: entry?.sidecar_pid ?? null, postmaster_pid: entry?.postmaster_pid ?? null };
  });
}
