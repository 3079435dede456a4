/** The JSON of `quorate upgrade`, its RPCs, and the record that each node stores. */
import * as z from "zod";
import type { JsonRpc } from "../../grpc/calls.js";

const count = z.number().int().nonnegative();
const decimal = z.string().regex(/^\d{1,20}$/);
const outcome = z.enum(["commit", "abort"]);
const failure = z.object({ code: z.string(), message: z.string() });
export type UpgradeFailure = z.infer<typeof failure>;

const extension = z.object({ database: z.string(), name: z.string(), version: z.string(), available: z.string() });
export type OutdatedExtension = z.infer<typeof extension>;

const index = z.object({ database: z.string(), schema: z.string(), name: z.string(), reason: z.string() });
export type AffectedIndex = z.infer<typeof index>;

/** Without it, 0.8.0 takes the sender for an older sidecar, and refuses the upgrade. */
const comparesNodes = z.literal(true);

const report = z.object({
  from: count,
  to: count,
  /** The nodes that are upgraded together. */
  nodes: z.array(z.string()),
  /** Observers that keep the old version until they are cloned again. */
  delayed_observers: z.array(z.string()),
  estimated_downtime_ms: count,
  /** Logical slots and subscriptions, which lose their position. */
  lost_slots: z.array(z.string()),
  unlogged_tables: count,
  outdated_extensions: z.array(extension),
  /** Those of pg_upgrade, with their lists, and the faults that all nodes share. */
  warnings: z.array(z.string()).default([]),
  /** The reason is `text_search` or `unicode`. */
  indexes_to_rebuild: z.array(index).default([]),
});
export type RehearsalReport = z.infer<typeof report>;

const plan = report.extend({
  id: z.string(),
  coordinator: z.string(),
  /** The nodes that decide. */
  members: z.array(z.string()),
  /** The last term of the old version. The upgraded data is on the next timeline. */
  term: count,
  cause: z.string(),
});
export type UpgradePlan = z.infer<typeof plan>;

const vote = z.object({
  staged: z.boolean(),
  promised: count,
  accepted: z.object({ ballot: count, outcome }).nullable(),
  outcome: outcome.nullable(),
});

/** The content of upgrade.json. It stays until the next attempt, because a node that was down needs the outcome. */
export const upgradeRecordShape = z.object({
  format: z.literal(1),
  incarnation: z.string(),
  plan,
  vote,
  /** The shutdown checkpoint at which this node has staged. */
  checkpoint: decimal.nullable(),
  failure: failure.nullable(),
  swapped: z.boolean(),
  analyzed: z.boolean(),
});
export type UpgradeRecord = z.infer<typeof upgradeRecordShape>;

const state = z.object({
  kind: z.literal("state"),
  compares_nodes: comparesNodes,
  /** The version of the data. Null on a witness. */
  major: count.nullable(),
  /** The node accepts writes, or streams from the leader. */
  ready: z.boolean(),
  /** Why the node could not take its next step. It retries. */
  problem: z.string().nullable(),
  record: upgradeRecordShape.nullable(),
  /** What this node coordinates at present. */
  running: z.object({ id: z.string(), phase: z.string() }).nullable(),
  /** How the last such work has ended. */
  ended: z.object({ id: z.string(), report: report.nullable(), failure: failure.nullable() }).nullable(),
});
export type UpgradeState = z.infer<typeof state>;

export const UPGRADE_STATE_RPC: JsonRpc<object, UpgradeState> = {
  method: "upgradeState",
  command: "quorate upgrade",
  request: z.object({}),
  response: state,
};

/** The first WAL of the new version, with which a witness starts again. */
const firstWal = z.object({ version: z.string(), from: decimal, history: z.string(), bytes: z.base64() });
export type FirstWal = z.infer<typeof firstWal>;

const id = z.string().max(100);
const request = z.discriminatedUnion("kind", [
  // From the command to the leader.
  z.object({ kind: z.literal("rehearse"), id, to: count, cause: z.string() }),
  z.object({ kind: z.literal("start"), id, rehearsal: id, drop_slots: z.boolean(), cause: z.string() }),
  // From the leader to each node, in this order.
  z.object({ kind: z.literal("check"), to: count, compares_nodes: comparesNodes }),
  z.object({ kind: z.literal("chunk"), offset: count, bytes: z.string() }),
  z.object({ kind: z.literal("try"), to: count }),
  z.object({ kind: z.literal("join"), plan }),
  z.object({ kind: z.literal("replay"), id, beyond: decimal, restartpoint: z.boolean() }),
  z.object({ kind: z.literal("stop"), id }),
  z.object({ kind: z.literal("stage"), id, checkpoint: decimal, wal: firstWal }),
  // From any data member.
  z.object({
    kind: z.literal("vote"),
    id,
    message: z.discriminatedUnion("kind", [
      z.object({ kind: z.literal("prepare"), ballot: count }),
      z.object({ kind: z.literal("accept"), ballot: count, outcome }),
      z.object({ kind: z.literal("decided"), outcome }),
    ]),
  }),
]);
export type UpgradeRequest = z.infer<typeof request>;

const response = z.discriminatedUnion("kind", [
  failure.extend({ kind: z.literal("refused") }),
  z.object({ kind: z.literal("done") }),
  z.object({ kind: z.literal("started"), id }),
  z.object({
    kind: z.literal("checked"),
    role: z.enum(["data", "witness", "delayed"]),
    version: z.string(),
    /** Empty on a witness. */
    format: z.record(z.string(), z.number()),
    lost_slots: z.array(z.string()).optional(),
  }),
  z.object({
    kind: z.literal("tried"),
    stage_ms: z.number(),
    outdated_extensions: z.array(extension),
    warnings: z.array(z.string()).optional(),
  }),
  z.object({ kind: z.literal("voted"), vote }),
]);
export type UpgradeResponse = z.infer<typeof response>;

export const UPGRADE_RPC: JsonRpc<UpgradeRequest, UpgradeResponse> = {
  method: "upgrade",
  command: "quorate upgrade",
  request,
  response,
};

export interface UpgradeJson {
  readonly schema: "quorate.upgrade/1";
  readonly ok: true;
  readonly refusal: null;
  readonly outcome: "rehearsed" | "upgraded" | "not_needed";
  readonly to: number;
  readonly plan: RehearsalReport | null;
  /** The options without which the upgrade would be refused. */
  readonly needs: readonly string[];
  /** The nodes that were down at the end. They complete the upgrade at their next start. */
  readonly pending_nodes: readonly string[];
  /** The label of the first backup of the new version. */
  readonly backup: string | null;
}
