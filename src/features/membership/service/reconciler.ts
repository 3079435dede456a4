/** The leader's loop: observes the cluster, and carries out one decision at a time. */

import { setTimeout as delay } from "node:timers/promises";
import type { DesiredRuleset } from "../../../config/desired_ruleset.js";
import { withHint } from "../../../core/failure.js";
import type { NodeStatus } from "../../../core/messages/nodes.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { hasOwnEligibility, regionSettingsOf } from "../../../core/ruleset/home.js";
import { policyText } from "../../../core/ruleset/policy.js";
import { priorityOf, type Ruleset } from "../../../core/ruleset/ruleset.js";
import type { Leading } from "../../../core/state/leading.js";
import type { State } from "../../../core/state/state.js";
import { formatPolicyYaml } from "../../../core/status/config_drift.js";
import type { Duty } from "../../../platform/duties.js";
import { Periodic } from "../../../platform/periodic.js";
import type { Log } from "../../../platform/telemetry/log.js";
import type { Loop } from "../../../sidecar/event_loop/loop.js";
import type { LocalRequests } from "../../../sidecar/node/local_requests.js";
import { listNodes } from "../decide/step.js";
import { type Action, decide } from "../decide.js";
import { type MembershipReport, observe, reachablePeers } from "./observation.js";

/** How often the local state is checked. The other nodes are asked only if it has changed, or after an interval. */
const POLL_MS = 250;
const SETTLED_INTERVAL_MS = 15_000;
const BLOCKED_INTERVAL_MS = 2_000;
/** Each failed switchover may pause the clients of a pooler, so it is repeated rarely. */
const RETRY_MS = { invite: 5_000, change: 5_000, switchover: 60_000 };
const RETRY_STOPPING_MS = 1_000;
/** Long enough for new members to grant the lease. A waiting change prevents a switchover, so it is short. */
const CHANGE_WAIT_MS = 3_000;
const SWITCHOVER_DEADLINE_MS = 5_000;
/** How long a stopping sidecar waits for its last request. */
const STOP_TIMEOUT_MS = 5_000;
const CAUSE = "automatic membership";

export interface ReconcilerOptions {
  readonly loop: Loop;
  readonly requests: LocalRequests;
  readonly desired: DesiredRuleset;
  readonly ownReport: () => MembershipReport;
  /** Null if the peer does not respond. Never rejects. */
  readonly fetchReport: (peer: NodeStatus) => Promise<MembershipReport | null>;
  /** Null if unavailable. Never rejects. */
  readonly readPublished: () => Promise<DesiredRuleset | null>;
  readonly reportProblems: (problems: readonly Problem[]) => void;
  readonly duty: Duty;
  readonly logger: Log["logger"];
}

export class Reconciler {
  private readonly polling = new Periodic(() => this.poll(), {
    pauseMs: () => POLL_MS,
    onError: (err) => {
      // A defect here must not stop the sidecar, which would fence PostgreSQL.
      this.options.logger.error({ err }, "could not compare the ruleset with the configuration");
      this.options.duty.failed(err);
      this.retryAtMs = performance.now() + SETTLED_INTERVAL_MS;
    },
  });
  private stopped = false;
  private request: Promise<unknown> = Promise.resolve();
  private lastTrigger = "";
  private dueAtMs = 0;
  private retryAtMs = 0;
  private lastProblem: string | null = null;

  constructor(private readonly options: ReconcilerOptions) {}

  start(): void {
    void this.polling.start().run();
  }

  /** A change in progress would prevent both a switchover and a sidecar restart that leaves PostgreSQL running. */
  async stop(): Promise<void> {
    this.stopped = true;
    void this.polling.stop();
    await Promise.race([this.request, delay(STOP_TIMEOUT_MS, undefined, { ref: false })]);
  }

  private async poll(): Promise<void> {
    const { loop, ownReport } = this.options;
    const leading = establishedLeading(loop.state);
    if (leading === null) {
      this.retryAtMs = 0;
      return this.report(null);
    }
    const { stopping } = ownReport();
    const trigger = `${triggerOf(loop.state, leading)} ${JSON.stringify(ownReport())}`;
    const nowMs = performance.now();
    if (stopping) this.retryAtMs = Math.min(this.retryAtMs, nowMs + RETRY_STOPPING_MS);
    if (nowMs < this.retryAtMs || (trigger === this.lastTrigger && nowMs < this.dueAtMs)) return;
    this.lastTrigger = trigger;
    const intervalMs = await this.reconcile();
    this.options.duty.succeeded();
    this.dueAtMs = performance.now() + intervalMs;
  }

  /** @returns the time until the next round, unless the state changes earlier. */
  private async reconcile(): Promise<number> {
    const { loop, desired, ownReport, fetchReport, readPublished } = this.options;
    const fetched = reachablePeers(loop.state).map(async (peer) => [peer.node, await fetchReport(peer)] as const);
    const [published, reports] = await Promise.all([readPublished(), Promise.all(fetched)]);
    const { state } = loop;
    const leading = establishedLeading(state);
    if (leading === null || this.stopped) return 0;
    const own = ownReport();
    const seen = observe(state, leading, new Map([...reports, [state.config.self, own]]));
    const decision = decide({ ...seen, desired, published });
    if (decision.kind === "settled") {
      this.report(null);
      // A node may be leaving although the ConfigMap could not be read.
      return seen.nodes.some(({ report }) => report?.stopping !== false) ? BLOCKED_INTERVAL_MS : SETTLED_INTERVAL_MS;
    }
    if (decision.kind === "blocked") {
      this.report(decision);
      return BLOCKED_INTERVAL_MS;
    }
    const request = this.execute(decision, leading.ruleset, own.stopping);
    this.request = request;
    const failure = await request;
    if (failure !== null) {
      this.report(failure);
      this.retryAtMs = performance.now() + RETRY_MS[decision.kind];
    }
    return 0;
  }

  /** @returns why the action failed, or null. */
  private async execute(action: Action, before: Ruleset, stopping: boolean): Promise<Obstacle | null> {
    const { loop, requests, logger } = this.options;
    const what = describeAction(action, before);
    const cause = `${CAUSE}: ${what}`;
    logger.info({ mark: "membership_step", action: action.kind }, cause);
    const base = { join: [], remove: [], policy: null, members: [], dryRun: false, cause };
    let result: Awaited<ReturnType<LocalRequests["switchOver" | "changeRuleset"]>>;
    if (action.kind === "switchover") {
      const request = { to: action.to, deadlineMs: SWITCHOVER_DEADLINE_MS, cause, force: stopping };
      result = await requests.switchOver(loop, request);
    } else if (action.kind === "invite") {
      // The core refuses this request, because the nodes have not caught up, but lets them clone.
      result = await requests.changeRuleset(loop, { ...base, join: action.nodes, waitMs: 0 });
      if (action.nodes.every((id) => loop.state.volatile.leading?.invited.includes(id))) return null;
    } else {
      const { step, target } = action;
      const members = target.members.map((m) => ({
        id: m.id,
        labels: m.labels,
        eligible: hasOwnEligibility(m),
        priority: priorityOf(m),
      }));
      const change = {
        join: step.join,
        remove: step.remove,
        singleNode: target.members.length === 1,
        policy: target.policy,
        regions: regionSettingsOf(target),
        members,
      };
      result = await requests.changeRuleset(loop, { ...base, ...change, waitMs: CHANGE_WAIT_MS });
    }
    if (result.kind === "done" || result.kind === "planned") return null;
    const { reason } = "refusal" in result ? result.refusal : result;
    const next = "the leader retries automatically; check the other nodes in quorate status";
    return { code: "request_failed", reason: `could not ${what}: ${reason}`, next };
  }

  private report(obstacle: Obstacle | null): void {
    const text = obstacle === null ? null : `automatic membership is waiting: ${obstacle.reason}`;
    if (text === this.lastProblem) return;
    this.lastProblem = text;
    if (obstacle === null || text === null) return this.options.reportProblems([]);
    const { code, next } = obstacle;
    this.options.logger.info({ mark: "membership_pending", code }, withHint(text, next));
    this.options.reportProblems([{ code: "membership_pending", text, next }]);
  }
}

interface Obstacle {
  readonly code: string;
  readonly reason: string;
  readonly next: string;
}

function establishedLeading({ volatile: { leading, stopping } }: State): Leading | null {
  return leading?.stage === "established" && !stopping ? leading : null;
}

/** Changes whenever the decision may have changed for a reason that the statuses show. A reload is a new start. */
function triggerOf(state: State, { number, change, decidedMarker }: Leading): string {
  const peers = reachablePeers(state).map(({ node, sidecarStart, streaming, voter, problems = [] }) =>
    [node, sidecarStart, streaming, voter, problems.some(({ code }) => code === "leaving_cluster")].join(),
  );
  return [number.term, number.subterm, change === null, decidedMarker, state.durable.pause.paused, ...peers].join(" ");
}

function describeAction(action: Action, before: Ruleset): string {
  if (action.kind === "switchover") return `switch over to ${action.to}`;
  if (action.kind === "invite") return `let ${listNodes(action.nodes)} clone and catch up`;
  const { step, target } = action;
  const parts = [
    step.join.length > 0 && `add ${listNodes(step.join)}`,
    step.remove.length > 0 && `remove ${listNodes(step.remove)}`,
    policyText(target.policy) !== policyText(before.policy) && `set the policy to ${formatPolicyYaml(target.policy)}`,
  ];
  return parts.filter((part) => part !== false).join(" and ") || "update labels, lead and priority";
}
