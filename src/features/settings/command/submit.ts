/** Sends a request to the leader, and determines its outcome even if the leader fails. */

import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import type {
  ChangeSettingsRequest,
  ChangeSettingsResult,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import { deadlineAfter } from "../../../platform/polling.js";
import { isSameDocument } from "../decide.js";
import { type Leader, noLeader, pollLeader, type Session, SettingsRefused } from "./session.js";

export type Submitted = Exclude<ChangeSettingsResult, { kind: "unknown" }>;
export type Refused = Extract<ChangeSettingsResult, { kind: "refused" }>;

/** More errors from one leader are not caused by a failover, but for example by missing rights. */
const FAILURES_PER_TERM_MAX = 3;

function outcomeUnknown(detail: string): CommandFailed {
  const reason = `could not determine whether the request took effect: ${detail}`;
  return new CommandFailed(EXIT.failed, "outcome_unknown", reason, {
    hint: "check with quorate config history, or run the command again",
  });
}

/** Repeating a request is safe: the leader stores a change only on top of its base version. */
export async function submit(session: Session, request: ChangeSettingsRequest): Promise<Submitted> {
  const submission = new Submission(session, request);
  const result = await pollLeader(session, deadlineAfter(session.deadlineMs), (leader) => submission.attempt(leader));
  if (result !== undefined) return result;
  const { openTerm, failure, inconclusive } = submission;
  if (openTerm !== null) throw outcomeUnknown(failure ?? "there is no leader");
  if (inconclusive === null) throw noLeader(failure);
  const reasons = inconclusive.validations.flatMap(({ node, refusals }) =>
    refusals.map(({ message }) => `${node}: ${message}`),
  );
  const hint = "check these nodes with quorate status, then try again";
  throw new SettingsRefused("validation_failed", reasons.join("; "), hint, inconclusive.nodes);
}

/** No node has found the settings invalid, but one could not validate them, for example because it has just failed. */
function isInconclusive({ code, validations }: Refused): boolean {
  const refusals = validations.flatMap(({ refusals }) => refusals);
  return code === "settings_invalid" && refusals.length > 0 && refusals.every(({ code }) => code === "not_validated");
}

class Submission {
  /** The term in which the request may have been written, until a later leader proves that it was lost. */
  openTerm: number | null = null;
  failure: string | null = null;
  inconclusive: Refused | null = null;
  private mayBeStored = false;
  private readonly failuresByTerm = new Map<number, number>();

  constructor(
    private readonly session: Session,
    private readonly request: ChangeSettingsRequest,
  ) {}

  /** Returns undefined if another attempt is needed. */
  async attempt(leader: Leader): Promise<Submitted | undefined> {
    const { session, request } = this;
    const { id } = leader.node;
    const earlier = await this.findStored(leader);
    if (earlier !== "absent") return earlier;
    session.signal.throwIfAborted();
    const reply = await session.sidecars.change(leader.node, request);
    session.signal.throwIfAborted();
    if (!reply.ok) {
      this.recordFailure(leader, `${id}: ${reply.reason}`);
      return this.giveUpAfterRepeatedFailures(leader);
    }
    const { result } = reply;
    if (result.kind === "unknown") return this.recordFailure(leader, `${id} lost its quorum or stepped down`);
    if (result.kind !== "refused") return result;
    if (result.code === "not_leader") {
      this.failure ??= `${id}: ${result.reason}`;
      return undefined;
    }
    // The cause of the refusal may be this very request, stored by an earlier attempt.
    const stored = await this.findStored(leader);
    if (stored !== "absent") return stored;
    // A leader judges a request only after it has decided all that its predecessors left.
    if (leader.term > (this.openTerm ?? 0) && result.code !== "settings_not_stored") this.openTerm = null;
    if (this.openTerm !== null) return undefined;
    if (!isInconclusive(result)) return result;
    if (this.inconclusive === null) session.report(`could not validate on ${result.nodes.join(", ")}; trying again`);
    this.inconclusive = result;
    return undefined;
  }

  private recordFailure({ term }: Leader, failure: string): undefined {
    if (failure !== this.failure) this.session.report(`the leader reported no outcome (${failure}); checking again`);
    this.failure = failure;
    if (this.request.kind === "change" && this.request.dryRun) return;
    this.mayBeStored = true;
    this.openTerm = term;
  }

  private async giveUpAfterRepeatedFailures(leader: Leader): Promise<Submitted | undefined> {
    const failures = (this.failuresByTerm.get(leader.term) ?? 0) + 1;
    this.failuresByTerm.set(leader.term, failures);
    if (failures < FAILURES_PER_TERM_MAX) return undefined;
    const stored = await this.findStored(leader);
    if (stored !== "absent") return stored;
    if (this.openTerm !== null) throw outcomeUnknown(this.failure ?? "");
    throw new CommandFailed(EXIT.failed, "request_failed", `the request failed, nothing was changed: ${this.failure}`);
  }

  /** Searches the history for the effect of an earlier attempt. Returns undefined if it cannot be read now. */
  private async findStored({ node }: Leader): Promise<Submitted | "absent" | undefined> {
    if (!this.mayBeStored) return "absent";
    const { request } = this;
    const version = request.kind === "change" ? request.baseVersion + 1 : request.version;
    const reply = await this.session.sidecars.read(node, { limit: 1, upTo: version });
    if (!reply.ok) return undefined;
    const stored = reply.result.versions.find((each) => each.version === version);
    if (stored !== undefined && isEffectOf(request, stored))
      return { kind: "decided", version, validations: [], unreachable: [] };
    if (request.kind === "change" && stored !== undefined) this.openTerm = null;
    return "absent";
  }
}

function isEffectOf(request: ChangeSettingsRequest, stored: SettingsVersion): boolean {
  if (request.kind === "confirm") return stored.confirmBy === null;
  const { author, reason, document } = request;
  return stored.author === author && stored.reason === reason && isSameDocument(stored.document, document);
}
