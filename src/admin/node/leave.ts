/** Turns the node of this host into a plain PostgreSQL server, if that is safe for the cluster. */

import type { LeaveJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import type { AdminContext } from "../context.js";
import { type Answerer, writeLines } from "../context.js";
import { CommandFailed, codeOf, EXIT } from "../errors.js";
import { requireMaterial } from "../sidecars/certificates.js";
import { type Answer, ask, best } from "../sidecars/status_query.js";

/** What another sidecar says, as the proof needs it. */
interface Heard {
  readonly id: string;
  readonly member: boolean;
  readonly paused: boolean;
  readonly promise: Term;
  readonly position: Position | null;
}

type As =
  | { readonly kind: "primary"; readonly heard: readonly Heard[] }
  | { readonly kind: "standby"; readonly conninfo: string | null };

interface Refused {
  readonly code: string;
  readonly reason: string;
  readonly missing: readonly string[];
  readonly next_step: string;
}

/** What the command needs of Postgres; main.ts hands it in. */
export type LeaveCluster = (order: {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly as: As;
  readonly dryRun: boolean;
  readonly warn: (text: string) => void;
}) => Promise<
  | {
      readonly left: {
        readonly timeline: bigint;
        readonly kept: readonly string[];
        readonly next: readonly string[];
      };
      readonly refusal: null;
    }
  | { readonly left: null; readonly refusal: Refused }
  /** The answer to a dry run. */
  | { readonly left: null; readonly refusal: null; readonly would: readonly string[] }
>;

export interface LeaveSettings {
  /** True: without a value. */
  readonly standby?: string | true;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

interface LeaveAsked {
  readonly context: AdminContext;
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly options: LeaveSettings;
  readonly leave: LeaveCluster;
}

export async function leaveNode(
  { context, config, node, options, leave }: LeaveAsked,
  answerer: Answerer,
): Promise<LeaveJson> {
  if (node.witness)
    throw new CommandFailed(
      EXIT.refused,
      "node_is_witness",
      `nothing was done: ${node.id} is a witness, and has no data that could become a plain Postgres; next: stop its sidecar once the others have left`,
    );
  const tls = await requireMaterial(context, config, node.id);
  const others = (await ask({ ...config, nodes: config.nodes.filter(({ id }) => id !== node.id) }, tls)).filter(
    ({ status }) => status !== null,
  );
  const startedMs = performance.now();
  const as = asOf(options, others);
  const dryRun = options.dryRun === true;
  const common = { schema: "quorate.leave/1" as const, node: node.id, as: as.kind, dry_run: dryRun, plan: null };
  const refusal = as.kind === "standby" ? stillNeeded(others, node.id) : null;
  if (refusal !== null) return { ...common, ...nothing(refusal), took_ms: 0 };
  if (!dryRun) await mustAgree(options, answerer, node, as.kind);
  const warn = (text: string) => writeLines(context.stderr, text);
  const outcome = await leave({ config, node, as, dryRun, warn }).catch((error: Error) => {
    throw new CommandFailed(
      EXIT.failed,
      codeOf(error, "leave_failed"),
      `${error.message}; mend that, and run the command again`,
    );
  });
  return { ...common, ...toldOf(outcome), took_ms: Math.round(performance.now() - startedMs) };
}

function asOf({ standby }: LeaveSettings, others: readonly Answer[]): As {
  if (standby === undefined) return { kind: "primary", heard: others.flatMap(heardOf) };
  return { kind: "standby", conninfo: standby === true ? null : standby };
}

function heardOf({ id, status }: Answer): Heard[] {
  const own = status?.nodes.find((node) => node.id === id);
  if (status === null || own === undefined) return [];
  const { timeline, flush_lsn: lsn, promise, member } = own;
  const position = timeline === null || lsn === null ? null : { timeline: BigInt(timeline), lsn: parseLsn(lsn) };
  // Without a position or a promise nothing is proven.
  const proves = member !== false && position !== null && promise !== null;
  return [{ id, member: proves, paused: status.paused, promise: BigInt(promise ?? 0), position }];
}

/** A member that leaves takes its copy and its vote with it. */
function stillNeeded(others: readonly Answer[], node: string): Refused | null {
  const status = best(others);
  if (status === null) return null;
  const { leader, established, paused, ruleset } = status;
  const leads = leader !== null && others.some((other) => other.id === leader && other.status?.leader === leader);
  if (leads && established && ruleset?.cohort.includes(node) !== false)
    return {
      code: "member",
      missing: [],
      reason: `${leader} leads, and its commits count on the copy of ${node}`,
      next_step: `to go on without ${node}: quorate remove ${node}. To end the cluster, begin with ${leader}: docs/installation/uninstall.md says how`,
    };
  if (leads || paused) return null;
  return {
    code: "not_paused",
    missing: [],
    reason: `the others elect a leader, and may need ${node} for that`,
    next_step: "quorate pause, then ask again",
  };
}

function toldOf(outcome: Awaited<ReturnType<LeaveCluster>>) {
  if ("would" in outcome) return { ...NOTHING, ok: true, plan: [...outcome.would] };
  if (outcome.left === null) return nothing(outcome.refusal);
  const { timeline, kept, next } = outcome.left;
  return { ok: true, timeline: Number(timeline), refusal: null, kept: [...kept], next_steps: [...next] };
}

const NOTHING = { ok: false, timeline: null, kept: [], next_steps: [], refusal: null };

function nothing(refusal: Refused): Pick<LeaveJson, "ok" | "timeline" | "kept" | "next_steps" | "refusal"> {
  return { ...NOTHING, refusal: { ...refusal, missing: [...refusal.missing] } };
}

async function mustAgree(
  { yes }: LeaveSettings,
  answerer: Answerer,
  { id }: NodeConfig,
  kind: As["kind"],
): Promise<void> {
  if (yes === true) return;
  if (!answerer.isTty)
    throw new CommandFailed(
      EXIT.usage,
      "confirmation_required",
      "nothing was done: without a terminal to ask, add --yes",
    );
  const end = kind === "primary" ? "The cluster ends with that" : "It takes part in no election any more";
  if (await answerer.yes(`make a plain ${kind} of ${id}? ${end}.`)) return;
  throw new CommandFailed(EXIT.refused, "not_confirmed", "nothing was done");
}
