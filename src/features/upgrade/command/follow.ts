/** Follows an upgrade, which the sidecars perform whether or not this command keeps running. */
import { type AdminContext, type Cluster, stderrLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { callJsonRpc } from "../../../admin_client/sidecars/json_request.js";
import { abortableSleep, progressPrinter } from "../../../admin_client/waiting.js";
import { deadlineAfter } from "../../../platform/polling.js";
import {
  type RehearsalReport,
  UPGRADE_STATE_RPC,
  type UpgradeFailure,
  type UpgradePlan,
  type UpgradeState,
} from "../schema.js";

export type NodeState = UpgradeState & { readonly node: string };

export type Followed =
  | { readonly kind: "rehearsed"; readonly report: RehearsalReport }
  | { readonly kind: "upgraded"; readonly report: UpgradePlan; readonly pending: readonly string[] };

const POLL_MS = 500;
const REQUEST_MS = 10_000;
const REPEAT_MS = 30_000;
/** How long the command waits while no sidecar reports any work. */
const IDLE_MS = 120_000;
/** How long it waits for a node that is down, once the others have finished. */
const LATE_NODE_MS = 15_000;

const INTERRUPTED: UpgradeFailure = {
  code: "upgrade_interrupted",
  message: "a sidecar has restarted or is unreachable",
};

/** Omits the nodes that do not respond. */
export async function fetchUpgradeStates(cluster: Cluster): Promise<readonly NodeState[]> {
  const replies = await Promise.all(
    cluster.config.nodes.map(async (node) => ({
      node: node.id,
      reply: await callJsonRpc(cluster, node, UPGRADE_STATE_RPC, {}, REQUEST_MS),
    })),
  );
  return replies.flatMap(({ node, reply }) => (reply.ok && reply.result ? [{ ...reply.result, node }] : []));
}

/** @throws CommandFailed if the rehearsal or upgrade with this id fails, or the signal aborts. */
export async function followUpgrade(context: AdminContext, cluster: Cluster, id: string, signal: AbortSignal) {
  const print = progressPrinter(stderrLines(context), REPEAT_MS);
  const configured = cluster.config.nodes.map((node) => node.id);
  let idle = deadlineAfter(IDLE_MS);
  while (!signal.aborted) {
    const states = await fetchUpgradeStates(cluster);
    const progress = progressOf(states, id, configured, idle.elapsedMs() > LATE_NODE_MS);
    if (progress.kind !== "running") return progress;
    print(progress.line);
    if (progress.isWorking) idle = deadlineAfter(IDLE_MS);
    if (idle.hasPassed())
      throw new CommandFailed(EXIT.failed, "outcome_unknown", `still ${progress.line}. The sidecars continue`, {
        hint: "check quorate status, then repeat the command",
      });
    await abortableSleep(POLL_MS, signal);
  }
  throw new CommandFailed(EXIT.interrupted, "interrupted", "interrupted: the sidecars continue", {
    hint: `repeat the command to follow them, or run quorate cancel --job ${id}`,
  });
}

function progressOf(states: readonly NodeState[], id: string, configured: readonly string[], isLate: boolean) {
  const running = (line: string, isWorking = false) => ({ kind: "running", line, isWorking }) as const;
  const phase = states.find((state) => state.running?.id === id)?.running?.phase;
  if (phase !== undefined) return running(phase, true);
  const ended = states.find((state) => state.ended?.id === id)?.ended;
  if (ended?.report != null) return { kind: "rehearsed", report: ended.report } satisfies Followed;
  const records = states.flatMap(({ record }) => (record?.plan.id === id ? [record] : []));
  const { code, message } = ended?.failure ?? records.find(({ failure }) => failure)?.failure ?? INTERRUPTED;
  if (records.length === 0 && (ended != null || states.length === configured.length))
    throw new CommandFailed(EXIT.refused, code, `${message}\nNothing was changed.`);
  const decided = records.find(({ vote }) => vote.outcome !== null);
  if (decided === undefined) return running("waiting for the sidecars to agree on the outcome");
  const { plan, vote } = decided;
  const isCommit = vote.outcome === "commit";
  const hasVersion = ({ major }: NodeState) => major === null || major === (isCommit ? plan.to : plan.from);
  const ready = states.filter((state) => state.ready && hasVersion(state)).map(({ node }) => node);
  if (ready.length === 0) return running(`starting PostgreSQL ${isCommit ? plan.to : `${plan.from} again`}`);
  if (!isCommit)
    throw new CommandFailed(
      EXIT.failed,
      code,
      `${message}\nThe cluster runs PostgreSQL ${plan.from}, with unchanged data.`,
    );
  const [problem] = states.flatMap((state) => state.problem ?? []);
  if (!records.some(({ analyzed }) => analyzed))
    return running(`PostgreSQL ${plan.to} is running; ${problem ?? "analyzing"}`, problem === undefined);
  const pending = plan.nodes.filter((node) => configured.includes(node) && !ready.includes(node));
  if (pending.length > 0 && !isLate) return running(`waiting for ${pending.join(", ")}`);
  return { kind: "upgraded", report: plan, pending } satisfies Followed;
}
