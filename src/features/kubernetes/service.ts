/** Wires up the Kubernetes adapter, and derives its input from the core's state. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { Failure } from "../../core/failure.js";
import type { ReloadRequest, ReloadResult } from "../../core/messages/admin_requests.js";
import { isProblemCode } from "../../core/messages/status_codes.js";
import type { Durable } from "../../core/state/durable.js";
import type { Duties, Duty } from "../../platform/duties.js";
import { errorMessage } from "../../platform/errors.js";
import type { Log } from "../../platform/telemetry/log.js";
import { readDataMajorVersion } from "../../postgres/binaries/selection.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { ProblemRegistry } from "../../sidecar/event_loop/problem_registry.js";
import type { StatusSource } from "../../sidecar/http/view.js";
import type { NodeEnvironment } from "../../sidecar/node/environment.js";
import { KubernetesApi } from "./api.js";
import { hasRole, nodeStateOf, roleOf } from "./decide/roles.js";
import { KubernetesAdapter } from "./service/adapter.js";
import { lookUpMajor, lookUpRecord, type RecordLookup } from "./service/bootstrap_record.js";
import { ProblemError } from "./service/failures.js";
import type { AdapterContext } from "./service/node_state.js";
import type { Reconciler } from "./service/reconciler.js";
import { preferredSuccessor } from "./service/successor.js";
import { watchClaim } from "./service/volume_claim.js";

/** Steps come in bursts, which share one check of the role. */
const AFTER_STEP_MS = 10;
/** A loop that is stuck runs no steps, and fails the health checks. */
const WITHOUT_STEP_MS = 2_000;
/** How long a sidecar that has reattached to a running server may take to confirm its role. */
const SETTLE_MS = 10_000;

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly log: Log;
  readonly problems: ProblemRegistry;
  readonly duties: Duties;
  readonly reload: (request: ReloadRequest, observed: null) => Promise<ReloadResult>;
  /** The major versions that this node needs, that of its data first. Called only after `start`. */
  readonly postgresMajors: () => readonly number[];
}

/** Returns null unless the configuration has the section `kubernetes`. Sends no request. */
export async function openKubernetes(parts: Parts): Promise<KubernetesNode | null> {
  const { config, node, log } = parts;
  if (config.kubernetes === undefined) return null;
  const api = await KubernetesApi.inPod().catch((error: Failure) => {
    throw new Failure(error.code, `${error.message} Outside Kubernetes, remove the section \`kubernetes\`.`);
  });
  return new KubernetesNode(parts, { api, objects: config.kubernetes, config, node, logger: log.logger });
}

export class KubernetesNode {
  private lookup: RecordLookup | null = null;
  private adapter: KubernetesAdapter | null = null;
  /** Null before the start, and once the published role must no longer change. */
  private watched: { readonly loop: Loop; readonly source: StatusSource } | null = null;
  private claim: Reconciler | null = null;
  private timer: NodeJS.Timeout | undefined;
  private isCheckDue = false;
  private settlesUntilMs = 0;
  private readonly duty: Duty;

  constructor(
    private readonly parts: Parts,
    private readonly context: AdapterContext,
  ) {
    this.duty = parts.duties.add("kubernetes", () => this.watched === null);
  }

  /** Sets `founded` unless the cluster is confirmed to be new. Only a node without data waits for the API server. */
  async withBootstrapRecord(config: ClusterConfig, { hadData, sawCluster }: Durable): Promise<ClusterConfig> {
    if (hadData || sawCluster === true || config.founded) return config;
    this.lookup = await lookUpRecord(this.context);
    return { ...config, founded: this.lookup !== "absent" };
  }

  /**
   * An image for a major upgrade has several versions, and a node without data would use the newest. A clone selects the
   * leader's version by itself, but a restore has no leader.
   */
  async selectRecordedVersion({ programs, dataDir }: Pick<NodeEnvironment, "programs" | "dataDir">): Promise<void> {
    if (programs === null || (await readDataMajorVersion(dataDir)) !== null) return;
    try {
      await programs.select(await lookUpMajor(this.context));
    } catch (error) {
      this.context.logger.warn(`could not select the cluster's version of PostgreSQL: ${errorMessage(error)}`);
    }
  }

  start(loop: Loop, source: StatusSource): void {
    const { context, lookup, parts } = this;
    const restart = () => this.restart();
    this.adapter = new KubernetesAdapter({ ...context, lookup, restart, report: parts.problems.report });
    this.claim = watchClaim(context, (problems) => parts.problems.report("kubernetes_claim", problems));
    this.watched = { loop, source };
    if (hasRole(loop.state)) this.settlesUntilMs = performance.now() + SETTLE_MS;
    this.afterStep();
  }

  afterStep(): void {
    if (this.watched === null || this.isCheckDue) return;
    this.isCheckDue = true;
    this.checkAfter(AFTER_STEP_MS);
  }

  /** Keeps the published role. A leader that prepares for a sidecar restart reports that it is not leading. */
  pause(): void {
    this.watched = null;
    clearTimeout(this.timer);
  }

  async stop(withdraws: boolean): Promise<void> {
    this.pause();
    this.claim?.close();
    await this.adapter?.stop(withdraws);
  }

  preferredSuccessor(loop: Loop): Promise<string | null> {
    return preferredSuccessor(this.context.api, () => loop.state);
  }

  private checkAfter(ms: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.duty.run(() => this.check()), ms).unref();
  }

  private async check(): Promise<void> {
    // The read may run a step, which needs no check of its own.
    this.isCheckDue = true;
    const result = await this.watched?.source.readView().finally(() => {
      this.isCheckDue = false;
    });
    if (result === undefined || this.watched === null) return;
    this.checkAfter(WITHOUT_STEP_MS);
    const { state } = this.watched.loop;
    const role = roleOf(result, state);
    if (role !== "none" || !hasRole(state)) this.settlesUntilMs = 0;
    const isSettling = performance.now() < this.settlesUntilMs;
    const { config, postgresMajors } = this.parts;
    this.adapter?.update({ ...nodeStateOf(state, isSettling ? null : role, config), postgresMajors: postgresMajors() });
    // The adapter reports the updates that fail.
    if (this.adapter?.isStalled) throw new Error("an update of a Kubernetes object has not finished");
  }

  private async restart(): Promise<void> {
    const cause = `ConfigMap ${this.context.objects.bootstrap_config_map} has no bootstrap record`;
    const result = await this.parts.reload({ force: true, cause }, null);
    if (result.kind === "refused") {
      const { code, reason, nextStep } = result.refusal;
      throw new ProblemError(isProblemCode(code) ? code : "reload_refused", reason, nextStep);
    }
    this.parts.log.logger.info({ mark: "bootstrap_permitted" }, `${cause}; restarting the sidecar to bootstrap`);
  }
}
