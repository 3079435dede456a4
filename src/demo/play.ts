import type * as z from "zod";
import type { demoShape } from "../api/schemas.js";
import { LocalCluster } from "../local_cluster/cluster.js";
import type { DemoStatus, DemoStatusNode } from "../local_cluster/cluster_status.js";
import { type Failover, failOver, healAfter, leaderOf } from "../local_cluster/failover.js";
import type { AnyFault } from "../local_cluster/fault.js";
import type { DemoHome } from "../local_cluster/home.js";
import { Ledger } from "../local_cluster/ledger.js";
import { type ClusterPlan, HOST, startingText, withData } from "../local_cluster/plan.js";
import { postgresFound } from "../local_cluster/sidecars.js";
import { createTable, isClean, judge, readAllNodes } from "../local_cluster/verify.js";
import { DemoFailed, pause } from "../local_cluster/waiting.js";
import { CLIENTS, Writer } from "../local_cluster/writer.js";
import { count, type Progress, shortMs } from "./progress.js";

export type DemoReport = z.output<typeof demoShape>;

export interface Stage {
  readonly home: DemoHome;
  readonly plan: ClusterPlan;
  readonly fault: AnyFault;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

const FORM_MS = 90_000;
const WRITE_BEFORE_MS = 2_000;
const WRITE_AFTER_MS = 1_500;

/** Returns an empty report. `play` fills it in step by step, so that it shows how far a failed demo got. */
export function blankReport({ home, plan }: Pick<Stage, "home" | "plan">): DemoReport {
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
    verify: null,
    left_behind: [],
  };
}

/**
 * Runs the scenario: bootstrap, write load, kill the leader, wait for it to rejoin, verify. The caller stops the
 * cluster.
 */
export async function play(stage: Stage, report: DemoReport): Promise<void> {
  const cluster = new LocalCluster(stage.home, stage.plan, stage.signal);
  await cluster.writeConfig();
  try {
    await form(stage, cluster, report);
    const ledger = await underLoad(stage, report, (writer) => breakAndHeal(stage, cluster, writer, report));
    await verify(stage, cluster, ledger, report);
  } catch (error) {
    // Print the log tails now, because the logs are removed with the directory.
    if (!stage.signal.aborted) stage.progress.line(`\nLast lines of the logs:\n${await cluster.logTails()}\n`);
    throw error;
  }
}

async function form({ progress, plan, home }: Stage, cluster: LocalCluster, report: DemoReport): Promise<void> {
  progress.step(startingText(plan.nodes));
  cluster.startAll();
  const status = await progress.during(
    cluster.untilHealthy("the cluster to bootstrap", FORM_MS),
    () => cluster.trouble,
  );
  const first = plan.nodes[0];
  const postgres = first === undefined ? null : await postgresFound(home, first.id);
  report.postgres = postgres === null ? null : { ...postgres };
  remember(report, status);
  const zones = plan.nodes.flatMap(({ id, zone }) => (zone === undefined ? [] : [`${id} in zone ${zone}`]));
  progress.step(
    `${describe(status)}${postgres === null ? "" : `; PostgreSQL ${postgres.version} (${postgres.source})`}`,
  );
  if (zones.length > 0) progress.detail(`${zones.join(", ")}; a commit is acknowledged once two zones have flushed it`);
  const leader = plan.nodes.find(({ id }) => id === status.leader);
  if (leader === undefined) throw new DemoFailed(`leader ${status.leader} is not a node of this demo`);
  await createTable(leader);
}

/** Runs `work` while the clients write. Returns their ledger. */
async function underLoad(
  { home, plan, signal, progress }: Stage,
  report: DemoReport,
  work: (writer: Writer) => Promise<void>,
): Promise<Ledger> {
  const ledger = new Ledger(home.ledger);
  const places = withData(plan.nodes).map(({ pgPort }) => ({ host: HOST, port: pgPort }));
  const writer = new Writer({ places, ledger, clients: CLIENTS });
  progress.step(`${CLIENTS} clients insert into public.demo_ledger and record each result in a ledger`);
  writer.start();
  try {
    await pause(WRITE_BEFORE_MS, signal);
    const { acked } = ledger.counts();
    if (acked === 0) throw new DemoFailed(`no write was acknowledged within ${WRITE_BEFORE_MS} ms`);
    progress.step(`${count(acked)} rows acknowledged so far`);
    await work(writer);
    await writer.stop();
    return ledger;
  } finally {
    await writer.abort();
    await ledger.close();
    report.writer = { ...ledger.counts() };
  }
}

async function breakAndHeal(stage: Stage, cluster: LocalCluster, writer: Writer, report: DemoReport): Promise<void> {
  const { progress, fault, signal } = stage;
  const failover = await failOver({
    cluster,
    writer,
    fault,
    signal,
    onStruck: (nodes, killed) => progress.step(progress.bad(announce(fault, nodes, killed))),
  });
  report.failover = { ...failover, phases: { ...failover.phases } };
  progress.step(
    `${progress.good(`${failover.new_leader} is the new leader`)} (term ${failover.term}); write downtime ` +
      `${progress.strong(shortMs(failover.outage_ms))}`,
  );
  progress.detail(phaseLine(failover));
  if (fault === "zone") progress.detail(whyWritesGoOn(stage.plan, failover));
  await pause(WRITE_AFTER_MS, signal);
  if (fault !== "postmaster") progress.step(`restarting the sidecar of ${failover.struck.join(" and ")}`);
  const rejoin = await progress.during(healAfter(cluster, failover), () => cluster.trouble);
  report.rejoin = { ...rejoin };
  progress.step(
    rejoin.led_again
      ? `${rejoin.node} was re-elected, and the other nodes are streaming from it`
      : `${rejoin.node} rejoined and is streaming (${rejoin.method}, ${shortMs(rejoin.ms)})`,
  );
}

async function verify(stage: Stage, cluster: LocalCluster, ledger: Ledger, report: DemoReport): Promise<void> {
  const { progress, plan, signal } = stage;
  const healthy = cluster.untilHealthy("a healthy cluster to verify", FORM_MS);
  const status = await progress.during(healthy, () => cluster.trouble);
  remember(report, status);
  progress.step("comparing the ledger with the rows on every node");
  const verdict = judge(ledger, await readAllNodes(withData(plan.nodes), leaderOf(status).id, signal));
  report.verify = { ...verdict, nodes: verdict.nodes.map((node) => ({ ...node })) };
  report.ok = isClean(verdict);
}

function announce(fault: AnyFault, nodes: readonly DemoStatusNode[], killed: readonly number[]): string {
  const ids = nodes.map((node) => node.id);
  const [id] = ids;
  if (fault === "zone")
    return `kill -9 of all nodes in the leader's zone ${nodes[0]?.labels.zone}: ${ids.join(" and ")}`;
  return fault === "postmaster"
    ? `kill -9 ${killed.join(" ")}: the postmaster of leader ${id}`
    : `kill -9 of leader ${id}: its sidecar, its postmaster and ${killed.length - 2} child processes`;
}

/** Explains why the remaining zones satisfy the policy. */
function whyWritesGoOn({ nodes }: ClusterPlan, { struck }: Failover): string {
  const left = [...new Set(nodes.flatMap(({ id, zone }) => (struck.includes(id) ? [] : (zone ?? []))))].sort();
  return (
    "writes continue because every commit is stored in two zones: at least one of the remaining zones " +
    `${left.join(" and ")} has each acknowledged commit`
  );
}

function phaseLine({ phases }: Failover): string {
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = phases;
  return (
    `detection ${shortMs(detect_ms)}, recruitment ${shortMs(recruit_ms)}, promotion ${shortMs(promote_ms)}, quorum ` +
    `and first write ${shortMs(establish_ms)}`
  );
}

function describe(status: DemoStatus): string {
  const followers = status.nodes.flatMap(({ id }) => (id === status.leader ? [] : [id]));
  return `${status.leader} is the leader (term ${status.term}), ${followers.join(" and ")} are streaming`;
}

function remember(report: DemoReport, status: DemoStatus): void {
  report.uri = status.uri;
  report.nodes = report.nodes.map((node) => {
    const entry = status.nodes.find(({ id }) => id === node.id);
    return { ...node, sidecar_pid: entry?.sidecar_pid ?? null, postmaster_pid: entry?.postmaster_pid ?? null };
  });
}
