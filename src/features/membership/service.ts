/** Wires up `automatic.membership` and `automatic.zone`. */

import { ZONE_LABEL } from "../../config/automatic_zone.js";
import { type DesiredRuleset, desiredRuleset, desiredRulesetText } from "../../config/desired_ruleset.js";
import type { NodeStatus } from "../../core/messages/nodes.js";
import { fetchConfiguration } from "../../grpc/admin_client.js";
import { errorMessage } from "../../platform/errors.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { ShutdownMode } from "../../sidecar/node/local_node.js";
import { LocalRequests } from "../../sidecar/node/local_requests.js";
import type { NodeContext, Service } from "../../sidecar/node/service.js";
import { KubernetesApi } from "../kubernetes/api.js";
import { readZone } from "../kubernetes/zone.js";
import { type MembershipReport, parseReport } from "./service/observation.js";
import { OwnZone } from "./service/own_zone.js";
import { PublishedConfig } from "./service/published_config.js";
import { Reconciler } from "./service/reconciler.js";
import { isRemoved, leaveIfUnlisted } from "./service/scale_down.js";

const REPORT_DEADLINE_MS = 2_000;

/** Does nothing without `automatic.membership`. */
export class AutomaticMembership implements Service {
  readonly requests = new LocalRequests();
  private readonly desired: DesiredRuleset | null;
  private readonly published: PublishedConfig | null;
  private readonly zone: OwnZone;
  private readonly ended = new AbortController();
  private api: KubernetesApi | null = null;
  private running: { readonly loop: Loop; readonly reconciler: Reconciler } | null = null;
  private stopping = false;
  private lastReadError = "";

  /** @param failed resolves if the sidecar fails. */
  constructor(
    private readonly context: NodeContext,
    failed: Promise<unknown>,
  ) {
    const { config, log } = context;
    const name = config.kubernetes?.config_map;
    this.desired = desiredRuleset(config);
    this.published = name === undefined ? null : new PublishedConfig(() => this.openApi(), name, config);
    this.zone = new OwnZone(log.logger);
    void failed.then(() => this.ended.abort());
  }

  /** What this sidecar reports to the leader. */
  report(): MembershipReport | undefined {
    return this.desired === null ? undefined : this.reportOf(this.desired);
  }

  start(loop: Loop): void {
    const { desired, context } = this;
    if (desired === null) return;
    const { node, log } = context;
    const { signal } = this.ended;
    const read = this.published === null ? null : async () => readZone(await this.openApi(), node.id, { signal });
    if (desired.automaticZone && !Object.hasOwn(node.labels, ZONE_LABEL))
      void this.zone.find(process.env.QUORATE_ZONE, read, signal);
    const reconciler = new Reconciler({
      loop,
      requests: this.requests,
      desired,
      ownReport: () => this.reportOf(desired),
      fetchReport: (peer) => this.fetchReport(peer),
      readPublished: () => this.readPublished(),
      duty: context.duties.add("membership"),
      reportProblems: (problems) => context.problems.report("membership", problems),
      logger: log.logger,
    });
    this.running = { loop, reconciler };
    reconciler.start();
  }

  /** The first step of a shutdown. A pod that the ConfigMap no longer lists leaves the cluster here. */
  async stop(mode: ShutdownMode): Promise<void> {
    const { running, published } = this;
    if (running === null) return;
    const { node, log, problems } = this.context;
    this.stopping = mode !== "reload";
    if (mode === "hand_over" && published !== null)
      await leaveIfUnlisted({
        self: node.id,
        readPublished: () => published.read(),
        isRemoved: () => isRemoved(running.loop.state),
        signal: this.ended.signal,
        reportProblems: problems.report,
        logger: log.logger,
      });
    const stopped = running.reconciler.stop();
    // Fencing must not wait.
    if (mode !== "fence" && !this.ended.signal.aborted) await stopped;
    this.ended.abort();
    this.api?.close();
  }

  private reportOf(desired: DesiredRuleset): MembershipReport {
    const members = desired.members.map(({ id }) => id);
    return { desired: desiredRulesetText(desired), members, zone: this.zone.value, stopping: this.stopping };
  }

  private async fetchReport({ node, facts }: NodeStatus): Promise<MembershipReport | null> {
    // The node may be missing from this sidecar's file.
    const address = this.context.core.transport.reachedAt(node);
    if (address === null) return null;
    const reply = await fetchConfiguration({
      ...address,
      node,
      dataDir: facts.dataDir,
      cluster: this.context.config.cluster,
      deadlineMs: REPORT_DEADLINE_MS,
      tls: this.context.certificates?.current() ?? null,
      signal: this.ended.signal,
    });
    return reply.ok ? parseReport(reply.json) : null;
  }

  private async readPublished(): Promise<DesiredRuleset | null> {
    if (this.published === null) return null;
    try {
      const config = await this.published.read();
      this.lastReadError = "";
      return desiredRuleset(config);
    } catch (error) {
      const text = `automatic membership relies on the mounted files alone: ${errorMessage(error)}`;
      if (text !== this.lastReadError && !this.ended.signal.aborted) this.context.log.logger.warn(text);
      this.lastReadError = text;
      return null;
    }
  }

  private async openApi(): Promise<KubernetesApi> {
    const api = this.api ?? (await KubernetesApi.inPod());
    this.api ??= api;
    return this.api;
  }
}
