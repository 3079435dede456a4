/** Keeps the primary's hot pages in the kernel's cache of each standby that may lead: design/prewarming.md */
import { lookUp } from "../../core/lookup.js";
import { effectiveRulesetsOf } from "../../core/ruleset/effective_rulesets.js";
import { memberOf } from "../../core/ruleset/ruleset.js";
import type { State } from "../../core/state/state.js";
import type { Instance } from "../../postgres/server/instance.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { callPeer } from "../../sidecar/node/peer_request.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { isBehindOnWal } from "./decide.js";
import { HOT_PAGES_RPC, type HotPagesRequest, type HotPagesResponse, type PageList } from "./schema.js";
import { Publisher } from "./service/publisher.js";
import { fetchList } from "./service/transfer.js";
import { Warmer } from "./service/warmer.js";

const REQUEST_LIMITS = { deadlineMs: 30_000, detectMs: 10_000 };

export class PrewarmService implements Service {
  readonly stopPhase = "first";
  readonly rpcs = [{ ...handleRpc(HOT_PAGES_RPC, (request) => this.respond(request)), scope: "reader" as const }];
  /** The last list that this node received or served. It outlasts a leader change. */
  private list: PageList | null = null;
  private publisher: Publisher | null = null;
  private warmer: Warmer | null = null;
  private isStopped = false;

  constructor(
    private readonly context: NodeContext,
    private readonly local: Pick<LocalNode, "instance">,
  ) {}

  afterStep(state: State): void {
    const { leading, following, postgres } = state.volatile;
    if (leading === null) this.publisher = null;
    const instance = following !== null && postgres.streaming && this.isWanted(state) ? this.local.instance() : null;
    if (instance === (this.warmer?.instance ?? null)) return;
    this.warmer?.stop();
    this.warmer = instance && this.startWarmer(instance);
  }

  stop(): void {
    this.isStopped = true;
    this.warmer?.stop();
  }

  status() {
    const { core, node } = this.context;
    if (!core.read((state) => state.volatile.leading === null && this.isWanted(state))) return {};
    const pending = { node: node.id, state: "pending", hot_bytes: null, cached_bytes: null, reason: null };
    return { standbyCache: this.warmer?.status(node.id) ?? pending };
  }

  readings() {
    const cache = this.status().standbyCache;
    return { hotBytes: cache?.hot_bytes ?? null, cachedHotBytes: cache?.cached_bytes ?? null };
  }

  /** A node in maintenance mode is ineligible only in the ruleset, and should be warm when that ends. */
  private isWanted({ volatile }: State): boolean {
    const { node } = this.context;
    if (this.isStopped || node.postgres.prewarm_rate_kb_per_s === null) return false;
    if (node.lead !== false && !node.observer) return true;
    const ruleset = effectiveRulesetsOf(volatile.postgres.rulesets)?.newest;
    return ruleset !== undefined && memberOf(ruleset, node.id)?.eligible === true;
  }

  private startWarmer(instance: Instance): Warmer {
    const { core, node, log } = this.context;
    const leader = () => core.loop.state.volatile.following?.leader ?? "";
    return new Warmer(instance, {
      bytesPerS: (node.postgres.prewarm_rate_kb_per_s ?? 0) * 1024,
      log: (text) => log.logger.info(text),
      fetchList: async (signal) => {
        const call = (request: HotPagesRequest) =>
          callPeer(this.context, { id: leader(), ...REQUEST_LIMITS }, HOT_PAGES_RPC, request, signal);
        const list = await fetchList(call, this.list);
        if (!("kind" in list)) this.list = list;
        return list;
      },
      isBehindOnWal: () => {
        const { peers, postgres } = core.loop.state.volatile;
        return isBehindOnWal(lookUp(peers, leader())?.status?.flushLsn ?? null, postgres.flushLsn, postgres.replayLsn);
      },
    });
  }

  private async respond(request: HotPagesRequest): Promise<HotPagesResponse> {
    const { core, node } = this.context;
    if (node.postgres.prewarm_rate_kb_per_s === null)
      return { kind: "unavailable", reason: `postgres.prewarm_rate is disabled on leader ${node.id}` };
    const instance = this.local.instance();
    if (instance === null || this.isStopped || !core.read(isServing)) return { kind: "pending" };
    if (this.publisher?.instance !== instance) this.publisher = new Publisher(instance, this.list);
    const response = await this.publisher.respond(request);
    this.list = this.publisher?.list ?? this.list;
    return response;
  }
}

/** Listing writes a little WAL, which the target of a switchover would have to wait for. */
function isServing({ volatile: { leading, leaderTransfer, postgres } }: State): boolean {
  return leading?.stage === "established" && leaderTransfer === null && postgres.clientAccess === "open";
}
