/** Implements `automatic.reload`: polls the file and the core's state, and executes the decisions of decide.ts. */

import { randomUUID } from "node:crypto";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import type { Event } from "../../core/messages/events.js";
import { type Problem, requiresPrimaryFirst } from "../../core/messages/postgres_facts.js";
import { step } from "../../core/step.js";
import { pendingSettingsOf } from "../../core/view/postgres.js";
import { buildSnapshot } from "../../json_output/status_snapshot.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { ShutdownMode } from "../../sidecar/node/local_node.js";
import type { PrivilegedResources } from "../../sidecar/node/privileges/drop_privileges.js";
import { backgroundService, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { snapshotOptions } from "../../sidecar/node/status_source.js";
import { mayLoseUnloggedRows } from "../../sidecar/node/unlogged_rows.js";
import {
  type Action,
  type ClusterView,
  decideReload,
  decideRestart,
  isNextInQueue,
  type PendingRestart,
  unappliedSettings,
  type Wait,
  wait,
} from "./decide.js";
import { postgresRestartReason } from "./dry_run.js";
import { rereadConfiguration } from "./read_configuration.js";
import type { ApplyFile, LoadStatus } from "./reloadable.js";
import { buildClusterView, isBusy, PeerConfigurations, processesKey } from "./service/cluster_view.js";
import { type FileState, FileWatcher } from "./service/file_watcher.js";
import {
  DISABLED,
  ineffectiveRestart,
  pendingReload,
  pendingRestart,
  QUEUED,
  RUNNING,
  UNLISTED,
} from "./service/problems.js";

const POLL_MS = 1000;
/** A node announces its intent in the first of these polls, and acts in the last. A stall does not count as waiting. */
const TURN_POLLS = 3;
const REQUEST_DEADLINE_MS = 60_000;
/** The pause after a restart or switchover request doubles, because each attempt may pause the clients of a pooler. */
const RETRY_MS = { first: 30_000, last: 900_000 };
const SHUTDOWN_WAIT_MS = 30_000;
const SHUTDOWN_POLL_MS = 100;
const CAUSE = "automatic.reload";

export interface AutomaticReloadOptions extends NodeContext {
  readonly loadStatus: LoadStatus;
  readonly apply: ApplyFile;
  readonly privileged: PrivilegedResources | null;
  readonly loop: Loop;
}

/** Returns null unless the running configuration sets `automatic.reload`. */
export function automaticReloadService(options: Omit<AutomaticReloadOptions, "loop">): Service | null {
  if (options.config.automatic?.reload !== true) return null;
  return backgroundService("before_switchover", (loop) => {
    const reload = new AutomaticReload({ ...options, loop });
    return (mode) => reload.close(mode);
  });
}

type ValidFile = Extract<FileState, { kind: "valid" }>;

export class AutomaticReload {
  private readonly file: FileWatcher;
  private readonly configurations: PeerConfigurations;
  private readonly polling: Periodic;
  private lastError = "";
  private closed = false;
  /** Consecutive polls in which this node was ready and next in the queue. */
  private turnPolls = 0;
  /** Whether a restart in this poll must not switch over. */
  private inPlace = false;
  private waitingSinceMs: number | null = null;
  private quiet = { key: "", sinceMs: 0 };
  private request = { call: "", notBeforeMs: 0, pauseMs: RETRY_MS.first };
  private requestedRestart: PendingRestart | null = null;
  /** Kept after this node steps down, so that a restart of the primary that ends in a failover is not repeated. */
  private requestedLowering: PendingRestart | null = null;
  private restartCheck: { readonly key: string; readonly restartsPostgres: boolean } | null = null;

  constructor(private readonly options: AutomaticReloadOptions) {
    const { config, node, loadStatus, privileged, certificates, log } = options;
    const current = { config, node };
    this.configurations = new PeerConfigurations(config.cluster, () => certificates?.current() ?? null);
    this.file = new FileWatcher({
      current,
      loadStatus,
      validate: (text) =>
        rereadConfiguration({
          current,
          privileged,
          observed: null,
          force: false,
          text,
        }),
      onChanged: () => {
        log.logger.info({ mark: "config_changed" }, `configuration file ${config.file} has changed; validating it`);
        this.report([pendingReload(0, null)]);
      },
      onRefused: ({ text, next }) => log.logger.warn({ mark: "reload_refused" }, withHint(text, next)),
      nowMs: () => performance.now(),
    });
    this.polling = new Periodic(() => this.poll(), {
      pauseMs: () => POLL_MS,
      onError: (error) => this.onError(error),
      duty: options.duties.add("configuration_file"),
    });
    void this.polling.start().run();
  }

  /**
   * Ends the polling. A node that is about to stop PostgreSQL first lets another node finish its automatic restart,
   * because commits could block without both.
   */
  async close(mode: ShutdownMode): Promise<void> {
    this.closed = true;
    void this.polling.stop();
    if (mode !== "hand_over") return;
    const { loop, node, problems } = this.options;
    problems.report("automatic_reload", this.isRequestRunning() ? [RUNNING] : []);
    const areOthersIdle = () => !this.snapshot().nodes.some((row) => row.id !== node.id && isBusy(loop.state, row));
    await pollUntil(deadlineAfter(SHUTDOWN_WAIT_MS), SHUTDOWN_POLL_MS, areOthersIdle);
  }

  /** An unhandled rejection would fence PostgreSQL. */
  private onError(err: unknown): void {
    const text = `could not check for configuration changes: ${errorMessage(err)}`;
    if (text !== this.lastError) this.options.log.logger.warn({ err }, text);
    this.lastError = text;
    this.turnPolls = 0;
    this.report([pendingReload(this.file.ageMs, wait("refused", text))]);
  }

  private async poll(): Promise<void> {
    const file = await this.file.poll();
    const restartsPostgres = file.kind === "valid" && (await this.wouldRestartPrimary(file));
    const mayAct = this.turnPolls === TURN_POLLS - 1 && this.options.loop.state.volatile.leading !== null;
    this.inPlace = mayAct && file.kind === "current" && (await mayLoseUnloggedRows(this.options));
    if (this.closed) return;
    const turnPolls = this.turnPolls;
    const problems = this.advance(file, restartsPostgres);
    // The polls must be consecutive.
    if (this.turnPolls === turnPolls) this.turnPolls = 0;
    if (file.kind !== "valid") this.waitingSinceMs = null;
    this.report(this.isRequestRunning() ? [...problems, RUNNING] : problems);
    this.lastError = "";
  }

  private advance(file: FileState, restartsPostgres: boolean): readonly Problem[] {
    switch (file.kind) {
      case "unstable":
        return [];
      case "disabled":
        return [DISABLED];
      case "refused":
        return [file.problem];
      case "unlisted":
        return [UNLISTED];
      case "valid":
        return this.advanceReload(file, restartsPostgres);
      case "current":
        return this.advanceRestart();
    }
  }

  private advanceReload(file: ValidFile, restartsPostgres: boolean): readonly Problem[] {
    const { config, node } = file.next;
    const cluster = this.view(config);
    const detectMs = { file: node.timings.detect_ms, running: this.options.node.timings.detect_ms };
    const changed = { ...this.describe(config), detectMs, restartsPostgres };
    const nowMs = performance.now();
    if (this.waitingSinceMs === null || decideReload(cluster, changed, 0).kind !== "wait") this.waitingSinceMs = nowMs;
    const decision = this.checkRequest(decideReload(cluster, changed, nowMs - this.waitingSinceMs));
    if (decision.kind === "wait") return [pendingReload(changed.ageMs, decision)];
    const act = () => (decision.kind === "reload" ? this.reload(file) : this.send(decision));
    return [pendingReload(changed.ageMs, null), ...this.takeTurn(cluster, act)];
  }

  private advanceRestart(): readonly Problem[] {
    const { config, loop } = this.options;
    const { postgres, leading } = loop.state.volatile;
    const { postmasterPid } = postgres;
    const { pending = [], held = [] } = pendingSettingsOf(postgres) ?? {};
    if (postmasterPid === null || pending.length === 0) {
      const isApplied = postmasterPid !== null && postgres.settings?.postmasterPid === postmasterPid;
      if (isApplied) this.requestedRestart = null;
      if (isApplied && held.length === 0) this.requestedLowering = null;
      this.quiet = { key: "", sinceMs: 0 };
      return [];
    }
    const lowers = leading !== null && pending.some(requiresPrimaryFirst);
    const unapplied = unappliedSettings(lowers ? this.requestedLowering : this.requestedRestart, {
      postmasterPid,
      pending,
    });
    if (unapplied.length > 0) return [ineffectiveRestart(unapplied)];
    const cluster = this.view(config);
    const key = processesKey(loop.state, this.snapshot());
    const nowMs = performance.now();
    if (!cluster.healthy || key !== this.quiet.key) this.quiet = { key, sinceMs: nowMs };
    const decision = this.checkRequest(decideRestart(cluster, this.describe(config), nowMs - this.quiet.sinceMs));
    if (decision.kind === "wait") return [pendingRestart(decision)];
    const act = () => {
      if (lowers) this.requestedLowering = { postmasterPid, pending };
      else this.requestedRestart = { postmasterPid, pending };
      this.send(decision);
    };
    return [pendingRestart(null), ...this.takeTurn(cluster, act)];
  }

  /** Returns the announcement for the other nodes. */
  private takeTurn(cluster: ClusterView, act: () => void): readonly Problem[] {
    this.turnPolls = isNextInQueue(cluster) ? this.turnPolls + 1 : 0;
    if (this.turnPolls === TURN_POLLS) {
      this.turnPolls = 0;
      act();
    }
    return [QUEUED];
  }

  private reload({ next, text }: ValidFile): void {
    if (!this.options.apply(next, text)) return;
    this.options.log.logger.info({ mark: "reload", cause: CAUSE }, "reloading the changed configuration file");
  }

  private send(action: Action): void {
    const { pauseMs } = this.request;
    const call = randomUUID();
    this.request = { call, notBeforeMs: performance.now() + pauseMs, pauseMs: Math.min(2 * pauseMs, RETRY_MS.last) };
    this.options.loop.deliver(requestEvent(action, call, this.inPlace));
  }

  /** Replaces a request that the core would refuse at once with a wait. `step` is pure, so this has no effect. */
  private checkRequest(decision: Action | Wait): Action | Wait {
    if (decision.kind === "wait" || decision.kind === "reload") return decision;
    if (performance.now() < this.request.notBeforeMs)
      return wait("refused", `the last ${decision.kind} did not complete and will be repeated; see the sidecar log`);
    const { state } = this.options.loop;
    const { output } = step(state, requestEvent(decision, "check", this.inPlace), {
      nowMs: state.volatile.nowMs,
      jitter: 0,
    });
    for (const effect of output.after)
      if ((effect.kind === "answer_restart" || effect.kind === "answer_handover") && effect.result.kind === "refused")
        return wait("refused", effect.result.refusal.reason);
    return decision;
  }

  private isRequestRunning(): boolean {
    const { restart, leaderTransfer } = this.options.loop.state.volatile;
    return [restart?.call, leaderTransfer?.call].includes(this.request.call);
  }

  /** The check starts a process, so it runs once per content and postmaster. */
  private async wouldRestartPrimary({ next, text }: ValidFile): Promise<boolean> {
    const { leading, postgres } = this.options.loop.state.volatile;
    if (leading?.stage !== "established") return false;
    const key = `${postgres.postmasterPid} ${text}`;
    if (this.restartCheck?.key !== key)
      this.restartCheck = { key, restartsPostgres: (await postgresRestartReason(next.node)) !== null };
    return this.restartCheck.restartsPostgres;
  }

  private describe({ nodes }: ClusterConfig) {
    return { listed: nodes.map(({ id }) => id), ageMs: this.file.ageMs };
  }

  private view(file: ClusterConfig): ClusterView {
    return buildClusterView(this.options.loop.state, this.snapshot(), file, this.configurations);
  }

  private snapshot() {
    const { loop, config } = this.options;
    return buildSnapshot(loop.state, snapshotOptions(config), loop.replay);
  }

  private report(problems: readonly Problem[]): void {
    if (!this.closed) this.options.problems.report("automatic_reload", problems);
  }
}

function requestEvent(action: Action, call: string, inPlace: boolean): Event {
  const request = { deadlineMs: REQUEST_DEADLINE_MS, cause: CAUSE };
  return action.kind === "switchover"
    ? { kind: "switchover", call, request: { ...request, to: action.to } }
    : { kind: "restart", call, request: { ...request, force: false, pendingOnly: true, ...(inPlace && { inPlace }) } };
}
