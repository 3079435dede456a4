/**
 * A starting sidecar reattaches to a running PostgreSQL if it can prove that nothing has changed. A sidecar upgrade
 * thus needs no new term and interrupts no write.
 *
 * With the same promise, process and settings, this is as safe as a sidecar that was suspended for the same time.
 * `synchronous_standby_names` releases no commit without followers of the same term, and a higher promise ends the term
 * as soon as this node learns of it. In case of doubt, the sidecar fences the running server and starts it safely.
 */

import { onObserved } from "../leader/leader.js";
import { switchPoint } from "../log/history.js";
import type { Lsn } from "../log/lsn.js";
import type { Term } from "../log/position.js";
import { TERM_NONE } from "../log/position.js";
import type { FoundPostgres, FoundPrimary, FoundStandby } from "../messages/postgres.js";
import { enforcementFor, implies } from "../quorum/enforcement.js";
import { followerOf, formatNames, parseNames } from "../quorum/sync_standby_names.js";
import type { InForce } from "../ruleset/in_force.js";
import { compact, inForce } from "../ruleset/in_force.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { compareNumbers, memberOf } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { openTerm } from "../term/office.js";
import { isCopied } from "../view/copied.js";
import { type Objection, objection } from "./leave.js";

/**
 * Handles the first event after a start that found PostgreSQL running. The node publishes no status before this check.
 */
export function onFound(ctx: StepContext, found: FoundPostgres): void {
  const { as, postmasterPid } = found;
  const doubt = doubtsOf(ctx, found) ?? (as.kind === "primary" ? lead(ctx, found, as) : follow(ctx, found, as));
  const data = { term: Number(found.history.timeline), postmaster: postmasterPid, as: as.kind };
  if (doubt !== null) {
    const text = `could not reattach to the running PostgreSQL server, so it is fenced and restarted: ${doubt.reason}`;
    return ctx.note("warn", "not_adopted", text, { ...data, ...doubt });
  }
  const role = as.kind === "primary" ? "the leader of" : "a follower in";
  ctx.note(
    "info",
    "adopted",
    `reattached to the running PostgreSQL server as ${role} term ${found.history.timeline}`,
    data,
  );
  ctx.background({ kind: "adopt", followers: ctx.volatile.leading?.serving ?? [] });
  if (as.kind !== "primary") return;
  const { flushLsn } = found;
  const { syncStandbyNames, senders } = as;
  onObserved(ctx, {
    flushLsn,
    replayLsn: null,
    postmasterPid,
    streaming: false,
    receiverBusy: false,
    syncStandbyNames,
    senders,
    rulesets: null,
  });
}

/** The checks that apply to both leaders and followers. Returns the reason not to reattach, or null. */
function doubtsOf(ctx: StepContext, found: FoundPostgres): Objection | null {
  const { durable, config } = ctx;
  const { promise, hadData, founding, joining, nonVoter, systemIdentifier } = durable;
  if (config.witness === true) return objection("witness", "a witness does not run PostgreSQL");
  if (!hadData || founding !== TERM_NONE || joining !== TERM_NONE)
    return objection("data_incomplete", "initdb or the first clone did not finish");
  if (nonVoter) return objection("non_voter", "this node cannot vote until it has caught up");
  if (isCopied(ctx)) return objection("copied", "data_dir was copied from another location");
  if (systemIdentifier !== found.systemIdentifier)
    return objection(
      "foreign_system",
      `the system identifier is ${found.systemIdentifier}, expected ${systemIdentifier}`,
    );
  const under = found.as.kind === "standby" ? found.as.term : found.history.timeline;
  if (under !== promise.term || found.history.timeline !== under)
    return objection(
      "other_term",
      `the server runs in term ${under} on timeline ${found.history.timeline}, but this node has promised term ` +
        `${promise.term}`,
    );
  // A node can follow or lead on a timeline of which it has no record yet. Its position is then still on the older
  // timeline.
  if (found.flushLsn <= (switchPoint(found.history) ?? found.flushLsn))
    return objection("empty_timeline", "the server has no WAL record on its current timeline");
  if (promise.attempt === null)
    return objection(
      "attempt_unknown",
      `the state file does not record to which election attempt term ${promise.term} was promised`,
    );
  return null;
}

/** Resumes the term that this node led. Returns null, or the reason why it cannot. */
function lead(ctx: StepContext, found: FoundPostgres, primary: FoundPrimary): Objection | null {
  const { promise } = ctx.durable;
  const { leaseMs } = ctx.config.timings;
  const rules = inForce(found.rulesets);
  if (rules === undefined) return objection("no_rulesets", "the ruleset table is empty");
  const begun = switchPoint(found.history);
  if (primary.left === null) return objection("no_restart_record", "the previous sidecar left no restart record");
  // The restart record must be for this term, and its lease must still be valid.
  const { term: of, untilMs, settled } = primary.left;
  if (of !== promise.term || untilMs <= ctx.nowMs) return objection("lease_expired", "the leader lease has expired");
  // Only the restart record shows whether older rulesets still apply to this leader; the WAL does not.
  if (begun === undefined || compareNumbers(rules.newestNumber, settled) !== 0)
    return objection("ruleset_undecided", `the newest ruleset is not the last one decided in term ${promise.term}`);
  // A term in which client access was closed for a switchover never resumes.
  if (found.door === "shut")
    return objection(
      "clients_rejected",
      "the server rejects client connections: a switchover was in progress, or client access had not been opened yet",
    );
  const term = termFound(ctx, found, rules, { names: primary.syncStandbyNames, begun });
  if ("code" in term) return term;
  ctx.set({
    leading: {
      ...term,
      history: found.history,
      flushLsn: found.flushLsn,
      mark: found.flushLsn,
      // The previous sidecar admitted every node that is streaming.
      invited: primary.senders
        .map(({ name }) => followerOf(name))
        .filter((id) => memberOf(rules.newest, id) === undefined),
    },
    leaderSeenMs: ctx.nowMs,
    lease: { ...ctx.volatile.lease, servesUntilMs: leaseMs > 0 ? untilMs : 0 },
  });
  runs(ctx, found);
  return null;
}

/** Rebuilds the leader state of the previous sidecar, or returns the reason why that is not possible. */
function termFound(
  ctx: StepContext,
  found: FoundPostgres,
  rules: InForce,
  { names, begun }: { readonly names: string; readonly begun: Lsn },
): Leading | Objection {
  const { promise, incarnation, systemIdentifier } = ctx.durable;
  const ruleset = rules.newest;
  const member = memberOf(ruleset, ctx.self);
  if (promise.attempt === null || member?.incarnation !== incarnation || !member.eligible)
    return objection("not_eligible", "this node is not eligible to lead under the current ruleset");
  const { term, attempt } = promise;
  const subterm = Math.max(...found.rulesets.filter((r) => r.number.term === term).map((r) => r.number.subterm));
  const fault = faultOfNames(ruleset, ctx.self, { names, term });
  if (fault !== null) return fault;
  const request = {
    term,
    attempt,
    rulesInForce: [ruleset],
    ruleset,
    voids: null,
    founding: false,
    recruited: [],
    leases: [],
    position: { timeline: term, lsn: begun },
    cause: "the leader's sidecar was restarted",
  };
  return {
    ...openTerm(ctx, request, [ruleset], names),
    stage: "established",
    establishedMs: ctx.nowMs,
    systemIdentifier,
    voidWritten: true,
    number: rules.newestNumber,
    subterm,
    sweepAtMs: ctx.nowMs + ctx.config.timings.heardAgainMs,
    // A lower bound: the first record follows the start of the timeline, and a quorum has flushed it.
    firstRecord: begun,
    quorumLsn: begun,
    // Empty, so that the leader applies the setting again. The previous sidecar may have been reverting an external
    // change.
    syncStandbyNames: "",
  };
}

/**
 * Checks that the running `synchronous_standby_names` enforces the ruleset. It may differ from the value that would be
 * chosen now: an inexact setting depends on the followers at the time, and an older version may have chosen a stricter
 * one.
 */
function faultOfNames(
  ruleset: Ruleset,
  self: NodeId,
  { names, term }: { readonly names: string; readonly term: Term },
): Objection | null {
  const best = enforcementFor([ruleset], self);
  const wanted = best.ok ? formatNames(best.rule, term) : best.reason;
  if (names === wanted) return null;
  const rule = parseNames(names, term);
  if (best.ok && rule !== null && implies([ruleset], self, rule)) return null;
  return objection("foreign_standby_names", `synchronous_standby_names is '${names}', expected '${wanted}'`);
}

/** Resumes following the leader from which WAL is still arriving. */
function follow(ctx: StepContext, found: FoundPostgres, { leader, term }: FoundStandby): Objection | null {
  const { attempt } = ctx.durable.promise;
  const rules = inForce(found.rulesets);
  if (attempt === null || rules === undefined) return objection("no_rulesets", "the ruleset table is empty");
  // The leader was identified by its address, which the configuration may since have assigned to another node.
  if (!rules.all.some((ruleset) => memberOf(ruleset, leader) !== undefined))
    return objection(
      "leader_unknown",
      `the server appears to stream from ${leader}, which is not in any ruleset in effect`,
    );
  const { history, systemIdentifier } = found;
  const ready = { history, systemIdentifier };
  ctx.set({ following: { term, attempt, leader, ready, beginsAt: null, sinceMs: ctx.nowMs, calledMs: ctx.nowMs } });
  runs(ctx, found);
  const { nowMs } = ctx;
  ctx.setPostgres({ receiver: { leader, term, dialledMs: nowMs, streamsSinceMs: nowMs }, streaming: true });
  return null;
}

function runs(ctx: StepContext, { history, flushLsn, rulesets, door, postmasterPid }: FoundPostgres): void {
  const position = { timeline: history.timeline, lsn: flushLsn };
  ctx.setPostgres({ process: "running", position, flushLsn, rulesets: compact(rulesets), door, postmasterPid });
}
