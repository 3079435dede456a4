import { InvariantChecker } from "./invariant_checker.js";
import type { Message } from "./message.js";
import { isObsolete } from "./message.js";
import type { NodeState } from "./node_state.js";
import type { Nodes, Result } from "./nodes.js";
import type { Scenario } from "./scenario.js";
import type { Key } from "./visited_set.js";
import { containsWal, nextAfter } from "./wal_tree.js";

/** The cluster state between two steps, encoded as integers so that millions of worlds fit in memory. */
export interface SearchState {
  readonly locals: readonly number[];
  /** Messages that can still have an effect, sorted. */
  readonly messages: readonly number[];
  /** Recorded facts (acknowledged commits, promoted and established leaders), sorted. */
  readonly facts: readonly number[];
  readonly writes: number;
  readonly crashes: number;
  /** Number of election attempts remaining. */
  readonly attempts: number;
}

export interface Successor {
  readonly world: SearchState;
  /** Description of the action. Empty unless `explain` is set. */
  readonly action: string;
  /** The invariant violation, or null. */
  readonly violation: string | null;
}

/**
 * A 64-bit hash of a world. Among 100 million worlds, the probability of a collision is 1 in 3,000. A collision leaves
 * one world unvisited.
 */
export function keyOf(world: SearchState): Key {
  const { locals, messages, facts, writes, crashes, attempts } = world;
  let high = 0x811c9dc5;
  let low = 0x1b873593;
  for (const list of [locals, messages, facts, [writes * 256 + crashes * 16 + attempts]]) {
    // Index -1 hashes a separator, so that moving a value to the next list changes the hash.
    for (let i = -1; i < list.length; i++) {
      const value = i < 0 ? -1 : (list[i] as number);
      high = Math.imul(high ^ value, 0x01000193);
      high ^= high >>> 15;
      low = Math.imul(low ^ (value + 0x9e3779b9), 0x85ebca6b);
      low ^= low >>> 13;
    }
  }
  return { high: high >>> 0, low: low >>> 0 };
}

interface Cost {
  readonly crashes?: number;
  readonly writes?: number;
  readonly attempts?: number;
}

const FREE: Cost = {};
const CRASH: Cost = { crashes: 1 };
const WRITE: Cost = { writes: 1 };
const ATTEMPT: Cost = { attempts: 1 };

const ascending = (x: number, y: number) => x - y;

/** Computes all successors of a world. */
export class Successors {
  private readonly nodes: Nodes;
  private readonly scenario: Scenario;
  private world: SearchState = { locals: [], messages: [], facts: [], writes: 0, crashes: 0, attempts: 0 };
  private locals: NodeState[] = [];
  private collected: Successor[] = [];
  private explain = false;
  private readonly indexes: ReadonlyMap<string, number>;
  readonly checker: InvariantChecker;

  constructor(nodes: Nodes, scenario: Scenario) {
    this.nodes = nodes;
    this.scenario = scenario;
    this.indexes = new Map(scenario.ids.map((id, i) => [id, i]));
    this.checker = new InvariantChecker(scenario.ids);
  }

  /** @param explain also describes each action. The order is always the same. */
  of(world: SearchState, explain = false): readonly Successor[] {
    this.world = world;
    this.explain = explain;
    this.locals = world.locals.map((id) => this.nodes.all[id] as NodeState);
    this.collected = [];
    for (const id of world.messages) this.deliver(id);
    for (let i = 0; i < this.locals.length; i++) this.actions(i, this.locals[i] as NodeState);
    return this.collected;
  }

  private deliver(id: number): void {
    const message = this.nodes.messages.all[id] as Message;
    const to = this.index(message.to);
    const results = this.nodes.deliver(this.at(to), id, this.at(this.index(message.from)), this.world.crashes > 0);
    this.add(
      to,
      results,
      this.explain ? `${message.from} -> ${message.to} ${message.kind} ${message.request.term}` : "",
    );
  }

  private actions(i: number, local: NodeState): void {
    const { nodes, scenario, world } = this;
    const id = scenario.ids[i] as string;
    const { postgres, op, clone, state } = local;
    if (op !== null) this.add(i, nodes.operate(local), this.explain ? `${id} ${op.kind}` : "");
    if (postgres.receiver !== null) this.stream(i, local);
    if (clone !== null) {
      const leader = this.at(this.index(clone.leader));
      if (leader.postgres.primary === clone.term)
        this.add(i, nodes.cloned(local, leader.postgres.log), this.explain ? `${id} has cloned ${clone.leader}` : "");
    }
    if (postgres.primary > 0n && postgres.open && world.writes > 0)
      this.add(i, nodes.write(local), this.explain ? `a client writes to ${id}` : "", WRITE);
    if (state.volatile.election.stage === "recruiting")
      this.add(i, nodes.stopWaiting(local, world.crashes > 0), this.explain ? `${id} stops waiting` : "");
    if (world.attempts > 0) this.elect(i, local);
    if (world.crashes > 0) {
      this.add(i, nodes.restart(local), this.explain ? `${id} crashes` : "", CRASH);
      if (postgres.primary > 0n)
        this.add(i, nodes.postgresDies(local), this.explain ? `PostgreSQL crashes on ${id}` : "", CRASH);
    }
  }

  private elect(i: number, local: NodeState): void {
    const { ids, termMax } = this.scenario;
    const others = ids.filter((_, n) => n !== i);
    const promises = new Set([0n, ...others.map((id) => this.at(this.index(id)).state.durable.promise.term)]);
    for (const promise of promises)
      this.add(
        i,
        this.nodes.elect(local, promise, others, termMax, this.world.crashes > 0),
        this.explain ? `${ids[i]} starts an election after receiving promise ${promise}` : "",
        ATTEMPT,
      );
  }

  private stream(i: number, local: NodeState): void {
    const { receiver, log } = local.postgres;
    if (receiver === null || log === null) return;
    const from = this.index(receiver.leader);
    const leader = this.at(from);
    if (leader.postgres.primary !== receiver.term) return;
    const id = this.scenario.ids[i] as string;
    if (!containsWal(leader.postgres.log, log)) {
      const violation = `${id} connected to a leader whose history does not contain its WAL`;
      this.collected.push({ world: this.world, action: `${id} connects to ${receiver.leader}`, violation });
      return;
    }
    const record = nextAfter(leader.postgres.log, log);
    if (record !== undefined)
      this.add(
        i,
        this.nodes.receive(local, record),
        this.explain ? `${id} receives ${record.lsn} of ${receiver.leader}@${receiver.term}` : "",
      );
    // An ack in flight during a recruitment is equivalent to one delivered just before it
    // (design/invariants.md#h10).
    if ((leader.postgres.acknowledged[id] ?? 0n) < log.lsn)
      this.add(
        from,
        this.nodes.acknowledged(leader, id, log.lsn),
        this.explain ? `${id} acknowledges ${log.lsn} to ${receiver.leader}@${receiver.term}` : "",
      );
  }

  private add(i: number, results: readonly Result[], action: string, cost: Cost = FREE): void {
    const { world, locals } = this;
    results.forEach((result, variant) => {
      const text = variant === 0 || !this.explain ? action : `${action}, then crashes`;
      const before = locals[i] as NodeState;
      // Skip a crash that has no effect, since it would only consume the crash budget.
      if (!("broken" in result) && result.local === before && result.sent.length === 0) return;
      const paid = variant === 0 ? cost : { ...cost, ...CRASH };
      const next = this.apply(world, locals, i, result, text, paid);
      if (next.violation !== null || "broken" in result) return;
      for (const id of result.sent) {
        const message = this.nodes.messages.all[id] as Message;
        if (message.kind === "answer") this.deliverResponse(next.world, id, message, text);
      }
    });
  }

  /** Delivers the response to its coordinator immediately. The world in which it is lost is a successor too. */
  private deliverResponse(world: SearchState, id: number, message: Message, action: string): void {
    const locals = world.locals.map((n) => this.nodes.all[n] as NodeState);
    const to = this.index(message.to);
    const [receiver, sender] = [locals[to] as NodeState, locals[this.index(message.from)] as NodeState];
    this.nodes.deliver(receiver, id, sender, world.crashes > 0).forEach((result, variant) => {
      if (!("broken" in result) && result.local === receiver) return;
      const text = this.explain
        ? `${action}, the response is delivered${variant === 0 ? "" : ", and the coordinator crashes"}`
        : "";
      this.apply(world, locals, to, result, text, variant === 0 ? FREE : CRASH);
    });
  }

  private apply(
    world: SearchState,
    locals: readonly NodeState[],
    i: number,
    result: Result,
    action: string,
    cost: Cost,
  ): Successor {
    if ("broken" in result) return this.keep({ world, action, violation: result.broken });
    const now = locals.map((local, n) => (n === i ? result.local : local));
    const checked = this.checker.check(world.facts, now, i);
    const next: SearchState = {
      locals: now.map((local) => local.id),
      messages: this.remainingMessages(world, result.sent, now),
      facts: checked.facts,
      writes: world.writes - (cost.writes ?? 0),
      crashes: world.crashes - (cost.crashes ?? 0),
      attempts: world.attempts - (cost.attempts ?? 0),
    };
    return this.keep({ world: next, action, violation: checked.violation });
  }

  private keep(successor: Successor): Successor {
    this.collected.push(successor);
    return successor;
  }

  private remainingMessages(world: SearchState, sent: readonly number[], now: readonly NodeState[]): number[] {
    const ids: number[] = [];
    for (const id of world.messages) if (this.isAlive(id, now)) ids.push(id);
    const before = ids.length;
    for (const id of sent) if (!ids.includes(id) && this.isAlive(id, now)) ids.push(id);
    return ids.length === before ? ids : ids.sort(ascending);
  }

  private isAlive(id: number, now: readonly NodeState[]): boolean {
    const message = this.nodes.messages.all[id] as Message;
    return !isObsolete(message, now[this.index(message.to)] as NodeState, now[this.index(message.from)] as NodeState);
  }

  private at(i: number): NodeState {
    return this.locals[i] as NodeState;
  }

  private index(id: string): number {
    return this.indexes.get(id) as number;
  }
}
