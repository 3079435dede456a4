/**
 * Keeps the Kubernetes objects of a node in line with its state. Everything here runs in the background, and no
 * decision of the protocol depends on it.
 */

import { withHint } from "../../../core/failure.js";
import type { ReportProblems } from "../../../core/messages/postgres_facts.js";
import { withTimeout } from "../../../platform/polling.js";
import {
  BOOTSTRAP_POSTPONED,
  dataLostProblem,
  isRecorded,
  type RecordLookup,
  recordBootstrap,
} from "./bootstrap_record.js";
import { EndpointSlice } from "./endpoint_slice.js";
import { Failures } from "./failures.js";
import { ROLE_LABEL, withdrawLostMembers } from "./lost_members.js";
import type { AdapterContext, NodeState } from "./node_state.js";
import { checkPlacement } from "./placement.js";
import { PoolerService } from "./pooler_service.js";
import { Reconciler } from "./reconciler.js";

/** A pod that the primary has labeled as unreachable returns to its Service within this time. */
const LABEL_RESYNC_MS = 5_000;
/** How often an empty node checks whether the bootstrap record has been removed. */
const RECORD_POLL_MS = 2_000;
const PLACEMENT_POLL_MS = 30_000;
const RETRY_MS = 1_000;
const SLICE_RETRY_MS = 300;
const TIMEOUTS = {
  /** How long a failure must last to be reported. */
  lastingMs: 10_000,
  /** How long a leader delays the EndpointSlice for the bootstrap record. */
  recordMs: 500,
  /** How long a stopping node tries to withdraw its endpoint and label, while PostgreSQL shuts down. */
  withdrawMs: 1_000,
};

export interface AdapterOptions extends AdapterContext {
  /** The result of the lookup at the start of this sidecar, or null if there was none. */
  readonly lookup: RecordLookup | null;
  /** Restarts the sidecar, which then looks up the record again. Rejects if the restart is refused. */
  readonly restart: () => Promise<void>;
  readonly report: ReportProblems;
  readonly timeouts?: Partial<typeof TIMEOUTS>;
}

const UNKNOWN: NodeState = {
  role: null,
  term: 0n,
  systemIdentifier: null,
  isBootstrapped: false,
  isNew: false,
  areAllEmpty: false,
};

const reportsWarnings = ({ role }: NodeState) => role === "primary";

export class KubernetesAdapter {
  private state = UNKNOWN;
  private readonly timeouts: typeof TIMEOUTS;
  private readonly slice: Reconciler;
  private readonly label: Reconciler;
  private readonly bootstrap: Reconciler;
  private readonly placement: Reconciler;
  private readonly members: Reconciler;
  private readonly poolers: Reconciler;
  private readonly poolerService: PoolerService;
  private hasRecorded = false;
  private lookup: RecordLookup | null;
  private isDataLost = false;
  private isStopping = false;

  constructor(private readonly options: AdapterOptions) {
    const { objects, logger, report } = options;
    this.timeouts = { ...TIMEOUTS, ...options.timeouts };
    const { lastingMs } = this.timeouts;
    this.lookup = options.lookup;
    const failures = new Failures({ logger, lastingMs, report: (problems) => report("kubernetes", problems) });
    const reconciler = (pass: () => Promise<number | null>, retryMs: number, consequence: () => string) =>
      new Reconciler({ pass, retryMs, onResult: failures.register(consequence) });
    const slice = new EndpointSlice(
      options,
      () => this.state,
      () => this.recordFirst(),
    );
    this.slice = reconciler(
      () => slice.reconcile(),
      SLICE_RETRY_MS,
      () => `Service ${objects.service} may not point at the primary`,
    );
    this.bootstrap = reconciler(
      () => this.reconcileBootstrap(),
      RETRY_MS,
      () => (this.state.isBootstrapped ? "the bootstrap of the cluster may not be recorded" : BOOTSTRAP_POSTPONED),
    );
    this.label = reconciler(
      () => this.reconcileLabel(),
      RETRY_MS,
      () => `the label ${ROLE_LABEL} of this pod may be outdated`,
    );
    this.members = reconciler(
      () => withdrawLostMembers(options, () => this.state),
      RETRY_MS,
      () => "a Service may send clients to an unreachable member",
    );
    this.poolerService = new PoolerService(
      options,
      () => this.state,
      () => void this.poolers.trigger(),
    );
    this.poolers = reconciler(
      () => this.poolerService.reconcile().finally(() => this.reportPoolers()),
      RETRY_MS,
      () => "the poolers' Service may have outdated endpoints",
    );
    // A pod that is being replaced has no placement. The other passes report a failure of the API server.
    const onResult = (error: unknown) => error === null || report("kubernetes_placement", []);
    this.placement = new Reconciler({ pass: () => this.reportPlacement(), retryMs: PLACEMENT_POLL_MS, onResult });
  }

  get isStalled(): boolean {
    return [this.slice, this.label, this.bootstrap, this.members, this.poolers].some(({ isStalled }) => isStalled);
  }

  /** Starts a pass for each object that the change affects. */
  update(state: NodeState): void {
    if (this.isStopping) return;
    const before = this.state;
    this.state = state;
    const hasChanged = (key: (state: NodeState) => unknown) => key(before) !== key(state);
    const leadsTerm = ({ role, term }: NodeState) => (role === "primary" ? term : role === null ? null : false);
    if (hasChanged(leadsTerm) && !this.options.node.witness) {
      void this.slice.trigger();
      void this.poolers.trigger();
    }
    if (hasChanged(({ role, unreachable }) => role === "primary" && unreachable?.join())) void this.members.trigger();
    if (hasChanged(({ role }) => role)) void this.label.trigger();
    if (hasChanged((s) => `${s.isBootstrapped} ${s.isNew} ${s.postgresMajors}`)) void this.bootstrap.trigger();
    if (hasChanged(reportsWarnings)) void this.placement.trigger();
    this.reportDataLoss();
  }

  /** @param withdraws false if PostgreSQL keeps running for the next sidecar. */
  async stop(withdraws: boolean): Promise<void> {
    this.isStopping = true;
    this.bootstrap.close();
    this.placement.close();
    this.members.close();
    this.poolers.close();
    this.poolerService.close();
    if (withdraws) {
      this.state = { ...this.state, role: "none" };
      const passes = [this.label, ...(this.options.node.witness ? [] : [this.slice])].map((task) => task.trigger());
      await withTimeout(Promise.all(passes), this.timeouts.withdrawMs, () => null);
    }
    // A pass that is still in progress must not write.
    this.state = UNKNOWN;
    this.slice.close();
    this.label.close();
    this.options.api.close();
  }

  private reportPoolers(): void {
    this.options.report("kubernetes_poolers", reportsWarnings(this.state) ? this.poolerService.problems : []);
  }

  private async reportPlacement(): Promise<number | null> {
    const reports = reportsWarnings(this.state);
    this.options.report("kubernetes_placement", reports ? await checkPlacement(this.options) : []);
    return reports ? PLACEMENT_POLL_MS : null;
  }

  private async reconcileLabel(): Promise<number | null> {
    const { api, node } = this.options;
    // A witness may not patch its pod, because labels could add it to a Service.
    if (this.state.role === null || node.witness) return null;
    if (this.state.role === "primary" && this.options.objects.service === "") await this.recordFirst();
    const { labels, resourceVersion } = (await api.get("pods", node.id)).metadata;
    const { role } = this.state;
    if (role !== null && labels?.[ROLE_LABEL] !== role)
      await api.mergePatch("pods", node.id, { metadata: { resourceVersion, labels: { [ROLE_LABEL]: role } } });
    return LABEL_RESYNC_MS;
  }

  private async reconcileBootstrap(): Promise<number | null> {
    if (this.state.isBootstrapped) {
      const resyncMs = await recordBootstrap(this.options, () => this.state);
      this.hasRecorded = true;
      return resyncMs;
    }
    const startedDisabled = this.options.lookup === "recorded" || this.options.lookup === "unknown";
    if (!this.state.isNew || !startedDisabled) return null;
    this.lookup = (await isRecorded(this.options)) ? "recorded" : "absent";
    this.reportDataLoss();
    // The core's configuration is fixed, so only a restart can enable the bootstrap.
    if (this.lookup === "absent" && this.state.isNew && !this.isStopping) await this.options.restart();
    return RECORD_POLL_MS;
  }

  /** Clients should not write to a cluster whose loss would go unnoticed, but the record must not block them. */
  private async recordFirst(): Promise<void> {
    if (!this.hasRecorded) await withTimeout(this.bootstrap.trigger(), this.timeouts.recordMs, () => null);
  }

  private reportDataLoss(): void {
    const { config, node, logger, report } = this.options;
    const { areAllEmpty, isNew } = this.state;
    // With `founded: true` in the file, the commands in the hint would have no effect.
    const isLost = areAllEmpty && !config.founded && (!isNew || this.lookup === "recorded");
    if (isLost === this.isDataLost) return;
    this.isDataLost = isLost;
    const problem = dataLostProblem(this.options);
    if (isLost) logger.error({ mark: "all_volumes_lost" }, withHint(problem.text, problem.next));
    // All data nodes are reachable, so one report is enough for `quorate status`.
    const reporter = config.nodes.find(({ witness }) => !witness);
    report("kubernetes_volumes", isLost && reporter?.id === node.id ? [problem] : []);
  }
}
