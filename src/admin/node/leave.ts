/** Converts the local node into a standalone PostgreSQL server, if that is safe for the cluster. */

import type { LeaveJson } from "../../api/operation_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import type { AdminContext } from "../context.js";
import { type Answerer, writeLines } from "../context.js";
import { CommandFailed, codeOf, EXIT } from "../errors.js";
import { requireMaterial } from "../sidecars/certificates.js";
import { type Answer, ask, best } from "../sidecars/status_query.js";

/** The part of another sidecar's status that the safety check needs. */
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

/** The PostgreSQL operation behind the command. Injected by main.ts. */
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
  /** The result of a dry run. */
  | { readonly left: null; readonly refusal: null; readonly would: readonly string[] }
>;

export interface LeaveSettings {
  /** A connection string, or true if the option was given without a value. */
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
      `cannot convert ${node.id} to a standalone server: a witness has no data; nothing was changed. Hint: stop ` +
        "its sidecar after the other nodes have left.",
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
      `${error.message}. Hint: fix the error and run the command again.`,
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
  // A node without a position or a promise cannot contribute to the safety check.
  const proves = member !== false && position !== null && promise !== null;
  return [{ id, member: proves, paused: status.paused, promise: BigInt(promise ?? 0), position }];
}

/** Refuses if the cluster still needs the node for its commit quorum or for an election. */
function stillNeeded(others: readonly Answer[], node: string): Refused | null {
  const status = best(others);
  if (status === null) return null;
  const { leader, established, paused, ruleset } = status;
  const leads = leader !== null && others.some((other) => other.id === leader && other.status?.leader === leader);
  if (leads && established && ruleset?.cohort.includes(node) !== false)
    return {
      code: "member",
      missing: [],
      reason: `${node} still counts toward the commit quorum of leader ${leader}`,
      next_step:
        `to keep the cluster running without ${node}, run quorate remove ${node}. To dissolve the cluster, start ` +
        `with ${leader}; see docs/installation/uninstall.md`,
    };
  if (leads || paused) return null;
  return {
    code: "not_paused",
    missing: [],
    reason: `the other nodes are electing a leader and may need the vote of ${node}`,
    next_step: "run quorate pause, then try again",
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
      "confirmation required, but there is no terminal; nothing was changed. Hint: add --yes.",
    );
  const end = kind === "primary" ? "This dissolves the cluster" : "The node will no longer take part in elections";
  if (await answerer.yes(`convert ${id} to a standalone ${kind}? ${end}.`)) return;
  throw new CommandFailed(EXIT.refused, "not_confirmed", "not confirmed; nothing was changed");
}
