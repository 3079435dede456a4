/** The steps of `quorate adopt --from`, `--cutover` and `--cancel`. The sidecars hold all state, so each can be repeated. */

import { type Cluster, stderrLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { NO_RESPONSE, sendJsonRequest } from "../../../admin_client/sidecars/json_request.js";
import { followJob, withInterrupt } from "../../../admin_client/waiting.js";
import type { CliContext } from "../../../cli/context.js";
import { approvePlan } from "../../../cli/operation.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { membersOf } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import { UNLOGGED } from "../../../core/messages/unmanaged.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import { hasCode } from "../../../platform/errors.js";
import { deadlineAfter, poll } from "../../../platform/polling.js";
import {
  type AdoptJson,
  type AdoptSourceJson,
  type CopyJson,
  type FinalCheckpoint,
  SOURCE_RPC,
  type Source,
  type SourceRequest,
} from "../schema.js";
import { describeCopy } from "../text.js";
import { type AdoptionOptions, adopt, EMPTY_OUTCOME } from "./adopt.js";

const POLL_MS = 500;
/** A sidecar reloads itself after its clone. */
const RELOAD_MS = 10_000;
/** How long the command waits for a node that is unreachable or keeps failing. */
const FAILURE_MS = 60_000;
const CAUGHT_UP_BYTES = 16 * 2 ** 20;

export interface SourceOptions extends AdoptionOptions {
  readonly discardLogicalSlots?: boolean;
  readonly assumeStopped?: boolean;
}

/** Witnesses and observers copy the first leader instead. */
const copyingNodes = ({ config }: Cluster) => membersOf(config.nodes).filter(({ witness }) => !witness);

async function send(cluster: Cluster, node: NodeConfig, request: SourceRequest, deadlineMs: number): Promise<CopyJson> {
  const call = () => sendJsonRequest(cluster, node, SOURCE_RPC, request, { expected: "copy", deadlineMs });
  const attempt = () => call().catch((error) => (hasCode(error, NO_RESPONSE) ? undefined : Promise.reject(error)));
  return ((await attempt()) ?? (await poll(deadlineAfter(RELOAD_MS), POLL_MS, attempt)) ?? (await call())).copy;
}

function sendAll(cluster: Cluster, request: SourceRequest, deadlineMs = RELOAD_MS): Promise<CopyJson[]> {
  return Promise.all(copyingNodes(cluster).map((node) => send(cluster, node, request, deadlineMs)));
}

function refusalOf(nodes: readonly CopyJson[]): Refusal | null {
  const blocked = nodes.filter(({ blockers }) => blockers.length > 0);
  const [first] = blocked[0]?.blockers ?? [];
  return first === undefined ? null : { ...first, missing: blocked.map(({ id }) => id) };
}

function resultOf(nodes: CopyJson[], { dryRun = false }: SourceOptions): AdoptSourceJson {
  const refusal = refusalOf(nodes);
  const ok = refusal === null && nodes.every(({ error }) => error === null);
  return { schema: "quorate.adopt_source/1", ok, dry_run: dryRun, nodes, refusal };
}

/** Returns null if interrupted by Ctrl-C. */
export async function followSource(context: CliContext, cluster: Cluster, source: Source, options: SourceOptions) {
  const print = stderrLines(context);
  const accepted = [options.emptyUnlogged && UNLOGGED, options.discardLogicalSlots && "logical_slots_lost"];
  const check = async () => {
    print("checking the source and the nodes");
    const nodes = await Promise.all(
      copyingNodes(cluster).map((node, i) =>
        send(cluster, node, { kind: "check", source, trial: i === 0 }, options.deadlineMs),
      ),
    );
    return resultOf(
      nodes.map((node) => ({ ...node, blockers: node.blockers.filter(({ code }) => !accepted.includes(code)) })),
      options,
    );
  };
  const checked = await check();
  if (checked.refusal !== null || checked.dry_run) return checked;
  const follow = async () => {
    const started = await sendAll(cluster, { kind: "follow", source }, options.deadlineMs);
    for (const node of started) if (node.kept !== null) print(`${node.id}: ${describeCopy(node)}`);
    return refusalOf(started) === null ? waitForNodes(context, cluster, started, isCaughtUp) : started;
  };
  const first = await follow();
  const nodes = first?.some(needsClone) ? await follow() : first;
  if (nodes === null) return null;
  if (!nodes.every(isCaughtUp)) return { ...resultOf(nodes, options), ok: false };
  // The copied configuration files can be checked only now.
  return checked.nodes.every(isCaughtUp) ? resultOf(nodes, options) : check();
}

/** The next request to follow replaces such a copy. */
const needsClone = ({ error }: CopyJson) => error?.code === "wal_removed";

function isCaughtUp({ phase, lag_bytes, error }: CopyJson): boolean {
  return phase === "following" && error === null && lag_bytes !== null && lag_bytes <= CAUGHT_UP_BYTES;
}

function waitForNodes(context: CliContext, cluster: Cluster, first: CopyJson[], isDone: (node: CopyJson) => boolean) {
  let patience = deadlineAfter(FAILURE_MS);
  const progress = (nodes: CopyJson[]) => {
    const pending = nodes.filter((node) => !isDone(node));
    const isWorking = ({ phase, error }: CopyJson) =>
      error === null && ["cloning", "starting", "following"].includes(phase);
    if (pending.every(isWorking)) patience = deadlineAfter(FAILURE_MS);
    if (pending.length === 0 || patience.hasPassed() || pending.some(needsClone)) return null;
    const line = nodes.map((node) => `${node.id}: ${describeCopy(node)}`).join("; ");
    return { line, step: nodes.map(({ phase, error }) => error?.code ?? phase).join() };
  };
  return withInterrupt(context, async (signal) => {
    const nodes = await followJob(context, first, signal, {
      fetch: () => sendAll(cluster, { kind: "status" }),
      progress,
      intervalMs: POLL_MS,
      repeatMs: 5_000,
      silenceMs: FAILURE_MS,
      isTransient: ({ code }) => code === NO_RESPONSE,
    });
    if (signal.aborted)
      stderrLines(context)(
        withHint("interrupted; the sidecars continue", "repeat the command, or run quorate adopt --cancel"),
      );
    return signal.aborted ? null : nodes;
  });
}

const isAdopted = ({ phase }: CopyJson) => phase === "adopted";

/** Not a refusal, whose exit code means that the source may be started again. */
const DECIDED = {
  ...EMPTY_OUTCOME,
  reason: withHint("the cutover has already been decided, so do not start the source", "check quorate status"),
};

export async function cancelSource(context: CliContext, cluster: Cluster, options: SourceOptions) {
  const before = await sendAll(cluster, { kind: "status" });
  if (before.some(isAdopted))
    throw new CommandFailed(EXIT.refused, "cluster_exists", "the adoption can no longer be cancelled", {
      hint: "see docs/installation/converting.md#rollback",
    });
  const plan = "the nodes stop following the source, and move their copies aside";
  if (!(await approvePlan(context, options, plan, { question: "cancel the adoption?" })))
    return resultOf(before, options);
  const cancelled = await sendAll(cluster, { kind: "cancel" }, options.deadlineMs);
  if (refusalOf(cancelled) !== null) return resultOf(cancelled, options);
  const nodes = await waitForNodes(context, cluster, cancelled, ({ phase }) => phase === "empty");
  return (
    nodes &&
    resultOf(
      nodes.map((node, i) => ({ ...node, kept: cancelled[i]?.kept ?? null })),
      options,
    )
  );
}

export async function cutOver(
  context: CliContext,
  cluster: Cluster,
  checkpoint: FinalCheckpoint,
  options: SourceOptions,
): Promise<AdoptJson | null> {
  const { deadlineMs, dryRun = false, assumeStopped = false } = options;
  const evidence = { checkpoint, assumeStopped };
  const unchanged = (nodes: readonly CopyJson[]): AdoptJson => {
    const refusal = refusalOf(nodes);
    return {
      schema: "quorate.adopt/1",
      ...EMPTY_OUTCOME,
      ok: refusal === null,
      refusal,
      dry_run: dryRun,
      took_ms: 0,
      plan: null,
    };
  };
  const verified = await sendAll(cluster, { kind: "verify", ...evidence }, deadlineMs);
  if (verified.some(isAdopted)) return { ...unchanged([]), ...DECIDED };
  if (refusalOf(verified) !== null) return unchanged(verified);
  const plan = `the source is stopped, and every copy ends with its final checkpoint at ${checkpoint.lsn}`;
  const question = "promote a copy? The source must not be started as a primary afterwards";
  if (!(await approvePlan(context, options, plan, { question }))) return unchanged([]);
  const sealed = await sendAll(cluster, { kind: "seal", ...evidence }, deadlineMs);
  if (refusalOf(sealed) !== null) return unchanged(sealed);
  const [leader] = copyingNodes(cluster)
    .filter((_, i) => sealed[i]?.may_lead)
    .sort((a, b) => b.priority - a.priority);
  if (leader === undefined) throw new CommandFailed(EXIT.refused, "not_adoptable", "the policy allows no node to lead");
  const nominated = await send(cluster, leader, { kind: "nominate", ...evidence }, deadlineMs);
  if (nominated.blockers.length > 0) return unchanged([nominated]);
  const result = await adopt(context, cluster, { ...options, waitForClones: true }, leader.id);
  const isDecided = result?.refusal != null && isAdopted(await send(cluster, leader, { kind: "status" }, RELOAD_MS));
  return isDecided ? { ...result, ...DECIDED } : result;
}
