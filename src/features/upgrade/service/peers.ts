/** Sends the requests of an upgrade to the sidecars, including this one. */
import { Failure } from "../../../core/failure.js";
import { NO_UPGRADE_VOTE } from "../../../core/operations/upgrade_decision.js";
import type { JsonRpc } from "../../../grpc/admin_request_client.js";
import { abortAfter } from "../../../platform/polling.js";
import type { AgreementPorts } from "../../../sidecar/event_loop/upgrade_agreement.js";
import { callPeer } from "../../../sidecar/node/peer_request.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import {
  UPGRADE_RPC,
  UPGRADE_STATE_RPC,
  type UpgradePlan,
  type UpgradeRequest,
  type UpgradeResponse,
  type UpgradeState,
} from "../schema.js";
import type { UpgradeRecordFile } from "./record_file.js";

/** A node ends a step that stops advancing, and the call ends when its sidecar is unresponsive. */
const STEP_DEADLINE_MS = 24 * 3_600_000;
const ROUND_TRIP_MS = 10_000;

export class UpgradePeers {
  constructor(
    private readonly context: NodeContext,
    private readonly handleLocally: (request: UpgradeRequest) => Promise<UpgradeResponse>,
  ) {}

  /** How long a node may be unresponsive. pg_upgrade can keep a small host very busy. */
  get patienceMs(): number {
    return 4 * Math.max(this.context.config.timings.detect_ms, 1_500);
  }

  /** @throws the node's refusal, with its name. */
  async send<Kind extends UpgradeResponse["kind"]>(
    node: string,
    request: UpgradeRequest,
    expected: Kind,
    signal: AbortSignal,
  ): Promise<Extract<UpgradeResponse, { kind: Kind }>> {
    signal.throwIfAborted();
    const isSelf = node === this.context.node.id;
    const response = await (isSelf ? this.handleLocally(request) : this.call(node, UPGRADE_RPC, request, signal));
    if (response.kind === "refused") throw new Failure(response.code, `${node}: ${response.message}`);
    if (response.kind !== expected) throw new Error(`unexpected response from ${node}`);
    return response as Extract<UpgradeResponse, { kind: Kind }>;
  }

  /** Null if the node does not respond. */
  stateOf(node: string): Promise<UpgradeState | null> {
    return this.call(node, UPGRADE_STATE_RPC, {}, abortAfter(ROUND_TRIP_MS)).catch(this.noResponse);
  }

  agreementOn({ id, members, nodes, term }: UpgradePlan, file: UpgradeRecordFile): AgreementPorts {
    return {
      self: this.context.node.id,
      members,
      nodes,
      apply: (event) => file.apply(id, event),
      send: (node, message) =>
        this.send(node, { kind: "vote", id, message }, "voted", abortAfter(ROUND_TRIP_MS)).then(
          ({ vote }) => vote,
          this.noResponse,
        ),
      read: async (node) => {
        const record = (await this.stateOf(node))?.record;
        // Only an observer can miss a whole later attempt. It returns to its old data, and is cloned if necessary.
        const isSuperseded = (record?.plan.term ?? 0) > term && !record?.plan.nodes.includes(this.context.node.id);
        if (isSuperseded) return { ...NO_UPGRADE_VOTE, outcome: "abort" };
        return record?.plan.id === id ? record.vote : null;
      },
    };
  }

  private readonly noResponse = (err: unknown): null => {
    this.context.log.logger.debug({ err }, "a node did not respond to a request about the upgrade");
    return null;
  };

  private call<Q, A>(id: string, rpc: JsonRpc<Q, A>, request: Q, signal: AbortSignal): Promise<A> {
    return callPeer(
      this.context,
      { id, deadlineMs: STEP_DEADLINE_MS, detectMs: this.patienceMs },
      rpc,
      request,
      signal,
    );
  }
}
