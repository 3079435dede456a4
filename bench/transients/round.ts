import { pause, until } from "../../src/local_cluster/waiting.js";
import { failsafePids, processUsage } from "../process_usage.js";
import { ReconnectingClient } from "../rto/clients.js";
import { ensure } from "../rto/faults.js";
import { startPgbench } from "../rto/pgbench.js";
import { Clients, COMMIT_LIMIT_MS } from "./clients.js";
import type { Deployment, Roles } from "./deployment.js";
import type { Step } from "./events.js";
import type { Fault } from "./fault.js";
import { prepareFault } from "./faults.js";
import type { Outcome } from "./report.js";

/** Sessions are observed at least this long after an event, because a failure detector or a proxy may react late. */
const OBSERVE_MS = 2000;
/** From the first commits after an outage to the next outage. */
const REPEAT_AFTER_MS = 500;
const PROBE_EVERY_MS = 200;
const USAGE_MARGIN_S = 5;

/** Measures one event in a healthy cluster, and returns when it is healthy again. */
export async function measureRound(
  deployment: Deployment,
  before: Roles,
  step: Step,
  rate: number,
): Promise<{ outcome: Outcome; after: Roles }> {
  const { cluster } = deployment;
  const { bench } = cluster;
  const fault = await prepareFault(step.event, deployment, before);
  const clients = new Clients(bench);
  const pgbench = startPgbench(bench, before.primary, rate);
  try {
    await connectClients(clients, deployment, before, step);
    await pause(step.phase_ms, bench.signal);
    ensure(pgbench.problem() === null, `${pgbench.problem()}`);

    clients.beginMeasurement();
    const began_at = new Date().toISOString();
    const usage = failsafeUsage(deployment, before, step);
    // It is awaited below, unless the fault fails first.
    usage.catch(() => undefined);
    const times = await (step.seconds === null
      ? failOver(fault, clients, before, bench.signal)
      : disturb(fault, clients, lengthsOf(step, step.seconds), bench.signal));
    await Promise.all([clients.committing(), pause(OBSERVE_MS, bench.signal)]);
    // Patroni 3.0 can clear synchronous_standby_names when it restarts, which ends no session.
    const after = await deployment.healthy({ allowAsync: /restart|dead/.test(step.event) });
    await clients.committing();

    const lost_sessions = await clients.lostSessions();
    const acked = clients.ackedRows();
    const missing = await cluster.withSession(after.primary, (client) =>
      client.query("select unnest($1::int[]) except select n from written where n >= $2", [acked, Math.min(...acked)]),
    );
    const outcome = {
      began_at,
      ...times,
      before: { primary: before.primary.id, term: before.term },
      after: { primary: after.primary.id, term: after.term },
      same_primary: before.primary === after.primary && before.term === after.term && before.started === after.started,
      synchronous: after.synchronous,
      lost_sessions,
      wait_ms: clients.longestWaits(),
      failsafe: await usage,
      acked: acked.length,
      lost: missing.rows.length,
    };
    return { outcome, after };
  } finally {
    clients.stop();
    await pgbench.stop();
  }
}

async function failsafeUsage({ cluster }: Deployment, { primary }: Roles, { seconds }: Step) {
  if (seconds === null || seconds < 4 * USAGE_MARGIN_S) return undefined;
  await pause(USAGE_MARGIN_S * 1000, cluster.bench.signal);
  const pids = failsafePids(cluster.processesOf(primary));
  return pids.length === 0 ? undefined : processUsage(pids, seconds - 2 * USAGE_MARGIN_S, cluster.bench.signal);
}

async function connectClients(clients: Clients, deployment: Deployment, roles: Roles, { event }: Step): Promise<void> {
  const uris = deployment.primaryUris(roles);
  for (const [path, uri] of uris) clients.addWriter(path, uri);
  await clients.committing();
  // A switchover waits for the transactions of a pooler.
  for (const [path, uri] of uris.filter(([each]) => each !== "pooler" || event !== "switchover"))
    await clients.hold(path, "transaction", uri, "begin; insert into written values (0)");
  // Without a snapshot, so that no recovery conflict ends the session.
  for (const node of roles.standbys) await clients.hold("standby", node.id, deployment.standbyUri(node), "begin");
}

/** The longest outage comes last, when any limit that the others have used up would show. */
function lengthsOf({ event }: Step, seconds: number): readonly number[] {
  return event === "repeated" ? [Math.min(2, seconds), 1, seconds] : [seconds];
}

export async function disturb(fault: Fault, clients: Clients, lengths: readonly number[], signal: AbortSignal) {
  let fromMs = 0;
  for (const [i, seconds] of lengths.entries()) {
    if (i > 0) {
      await clients.committing();
      await pause(REPEAT_AFTER_MS, signal);
    }
    // Beginning and ending a fault take about equally long, so the timer runs from one call to the other.
    fromMs = performance.now();
    await fault.begin();
    await pause(Math.max(0, fromMs + seconds * 1000 - performance.now()), signal);
    await fault.end();
  }
  return { fault_ms: Math.round(performance.now() - fromMs), failover_ms: null };
}

async function failOver(fault: Fault, clients: Clients, { standbys }: Roles, signal: AbortSignal) {
  const fromMs = performance.now();
  await fault.begin();
  const probe = new ReconnectingClient(standbys, () => "insert into written values (0)", PROBE_EVERY_MS);
  const wait = { what: "a commit on a new primary", deadlineMs: COMMIT_LIMIT_MS, signal };
  const { atMs } = await until(() => probe.commits[0], wait).finally(() => probe.stop());
  await clients.committing();
  await fault.end();
  return { fault_ms: Math.round(performance.now() - fromMs), failover_ms: Math.round(atMs - fromMs) };
}
