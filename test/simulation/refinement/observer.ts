/**
 * Names the model's action for each change in a simulated cluster (spec/README.md#refinement). It checks nothing: whether
 * the action was allowed is for the model to decide.
 */
import type { Effect } from "../../../src/core/messages/effects.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { PromoteRequest, RecruitReply } from "../../../src/core/messages/nodes.js";
import { compareNumbers, type Ruleset, type RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../src/core/state/state.js";
import { comparePositions } from "../../../src/core/wal/position.js";
import type { Recorder } from "../../../src/sidecar/event_loop/record.js";
import type { Machine } from "../world/machine.js";
import { type Branch, holds, positionOf, restoresIn, rulesetsOf, type Tip } from "../world/wal.js";
import type { World, WorldObserver } from "../world/world.js";
import type { ModelNode, Step, Unmodeled } from "./steps.js";

/** What the steps so far say about one node. */
interface Mapped {
  readonly node: ModelNode;
  wal: Tip | null;
  streamsIn: bigint | null;
  promotedIn: bigint;
  leads: boolean;
  losses: number;
}

interface Vote {
  readonly node: ModelNode;
  readonly term: bigint;
  readonly steps: readonly Step[];
  /** Otherwise the reply is omitted: no coordinator received it, or the coordinator chose with an earlier one. */
  counts: boolean;
}

export class Observer implements WorldObserver {
  /** The first ruleset record, with which the model starts. */
  first: { readonly node: ModelNode; readonly tip: Tip; readonly ruleset: Ruleset } | null = null;
  unmodeled: Unmodeled | null = null;
  /** The flushed end of each timeline. */
  readonly written = new Map<Branch, number>();
  private readonly entries: (Step | Vote)[] = [];
  private readonly mapped = new Map<Machine, Mapped>();
  private readonly votes = new Map<RecruitReply, Vote>();
  private readonly marked = new Set<bigint>();
  private readonly chosen = new Set<PromoteRequest>();

  constructor(private readonly world: World) {}

  steps(): Step[] {
    return this.entries.flatMap((entry) => ("counts" in entry ? (entry.counts ? entry.steps : []) : [entry]));
  }

  afterEvent(): void {
    for (const machine of this.world.machines) this.observe(machine);
  }

  acknowledged(tip: Tip): void {
    this.afterEvent();
    this.add(["Commit", { term: tip.branch.timeline }, { index: positionOf(tip) }]);
  }

  recorderOf(initial: State): Recorder {
    let before = initial;
    const stepped: Recorder["stepped"] = (event, _stamp, output, state) => {
      this.afterEvent();
      const vote = event.kind === "recruit_result" && event.result.ok === true && this.votes.get(event.result.answer);
      if (vote) vote.counts = true;
      for (const effect of output.after) this.mapEffect(effect, event, before, state);
      before = state;
    };
    // The simulator itself fails on a dropped or broken step.
    return { stepped, dropped: () => {}, broke: () => {}, persisted: () => {} };
  }

  private add(entry: Step | Vote): void {
    if (this.first !== null && this.unmodeled === null) this.entries.push(entry);
  }

  // ---- sidecars ----

  private mapEffect(effect: Effect, event: Event, before: State, state: State): void {
    if (effect.kind === "answer_recruit" && effect.result.ok) this.mapReply(effect.result.answer, state);
    if (effect.kind === "send_promote") this.mapChoice(effect.to, effect.request, repliesOf(before, event));
    if (effect.kind !== "note" || (effect.mark !== "established" && effect.mark !== "decided")) return;
    const term = BigInt(Number(effect.data.term));
    if (effect.mark === "established") this.add(["Establish", { term }]);
    // The event also follows a marker that is mapped to data.
    else if (this.marked.delete(term)) this.add(["LeaveJoint", { term }]);
  }

  private mapReply(reply: RecruitReply, { durable }: State): void {
    const position = reply.voter ? reply.position : reply.rewindsFrom;
    if (position === undefined || this.unmodeled !== null) return;
    const node = reply.incarnation;
    const { term, attempt } = durable.promise;
    const steps: Step[] = [
      ["Recruit", { node }, { term }, { attempt: `${attempt?.nonce}` }],
      ["SentReply", { node }, { term }, { position }],
    ];
    const vote = { node, term, steps, counts: false };
    this.votes.set(reply, vote);
    // The bootstrap's own election is part of the first action, which a reply to a later term may precede.
    if (this.first === null || term > this.first.tip.branch.timeline) this.entries.push(vote);
    for (const mapped of this.mapped.values()) if (mapped.node === node) mapped.streamsIn = null;
  }

  private mapChoice(candidate: string, request: PromoteRequest, replies: Record<string, RecruitReply>): void {
    if (this.chosen.has(request)) return;
    this.chosen.add(request);
    if (request.forceRemoved !== undefined) this.unmodeled ??= "forced_removal";
    const used = request.recruited.flatMap((id) => replies[id] ?? []);
    for (const reply of used) this.omitRepliesAfter(this.votes.get(reply));
    const { term, position, ruleset } = request;
    this.add([
      "Choose",
      { term },
      { attempt: request.attempt.nonce },
      { nodes: used.map(({ incarnation }) => incarnation) },
      { node: `${replies[candidate]?.incarnation}` },
      { flag: request.voids !== null },
    ]);
    this.add(["SentPromote", { term }, { position }, { rulesets: request.rulesInForce }, { ruleset }]);
  }

  /** The model stores one reply per node and term. */
  private omitRepliesAfter(used: Vote | undefined): void {
    let isLater = false;
    for (const [reply, vote] of this.votes) {
      if (isLater && vote.node === used?.node && vote.term === used.term) {
        vote.counts = false;
        this.votes.delete(reply);
      }
      isLater ||= vote === used;
    }
  }

  // ---- disks and connections ----

  private observe(machine: Machine): void {
    const { disk, postgres, destroyedWal } = machine;
    if (disk === null || this.unmodeled !== null) return;
    const mapped = this.mappedOf(machine, disk.incarnation);
    const { node } = mapped;
    if (destroyedWal.length > mapped.losses && postgres.flushed !== null) this.unmodeled = "lost_wal_or_snapshot";
    mapped.losses = destroyedWal.length;
    const term = postgres.replication.followed()?.term;
    if (term !== undefined && term !== mapped.streamsIn && this.first !== null) {
      this.add(["Follow", { node }, { term }]);
      mapped.streamsIn = term;
      mapped.leads = false;
    }
    if (postgres.flushed !== null && postgres.flushed !== mapped.wal) this.mapWal(machine, mapped, postgres.flushed);
    if (disk.promotionStarted !== mapped.promotedIn) {
      mapped.promotedIn = disk.promotionStarted;
      mapped.leads = true;
      this.add(["Promote", { node }, { term: disk.promotionStarted }]);
    }
  }

  private mappedOf(machine: Machine, node: ModelNode): Mapped {
    const known = this.mapped.get(machine);
    if (known?.node === node) return known;
    if (known !== undefined) this.add(["Wipe", { node: known.node }]);
    const mapped = { node, wal: null, streamsIn: null, promotedIn: 0n, leads: false, losses: 0 };
    this.mapped.set(machine, mapped);
    return mapped;
  }

  private mapWal(machine: Machine, mapped: Mapped, tip: Tip): void {
    if (restoresIn(tip).length > 0) this.unmodeled ??= "restore";
    const { node, wal: old } = mapped;
    const position = positionOf(tip);
    const order = comparePositions(position, positionOf(old));
    // Until a node has its vote again, the model keeps its old position.
    if (order < 0 && machine.disk?.nonVoter === true) return;
    // Data without a ruleset counts as empty.
    if (rulesetsOf(tip).length === 0) return;
    mapped.wal = tip;
    if (tip.count > (this.written.get(tip.branch) ?? 0)) return this.mapWrites(node, tip);
    if (order === 0) return;
    const truncates = order < 0 && machine.disk?.truncatedAt !== undefined;
    if (mapped.leads || truncates) this.add(["Stop", { node }]);
    mapped.leads = false;
    this.add([truncates ? "Truncate" : holds(tip, old) ? "Receive" : "Replace", { node }, { position }]);
  }

  private mapWrites(node: ModelNode, { branch, count }: Tip): void {
    for (let i = this.written.get(branch) ?? 0; i < count; i++) {
      const record = branch.records[i]?.ruleset ?? null;
      if (this.first !== null) {
        const step = stepOfRecord(branch.timeline, record, rulesetsOf({ branch, count: i }));
        if (step[0] === "Decide") this.marked.add(branch.timeline);
        this.add(step);
      } else if (record?.ruleset != null) {
        this.first = { node, tip: { branch, count: i + 1 }, ruleset: record.ruleset };
        const later = this.entries.splice(0).filter((vote) => "term" in vote && vote.term > branch.timeline);
        this.entries.push(["Bootstrap", { node }], ...later);
      }
    }
    this.written.set(branch, count);
  }
}

/** The replies that a coordinator has when it handles this event. */
function repliesOf({ volatile: { election } }: State, event: Event): Record<string, RecruitReply> {
  if (election.stage === "catching_up") return election.recruiting.replies;
  if (election.stage !== "recruiting") return {};
  if (event.kind !== "recruit_result" || event.request.attempt.nonce !== election.attempt.nonce)
    return election.replies;
  return event.result.ok === true ? { ...election.replies, [event.peer]: event.result.answer } : election.replies;
}

/** A ruleset record without effect is data: a repetition, the first ruleset's marker, or a void record alone. */
function stepOfRecord(term: bigint, record: RulesetRecord | null, earlier: readonly RulesetRecord[]): Step {
  if (record === null) return ["Write", { term }];
  const related = earlier.filter(({ number }) => compareNumbers(number, record.number) === 0);
  if (related[0] === earlier[0] || related.some(({ state }) => state === record.state)) return ["Write", { term }];
  if (record.ruleset !== null) return ["Propose", { term }, { ruleset: record.ruleset }];
  if (record.state === "decided") return ["Decide", { term }];
  return [related.length === 0 ? "Write" : "Void", { term }];
}
