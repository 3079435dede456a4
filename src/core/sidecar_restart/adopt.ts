/**
 * A sidecar that starts and finds its Postgres running adopts it, if it can prove that nothing has changed. So an
 * upgrade of the sidecar uses up no term and interrupts no write.
 *
 * With the same promise, the same process and the same settings in force, this start is like a sidecar that was paused
 * for the same time, and as safe. The names of its own term release no commit without followers of that term, and a
 * higher promise ends the term as soon as this node hears of it. In doubt the sidecar adopts nothing: its first
 * operation fences the running Postgres and starts it safely.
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

/** The first event after a start that found a running Postgres. This node publishes nothing before it has judged it. */
export function onFound(ctx: StepContext, found: FoundPostgres): void {
  const { as, postmasterPid } = found;
  const doubt = doubtsOf(ctx, found) ?? (as.kind === "primary" ? lead(ctx, found, as) : follow(ctx, found, as));
  const data = { term: Number(found.history.timeline), postmaster: postmasterPid, as: as.kind };
  if (doubt !== null) {
    const text = `fences the running Postgres and starts it safely: ${doubt.reason}`;
    return ctx.note("warn", "not_adopted", text, { ...data, ...doubt });
  }
  const role = as.kind === "primary" ? "the leader of" : "a follower in";
  ctx.note("info", "adopted", `goes on with the running Postgres, ${role} term ${found.history.timeline}`, data);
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

/** The reason not to adopt a Postgres, leader's or follower's; null if there is none so far. */
function doubtsOf(ctx: StepContext, found: FoundPostgres): Objection | null {
  const { durable, config } = ctx;
  const { promise, hadData, founding, joining, nonVoter, systemIdentifier } = durable;
  if (config.witness === true) return objection("witness", "a witness has no Postgres");
  if (!hadData || founding !== TERM_NONE || joining !== TERM_NONE)
    return objection("data_incomplete", "its initdb or its first clone was not finished");
  if (nonVoter) return objection("non_voter", "this node has no vote until it has caught up");
  if (isCopied(ctx)) return objection("copied", "its data_dir is a copy");
  if (systemIdentifier !== found.systemIdentifier)
    return objection("foreign_system", `its system identifier is ${found.systemIdentifier}, not ${systemIdentifier}`);
  const under = found.as.kind === "standby" ? found.as.term : found.history.timeline;
  if (under !== promise.term || found.history.timeline !== under)
    return objection(
      "other_term",
      `it ran under term ${under} on timeline ${found.history.timeline}, and this node has promised term ${promise.term}`,
    );
  // A node may follow or lead on a timeline of which it has no record yet: its position is still on the older one.
  if (found.flushLsn <= (switchPoint(found.history) ?? found.flushLsn))
    return objection("empty_timeline", "it holds no record of its timeline");
  if (promise.attempt === null)
    return objection("attempt_unknown", `this node has forgotten to which attempt it promised term ${promise.term}`);
  return null;
}

/** Resumes the term that this node led. Returns null, or the reason not to. */
function lead(ctx: StepContext, found: FoundPostgres, primary: FoundPrimary): Objection | null {
  const { promise } = ctx.durable;
  const { leaseMs } = ctx.config.timings;
  const rules = inForce(found.rulesets);
  if (rules === undefined) return objection("no_rulesets", "its table of rulesets is empty");
  const begun = switchPoint(found.history);
  if (primary.left === null) return objection("no_restart_record", "the previous sidecar left no restart record");
  // The restart record must be of this term, and its lease must still run.
  const { term: of, untilMs, settled } = primary.left;
  if (of !== promise.term || untilMs <= ctx.nowMs) return objection("lease_expired", "its lease is over");
  // The rulesets in the WAL do not show whether older ones still bind this leader: the restart record does.
  if (begun === undefined || compareNumbers(rules.newestNumber, settled) !== 0)
    return objection("ruleset_undecided", `its newest ruleset is not the one that term ${promise.term} decided last`);
  // A term whose door was shut for a handover is never resumed.
  if (found.door === "shut")
    return objection("clients_rejected", "its door is shut: it was handing over, or was not open yet");
  const term = termFound(ctx, found, rules, { names: primary.syncStandbyNames, begun });
  if ("code" in term) return term;
  ctx.set({
    leading: {
      ...term,
      history: found.history,
      flushLsn: found.flushLsn,
      mark: found.flushLsn,
      // Whoever streams was let in by the previous sidecar.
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

/** Rebuilds the term in office as the previous sidecar had it. Returns the reason instead if that is not possible. */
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
    return objection("not_eligible", "its rules do not let it lead");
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
    cause: "its sidecar was restarted",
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
    // A lower bound: the first record comes after the beginning of the timeline, and a quorum had it.
    firstRecord: begun,
    quorumLsn: begun,
    // Empty, so that the leader sets the names again: the previous sidecar may have been undoing a foreign value.
    syncStandbyNames: "",
  };
}

/**
 * Why these names do not enforce the ruleset. Others than the present ones may do so as well: where no setting is exact, they
 * depend on the followers of that time, and an earlier version may have chosen stricter ones.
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
  return objection("foreign_standby_names", `synchronous_standby_names is '${names}', not '${wanted}'`);
}

/** Goes on following the leader whose WAL still arrives. */
function follow(ctx: StepContext, found: FoundPostgres, { leader, term }: FoundStandby): Objection | null {
  const { attempt } = ctx.durable.promise;
  const rules = inForce(found.rulesets);
  if (attempt === null || rules === undefined) return objection("no_rulesets", "its table of rulesets is empty");
  // The leader was found by its address, which the configuration may have given to another node since.
  if (!rules.all.some((ruleset) => memberOf(ruleset, leader) !== undefined))
    return objection("leader_unknown", `no ruleset in force names ${leader}, from which it seems to stream`);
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
