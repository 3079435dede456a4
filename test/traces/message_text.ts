import type {
  CatchUpRequest,
  CatchUpResult,
  FollowRequest,
  FollowResult,
  PromoteRequest,
  PromoteResult,
  RecruitRequest,
  RecruitResult,
} from "../../src/core/messages/nodes.js";
import type { PostgresAction } from "../../src/core/messages/postgres.js";
import { formatPosition } from "../../src/core/wal/position.js";

export type Request = RecruitRequest | PromoteRequest | CatchUpRequest | FollowRequest;

export function requestText(kind: string, request: Request): string {
  const what = `${kind} ${request.term} by ${request.attempt.nonce}`;
  if ("source" in request) return `${what} from ${request.source} to ${formatPosition(request.position)}`;
  if ("position" in request) {
    const policies = request.rulesInForce.map((r) => r.members.map((m) => m.id).join(" ")).join(" | ");
    return `${what} at ${formatPosition(request.position)}${request.bootstrapping ? ", bootstrap" : ""}, for {${policies}}`;
  }
  if ("leader" in request) return `${what}: ${request.leader}${request.ready === null ? "" : " is ready"}`;
  return what;
}

export function answerText(result: RecruitResult | PromoteResult | CatchUpResult | FollowResult): string {
  if (!result.ok) return `${result.refusal.code} promise=${result.refusal.promise}`;
  if ("answer" in result && result.answer.rewindsFrom !== undefined)
    return `${formatPosition(result.answer.rewindsFrom)}, position only`;
  if ("answer" in result)
    return `${formatPosition(result.answer.position)}${result.answer.voter ? "" : result.answer.conditionalVote ? ", conditional vote" : ", non-voter"}${result.answer.replayLsn === undefined ? "" : ", unreplayed"}`;
  return "yes";
}

export function actionText(action: PostgresAction): string {
  if (action.kind === "swap" && action.keepStale === true) return "swap, keeping the stale data";
  if (action.kind === "clone" && action.fromWitness === true) return `restore a backup up to ${action.leader}`;
  if (action.kind === "swap" && action.keepWal === true) return "swap, keeping the old WAL";
  switch (action.kind) {
    case "promote":
      return `promote ${action.term}${action.bootstrapping ? " bootstrap" : ""} with ${action.syncStandbyNames}`;
    case "write_record":
      return `write ${action.record.state} (${action.record.number.term}, ${action.record.number.subterm})`;
    case "clone":
      return `clone ${action.source ?? action.leader} under ${action.term}${action.triesBackup ? ", or a backup" : ""}`;
    case "follow":
      if (action.relay !== undefined) return `follow ${action.leader} under ${action.term}, through ${action.relay}`;
      return `follow ${action.leader} under ${action.term}${action.interimFrom ? ", by the interim receiver" : ""}`;
    case "set_relayed":
      return `relay term ${action.term} to ${action.nodes.join(" ") || "no node"}`;
    case "rewind":
      return `rewind ${action.leader} under ${action.term}`;
    case "catch_up":
      return `catch up from ${action.source} to ${formatPosition(action.position)}`;
    case "promote_copy": {
      const { term, replaced } = action;
      if (replaced === null) return `promote copy to ${term}, bootstrap`;
      return `promote copy to ${term}, replacing ${formatPosition(replaced.position)} on ${replaced.holders.join(" ")}`;
    }
    case "swap":
    case "swap_copy":
      return `${action.kind.replace("_", " ")}${action.keepPrevious ? `, keeping previous.${action.keepPrevious.term}` : ""}`;
    case "revoke":
      if (action.discardOutside !== undefined) return "discard diverged WAL";
      if (action.defersRecovery) return `revoke, deferring recovery${action.servesWal ? " and serving WAL" : ""}`;
      if (action.withoutListener) return "revoke without a TCP listener";
      return action.restartFirst ? "revoke with restart" : "revoke";
    case "check_tail":
    case "truncate_tail":
      return `${action.kind.replace("_", " ")} after ${formatPosition(action.branch)}`;
    case "set_client_access":
      return action.open ? "open client access" : "close client access";
    case "set_names":
      return `names ${action.syncStandbyNames}`;
    case "set_followers":
      return `serve ${action.followers.map((f) => `${f.id} (${f.incarnation})`).join(", ")}`;
    case "reattach":
      return "adopt";
    default:
      return action.kind.replace("_", " ");
  }
}
