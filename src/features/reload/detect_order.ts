/** Makes `quorate reload --all` change `timings.detect` in the order of `checkDetectOrder`. */
import * as z from "zod";
import { unavailableMembers } from "../../admin_client/analysis/pending_settings.js";
import { fetchRunningConfig } from "../../admin_client/configuration/running_config.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { Refusal } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { type ChangedFile, checkDetectOrder } from "./decide.js";

const runningNodes = z.object({
  nodes: z.array(z.object({ id: z.string(), timings: z.object({ detect_ms: z.number() }) })),
});

type Detect = ChangedFile["detectMs"];

export const DETECT_CONFLICT_HINT =
  "timings.detect cannot be lowered together with a change that restarts PostgreSQL; apply the two one after the other";

export class DetectOrder {
  /** @param byNode omits the nodes that did not report their configuration. */
  private constructor(
    private readonly status: StatusJson,
    private readonly byNode: Map<string, Detect>,
  ) {}

  static async read(config: ClusterConfig, tls: TlsMaterial | null, status: StatusJson): Promise<DetectOrder> {
    const reachable = config.nodes.filter(({ id }) => status.nodes.some((row) => row.id === id && row.reachable));
    const entries = await Promise.all(
      reachable.map(async (node) => {
        const detect = await readDetect(config, node, tls);
        return detect === null ? [] : [[node.id, detect] as const];
      }),
    );
    return new DetectOrder(status, new Map(entries.flat()));
  }

  get isLeaderFirst(): boolean {
    const leader = this.byNode.get(this.status.leader ?? "");
    return leader !== undefined && leader.file < leader.running;
  }

  onReloaded(id: string): void {
    const detect = this.byNode.get(id);
    if (detect !== undefined) this.byNode.set(id, { ...detect, running: detect.file });
  }

  /** Refuses a reload whose predecessor in the order has failed, or has another value in its file. */
  refusalFor(id: string): Refusal | null {
    const { status, byNode } = this;
    const detectMs = byNode.get(id);
    if (detectMs === undefined) return null;
    const unavailable = unavailableMembers(status);
    const members = status.ruleset?.cohort ?? [];
    const peers = members
      .filter((member) => member !== id)
      .map((member) => ({
        id: member,
        member: true,
        available: !unavailable.includes(member),
        detectMs: byNode.get(member)?.running ?? null,
      }));
    const wait = checkDetectOrder({ self: { id }, peers, leader: status.leader }, { detectMs, listed: members });
    if (wait === null) return null;
    return {
      code: wait.code,
      missing: [],
      reason: `${wait.reason}, or the leader could be fenced`,
      next_step: "set the same timings.detect for all nodes, fix any other refusal, and repeat the command",
    };
  }
}

/** Each node reloads its own file. The local one stands in for it if the sidecar reports no value. */
async function readDetect(config: ClusterConfig, node: NodeConfig, tls: TlsMaterial | null): Promise<Detect | null> {
  const reply = await fetchRunningConfig(config, node, tls);
  if (!reply.ok) return null;
  const { values, changed_since, file_detect_ms } = reply.running;
  const running = runningNodes.safeParse(values).data?.nodes.find(({ id }) => id === node.id)?.timings.detect_ms;
  if (running === undefined) return null;
  return { running, file: file_detect_ms ?? (changed_since === false ? running : node.timings.detect_ms) };
}
