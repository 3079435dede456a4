import type {
  AdminRefusal,
  AdoptionPlan,
  AdoptResult,
  CancelResult,
  RestartResult,
} from "../../src/core/messages/admin_requests.js";
import type { Event } from "../../src/core/messages/events.js";
import type { Pause } from "../../src/core/messages/nodes.js";
import type { CommitRestoreResult } from "../../src/core/messages/restore.js";
import type { State } from "../../src/core/state/state.js";
import { parsePolicy } from "./craft.js";

/**
 * Parses an administrative request: `CALL [to n2] [deadline MS]`, for a restart `CALL [force] [pending] [deadline MS]`,
 * and for a force-removal `CALL n2 n3 [policy POLICY] [deadline MS]`. The default deadline is ten seconds.
 */
export function parseAdminRequest(verb: string, [call = "", ...words]: readonly string[]): Event {
  if (verb === "pause" || verb === "resume") return { kind: "set_pause", call, paused: verb === "pause" };
  const value = (key: string) => (words.includes(key) ? (words[words.indexOf(key) + 1] ?? null) : null);
  const deadlineMs = Number(value("deadline") ?? 10_000);
  const cause = "the script asks";
  const consent = words.includes("allow-unfit") ? { acceptsUnfit: true } : {};
  if (verb === "restart") {
    const [force, pendingOnly] = [words.includes("force"), words.includes("pending")];
    return { kind: "restart", call, request: { force, pendingOnly, deadlineMs, cause, ...consent } };
  }
  if (verb === "give-up") {
    const ends = words.findIndex((word) => ["policy", "deadline", "stranded", "allow-unfit"].includes(word));
    const policy = words.includes("policy") ? parsePolicy(words.slice(words.indexOf("policy"))) : null;
    const giveUp = { nodes: ends < 0 ? words : words.slice(0, ends), policy, stranded: value("stranded")?.split(",") };
    return { kind: "failover", call, request: { to: null, deadlineMs, cause, giveUp, ...consent } };
  }
  const force = words.includes("force") ? { force: true } : {};
  const request = {
    to: value("to"),
    deadlineMs,
    cause,
    ...force,
    ...consent,
    confirmRegion: value("confirm-region") ?? undefined,
  };
  return { kind: verb === "failover" ? "failover" : "switchover", call, request };
}

/** Parses `CALL [dry] [unlogged] [clones] [deadline MS]`. The default deadline is ten seconds. */
export function parseAdoptRequest([call = "", ...words]: readonly string[]): Event {
  const at = words.indexOf("deadline");
  const deadlineMs = at < 0 ? 10_000 : Number(words[at + 1]);
  const accepted = { emptyUnlogged: words.includes("unlogged"), waitForClones: words.includes("clones") };
  const request = { ...accepted, dryRun: words.includes("dry"), deadlineMs, cause: "the script asks" };
  return { kind: "adopt", call, request };
}

export function handoverText(result: AdoptResult): string {
  switch (result.kind) {
    case "done":
      return `done, ${result.leader} leads term ${result.term}`;
    case "failed":
      return `failed, ${result.leader} leads term ${result.term}`;
    case "planned":
      return planText(result.plan);
    case "unknown":
      return "unknown";
    case "refused":
      return `refused: ${refusalText(result.refusal)}${result.plan === undefined ? "" : `; then ${planText(result.plan)}`}`;
  }
}

function planText({ term, nodes }: AdoptionPlan): string {
  return `planned, term ${term}: ${nodes.map(({ id, does }) => `${id} ${does}`).join(", ")}`;
}

export function refusalText({ code, missing }: AdminRefusal): string {
  return missing.length === 0 ? code : `${code} [${missing.join(" ")}]`;
}

export function restartText(result: RestartResult): string {
  switch (result.kind) {
    case "done":
      return `done, ${result.leader} leads term ${result.term}${result.handedOver ? ", after a switchover" : ""}`;
    case "not_needed":
      return "not needed";
    case "unknown":
      return "unknown";
    case "refused":
      return `refused: ${refusalText(result.refusal)}`;
  }
}

export function restoreText(result: CommitRestoreResult): string {
  if (result.kind === "done") return `done, ${result.leader} leads term ${result.term} after ${result.restoreTerm}`;
  return result.kind === "refused" ? `refused: ${refusalText(result.refusal)}` : result.kind;
}

export function pauseText({ paused, number, by }: Pause): string {
  return `${paused ? "paused" : "not paused"} (${number} by ${by === "" ? "nobody" : by})`;
}

/** The response has no code for a request that can no longer be cancelled, so the trace shows the operation stages. */
export function cancelText({ orders }: CancelResult, state: State | undefined): string {
  const { leading, leaderTransfer, restart } = state?.volatile ?? {};
  const stages = Object.entries({ change: leading?.change, handover: leaderTransfer, restart })
    .flatMap(([name, operation]) => (operation == null ? [] : [`${name}=${operation.stage}`]))
    .join(" ");
  const each = orders.map(({ takenBack }) => (takenBack ? "cancelled" : `continues ${stages}`));
  return each.length === 0 ? "no request is in progress" : each.join("; ");
}
