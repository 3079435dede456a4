/**
 * Checks the invariants (design/invariants.md#invariants) across the cluster, with access to every disk.
 * Acknowledged commits, rows visible to clients and the first records of established leaders must all lie on one WAL
 * history. The checker stores the end of that history and compares each new position with it.
 */
import type { RulesetNumber, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { compareNumbers } from "../../../src/core/ruleset/ruleset.js";
import type { Machine } from "../world/machine.js";
import type { Postgres } from "../world/postgres.js";
import type { Branch, Tip } from "../world/wal.js";
import { findRecord, formatTip, holds, positionOf, rulesetsOf, truncateAt } from "../world/wal.js";
import type { World } from "../world/world.js";
import { Durability } from "./durability.js";
import { markLeasesAwaited } from "./lease_coverage.js";
import { rulesetKey, rulesetsInEffect } from "./oracle.js";

interface ObservedLeadership {
  term: bigint;
  stage: string;
  changing: string;
}

/**
 * A Promote request that a coordinator sent. No earlier term may acknowledge a commit missing from its position (I4).
 */
interface Chosen {
  readonly term: bigint;
  readonly at: Tip | null;
}

export class Checker {
  /** The end of all decided WAL: acknowledged, visible on a leader, or an established leader's first record. */
  decided: Tip | null = null;
  /** Terms that were established, with the first ruleset record of each. */
  readonly established = new Map<bigint, { readonly machine: Machine; readonly tip: Tip; readonly atUs: number }>();
  /** How long each former leader remained established. */
  readonly tenureUs = new Map<bigint, number>();
  acknowledgedCount = 0;
  /** The terms in which a sidecar has begun to promote its server. */
  readonly promotionsBegun = new Set<bigint>();
  private readonly branches = new Map<bigint, Branch>();
  private chosen: Chosen[] = [];
  private readonly observedLeadership: ObservedLeadership[] = [];
  private readonly electing: string[] = [];
  private readonly firstRecords = new Map<bigint, Tip>();

  constructor(
    private readonly world: World,
    private readonly durability = new Durability(world),
  ) {}

  /** Returns a copy for the side that a forced promotion in `term` removes. Both may use the terms from then on. */
  split(term: bigint): Checker {
    const copy = new Checker(this.world, this.durability);
    copy.decided = this.decided;
    copy.chosen.push(...this.chosen);
    copy.observedLeadership.push(...this.observedLeadership);
    copy.electing.push(...this.electing);
    const divide = <T>(own: Map<bigint, T>, other: Map<bigint, T>) => {
      for (const [key, value] of own) other.set(key, value);
      for (const key of other.keys()) if (key >= term) own.delete(key);
    };
    divide(this.established, copy.established);
    divide(this.branches, copy.branches);
    divide(this.firstRecords, copy.firstRecords);
    this.chosen = this.chosen.filter((c) => c.term < term);
    return copy;
  }

  started(machine: Machine): void {
    this.observedLeadership[machine.index] = { term: 0n, stage: "", changing: "" };
    this.electing[machine.index] = "idle";
  }

  // ---- elections (I3, I4) ----

  /** Records and checks the position that a coordinator has chosen. */
  checkCandidate(machine: Machine): void {
    const election = machine.loop?.state.volatile.election;
    if (election?.stage !== "promoting") return;
    const { request } = election;
    // This runs after every event, so ignore a Promote that is already recorded.
    if (this.chosen.some((c) => c.term === request.term)) return;
    if (request.voids !== null) this.durability.provedVoid.set(request.term, request.voids);
    // Any WAL that reaches this position will do, because all are identical up to it.
    const holder = this.world.machines.find((m) => {
      const at = positionOf(m.postgres.flushed);
      const isSameSide = this.world.checkerOf(m) === this;
      return isSameSide && at.timeline === request.position.timeline && at.lsn >= request.position.lsn;
    });
    if (holder === undefined) return;
    const at = truncateAt(holder.postgres.flushed, request.position.lsn, request.position.timeline);
    if (request.forceRemoved !== undefined) this.world.forcedPromotions.chosen(request, at);
    this.chosen.push({ term: request.term, at });
    this.world.mark("chosen");
    this.world.assessments.checkCandidate(machine, election.candidate);
    if (request.recruited.some((id) => this.world.machineById(id)?.postgres.rewind.isIncomplete))
      this.world.mark("chosen_with_position_only_vote");
    if (machine.durable().promise.term > request.term) this.world.mark("chosen_though_outbid");
    if (this.decided !== null && this.decided.branch.timeline < request.term && !this.preserves(at))
      this.world.violate(
        "I1",
        `the candidate of term ${request.term} is at ${formatTip(at)} and is missing ${formatTip(this.decided)}`,
      );
  }

  /** Whether a WAL has all decided WAL, or a restore that replaces it (I14). */
  private preserves(tip: Tip | null): boolean {
    return holds(tip, this.decided) || this.world.restores.pendingIn(tip) !== undefined;
  }

  /** The WAL that ends at this position. */
  tipAt(timeline: bigint, lsn: bigint): Tip | null {
    const branch = this.branches.get(timeline);
    return branch === undefined ? null : truncateAt({ branch, count: branch.records.length }, lsn, timeline);
  }

  timelineCreated(machine: Machine, branch: Branch): void {
    const before = this.branches.get(branch.timeline);
    if (before !== undefined)
      this.world.violate(
        "I3",
        `timeline ${branch.timeline} was created by both n${before.writer + 1} and ${machine.id}`,
      );
    this.branches.set(branch.timeline, branch);
  }

  /** Called when a server leaves recovery. */
  promoted(postgres: Postgres, branch: Branch): void {
    this.timelineCreated(postgres.machine, branch);
    if (postgres.machine.witness) this.world.violate("I3", `witness ${postgres.machine.id} was promoted`);
    const disk = postgres.machine.disk;
    if (disk === null || disk.promotionStarted < branch.timeline)
      this.world.violate(
        "I3",
        `${postgres.machine.id} was promoted to timeline ${branch.timeline} before its state file recorded the ` +
          "promotion",
      );
    const tip = { branch, count: 0 };
    if (this.decided !== null && this.decided.branch.timeline < branch.timeline && !this.preserves(tip))
      this.world.violate(
        "I1",
        `${postgres.machine.id} was promoted to timeline ${branch.timeline} without ${formatTip(this.decided)}`,
      );
  }

  // ---- acknowledgements (I1, I2, I4, I6) ----

  acknowledged(postgres: Postgres, tip: Tip, by: string): void {
    this.acknowledgedCount++;
    this.world.log(`${postgres.machine.id} acknowledges ${formatTip(tip)} (${by})`);
    this.decide(tip, `${postgres.machine.id} acknowledged`);
    const { timeline } = tip.branch;
    for (const { term, at } of this.chosen) {
      if (term > timeline && !holds(at, tip))
        this.world.violate(
          "I4",
          `${postgres.machine.id} acknowledged ${formatTip(tip)}, which is missing from term ${term}`,
        );
    }
    const rulesets = this.durability.assertDurable("I6", postgres.machine, tip, "was acknowledged");
    if (rulesets.length > 1 && new Set(rulesets.map(rulesetKey)).size > 1)
      this.world.mark("acknowledged_under_a_joint_rule");
  }

  /** Called when a primary serves a client session. */
  admitted(postgres: Postgres, term: bigint): void {
    const { machine } = postgres;
    if (!this.established.has(term))
      this.world.violate("I10", `${machine.id} served clients in term ${term} before it was established`);
  }

  /** Sessions on a leader may read only decided rows, since any other row could still be lost (I10). */
  readFromLeader(postgres: Postgres, tip: Tip): void {
    const { primary, machine } = postgres;
    if (primary === null) return;
    this.decide(tip, `${machine.id} exposed`);
    this.world.staleReads.read(postgres);
  }

  /** A standby must not serve reads until it has streamed since its last start. */
  readFromStandby(postgres: Postgres): void {
    if (!postgres.streamedSinceStart)
      this.world.violate("I10", `standby ${postgres.machine.id} served a read without having streamed since its start`);
  }

  /**
   * Requires that this WAL position is never lost. A suspended leader may report one after a restore, which must then
   * have recorded it for its undo (I14).
   */
  decide(tip: Tip, description: string): void {
    const { decided } = this;
    if (holds(tip, decided)) this.decided = tip;
    else if (!holds(decided, tip) && !this.world.restores.hasReplaced(tip))
      this.world.violate(
        "I1",
        `${description} ${formatTip(tip)}, which conflicts with the decided position ${formatTip(decided)}`,
      );
  }

  /** Records WAL that the unmanaged primary acknowledged before adoption. */
  acknowledgedBeforeAdoption(tip: Tip): void {
    this.decided = tip;
  }

  // ---- rulesets (I7) and establishment ----

  recordWritten(postgres: Postgres, tip: Tip, record: RulesetRecord): void {
    if (record.state === "proposed") {
      if (record.number.subterm === 0 && !this.firstRecords.has(record.number.term))
        this.firstRecords.set(record.number.term, tip);
      return;
    }
    this.durability.markers.set(record, tip);
    if (record.state === "void") {
      if (this.world.config.leases) this.world.mark("void_written_with_leases");
      return;
    }
    const records = rulesetsOf(tip);
    const proposal = [...records]
      .reverse()
      .find(
        (r) =>
          r.state === "proposed" && r.number.term === record.number.term && r.number.subterm === record.number.subterm,
      );
    if (proposal === undefined)
      this.world.violate("I7", `${postgres.machine.id} wrote a decided marker for a ruleset that is not in its WAL`);
    this.markDecided(records, proposal);
    const before = { branch: tip.branch, count: tip.count - 1 };
    const at = findRecord(before, proposal);
    if (at === null) return;
    for (const ruleset of this.durability.effectiveRulesetsAt(before, postgres.machine)) {
      if (!this.durability.isFlushedByQuorum(ruleset, postgres.machine, at))
        this.world.violate(
          "I7",
          `ruleset (${record.number.term}, ${record.number.subterm}) was marked decided while flushed only on ` +
            `${this.durability.holders(at).join(", ")}`,
        );
    }
  }

  private markDecided(records: readonly RulesetRecord[], proposal: RulesetRecord): void {
    const { number, ruleset } = proposal;
    const earlierRulesets = rulesetsInEffect(records.filter((r) => r.number.term < number.term));
    const finishes =
      number.subterm === 0 && proposal.forceRemoved === undefined && new Set(earlierRulesets.map(rulesetKey)).size > 1;
    this.world.operators.decided(number, finishes ? earlierRulesets.at(-1) : undefined);
    if (finishes) {
      this.world.mark("found_undecided_finished");
      if (this.world.config.leases) this.world.mark("found_undecided_finished_with_leases");
    }
    const isReadded = ruleset?.members.some((m) => {
      const machine = this.world.machineById(m.id);
      return machine !== undefined && machine.incarnations > 1 && machine.disk?.incarnation === m.incarnation;
    });
    if (isReadded) this.world.mark("wiped_node_put_back");
  }

  /** A ruleset change was reported as done, so every later leader's WAL must contain its decided marker. */
  changeDone(machine: Machine, number: RulesetNumber): void {
    const log = machine.postgres.flushed;
    const marker = rulesetsOf(log).find((r) => r.state === "decided" && compareNumbers(r.number, number) === 0);
    const at = marker === undefined ? undefined : this.durability.markers.get(marker);
    const name = `(${number.term}, ${number.subterm})`;
    if (at === undefined)
      this.world.violate("ledger", `${machine.id} reported ruleset ${name} as done, but its WAL has no decided marker`);
    if (this.world.config.leases) this.world.mark("change_done_with_leases");
    this.durability.assertDurable("I7", machine, at, `(the decided marker of ${name}) was reported as done`);
    this.decide(at, `${machine.id} reported ${name} done:`);
  }

  /**
   * A ruleset change was reported as void, so every later leader's WAL must contain its void record and no decided
   * marker.
   */
  changeVoided(machine: Machine, number: RulesetNumber): void {
    const log = machine.postgres.flushed;
    const record = rulesetsOf(log).find((r) => r.state === "void" && compareNumbers(r.number, number) === 0);
    const at = record === undefined ? undefined : this.durability.markers.get(record);
    const name = `(${number.term}, ${number.subterm})`;
    if (at === undefined)
      this.world.violate("ledger", `${machine.id} reported ruleset ${name} as voided, but its WAL has no void record`);
    this.durability.assertDurable("ledger", machine, at, `(the void record of ${name}) was reported`);
    this.decide(at, `${machine.id} reported ${name} voided:`);
  }

  /** Called after every event that a sidecar's loop has handled. */
  check(machine: Machine): void {
    const { loop } = machine;
    if (loop === null) return;
    this.world.restores.check(machine);
    const { lostWal, discardedCommits } = loop.state.durable;
    const reportsLoss =
      (lostWal ?? discardedCommits) !== undefined || loop.state.volatile.blocked?.code === "commits_missing";
    if (reportsLoss && this.world.machines.every((m) => m.destroyedWal.length === 0))
      this.world.violate("I9", `${machine.id} reports lost WAL, although no machine has lost any`);
    const { leading, election } = loop.state.volatile;
    this.checkCandidate(machine);
    if (election.stage !== this.electing[machine.index]) {
      this.electing[machine.index] = election.stage;
      if (election.stage === "recruiting" && this.electing.filter((s) => s === "recruiting").length > 1)
        this.world.mark("two_coordinators");
    }
    const observed = this.observedLeadership[machine.index];
    if (observed === undefined) return;
    const stage = leading?.stage ?? "";
    const changing = leading?.change?.stage ?? "";
    if (changing !== observed.changing) {
      observed.changing = changing;
      if (changing === "writing") this.world.mark("joint_rule_in_effect");
    }
    const term = leading?.term ?? 0n;
    if (observed.stage === stage && observed.term === term) return;
    const since = this.established.get(observed.term)?.atUs;
    if (observed.stage === "established" && since !== undefined)
      this.tenureUs.set(observed.term, this.world.nowUs - since);
    observed.stage = stage;
    observed.term = term;
    if (stage === "established" && !this.established.has(term)) this.establish(machine, term);
  }

  private establish(machine: Machine, term: bigint): void {
    this.world.forcedPromotions.established(machine, term);
    // A proposal whose write was reported as failed may be in the WAL, but the leader does not rely on it.
    const isDeferred = machine.loop?.state.volatile.leading?.lateProposal === "due";
    const tip = (isDeferred ? undefined : this.firstRecords.get(term)) ?? this.promotionRecord(term);
    if (tip === undefined)
      this.world.violate("I1", `${machine.id} was established in term ${term} without a first record`);
    if (tip.branch.writer !== machine.index)
      this.world.violate("I3", `${machine.id} was established in another node's term`);
    this.durability.assertDurable("I6", machine, tip, `established ${machine.id}`);
    const restore = this.world.restores.pendingIn(tip);
    if (restore !== undefined) {
      this.world.restores.tookEffect(restore, this.decided);
      this.decided = tip;
    }
    this.decide(tip, `${machine.id} was established with`);
    this.markEstablished(machine, term, tip);
    markLeasesAwaited(machine);
    this.established.set(term, { machine, tip, atUs: this.world.nowUs });
    this.world.standbyReads.established(tip);
    this.world.staleReads.established(machine.postgres, term);
  }

  /** A leader that cannot write its proposal has only the record with which PostgreSQL ends recovery. */
  private promotionRecord(term: bigint): Tip | undefined {
    const branch = this.branches.get(term);
    if (branch === undefined || branch.records.length === 0) return undefined;
    this.world.mark("established_without_a_proposal");
    return { branch, count: 1 };
  }

  private markEstablished(machine: Machine, term: bigint, tip: Tip): void {
    const { world } = this;
    world.mark("established");
    const terms = [...this.established.keys()];
    if (terms.length > 0) world.mark("established_after_another");
    if (terms.some((t) => this.established.get(t)?.machine === machine)) world.mark("leader_again");
    if (this.durability.holders(tip).length === world.machines.length - 1) world.mark("established_by_all_but_one");
    const before = terms.reduce((a, b) => (a > b ? a : b), 0n);
    for (const t of this.branches.keys()) if (t > before && t < term) world.mark("promoted_but_never_established");
    for (const { term: t } of this.chosen)
      if (t > before && t < term && !this.branches.has(t)) world.mark("chosen_but_never_established");
  }

  clientAccessChanged(postgres: Postgres): void {
    if (postgres.clientAccess === "closed") return;
    this.world.staleReads.check(postgres);
    if (postgres.primary !== null && !this.established.has(postgres.primary))
      this.world.violate(
        "I10",
        `${postgres.machine.id} enabled client access in term ${postgres.primary} before it was established`,
      );
    if (postgres.primary === null) this.world.mark("standby_opens");
    if (postgres.primary === null) this.world.standbyReads.opened(postgres);
  }
}
