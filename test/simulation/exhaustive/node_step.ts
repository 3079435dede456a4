import type { Effect } from "../../../src/core/messages/effects.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { RecruitRequest, Sender } from "../../../src/core/messages/nodes.js";
import type { PostgresAction, PostgresReport } from "../../../src/core/messages/postgres.js";
import { followerName } from "../../../src/core/quorum/sync_standby_names.js";
import type { NodeId } from "../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../src/core/state/state.js";
import { step } from "../../../src/core/step.js";
import { CLONE_OP, OP, STAMP } from "./canonical.js";
import type { Message } from "./message.js";
import type { NodeState, PostgresModel } from "./node_state.js";
import { crashed, SYSTEM } from "./node_state.js";
import type { Wal, WalTree } from "./wal_tree.js";
import { entriesOf, historyOf, positionOf, recordsOf } from "./wal_tree.js";

/**
 * Operations performed in the step that requests them, because delaying them reaches no new state:
 * - `revoke`, `fence`: anything PostgreSQL does between the promise and stopping, it could have done just before the
 *   promise. No node receives the promise earlier.
 * - `follow`, `set_client_access`: everything that they enable may also not happen.
 * - `swap`: a crash before it leaves the same state as before the clone.
 */
const IMMEDIATE_OPERATIONS: readonly PostgresAction["kind"][] = [
  "revoke",
  "follow",
  "set_client_access",
  "swap",
  "fence",
];

/** One search step on one node: handles an event, then the node's messages to itself and its immediate operations. */
export class NodeStep {
  state: State;
  table: PostgresModel;
  op: PostgresAction | null;
  clone: NodeState["clone"];
  readonly sent: Message[] = [];
  private readonly tree: WalTree;
  private readonly selfMessages: Event[] = [];
  private handled = 0;
  private opId = OP;
  private cloneId = CLONE_OP;
  private swapIn: Wal | null = null;

  constructor(local: Omit<NodeState, "id">, tree: WalTree) {
    this.state = local.state;
    this.table = local.postgres;
    this.op = local.op;
    this.clone = local.clone;
    this.tree = tree;
  }

  get self(): string {
    return this.state.config.self;
  }

  /** @param handleSelfMessages false if the node crashes before it handles its messages to itself. */
  deliver(event: Event, handleSelfMessages = true): void {
    this.handle(event);
    while (handleSelfMessages && this.handled < this.selfMessages.length)
      this.handle(this.selfMessages[this.handled++] as Event);
  }

  private handle(event: Event): void {
    const { state, output } = step(this.state, event, STAMP);
    this.state = state;
    for (const effect of output.after) this.applyEffect(effect);
    while (this.op !== null && IMMEDIATE_OPERATIONS.includes(this.op.kind)) this.operate();
  }

  /** Whether the node has sent a message to itself, handled or not. */
  get hasSentToItself(): boolean {
    return this.selfMessages.length > 0;
  }

  /** Performs the pending operation. */
  operate(): void {
    const { op, opId } = this;
    if (op === null) return;
    this.op = null;
    const report = this.perform(opId, op);
    this.handle({ kind: "postgres", report });
  }

  /** Completes the pending clone with the leader's current WAL. */
  cloned(log: Wal | null): void {
    const { cloneId } = this;
    this.clone = null;
    this.swapIn = log;
    const report: PostgresReport = { kind: "cloned", op: cloneId, position: positionOf(log), systemIdentifier: SYSTEM };
    this.handle({ kind: "postgres", report });
  }

  /** The leader polls its PostgreSQL. */
  observe(): void {
    const { primary, acknowledged, log, names } = this.table;
    const senders = Object.entries(acknowledged).map(([id, flushLsn], pid) => ({
      name: followerName(id, primary),
      streaming: true,
      flushLsn,
      pid,
    }));
    const observation = {
      flushLsn: log?.lsn ?? 0n,
      replayLsn: null,
      postmasterPid: 1,
      streaming: false,
      receiverBusy: false,
      syncStandbyNames: names,
      senders,
      rulesets: null,
    };
    this.handle({ kind: "postgres", report: { kind: "observed", observation } });
  }

  exited(): void {
    this.table = crashed(this.table);
    this.op = null;
    this.clone = null;
    this.handle({ kind: "postgres", report: { kind: "exited", reason: "" } });
  }

  private applyEffect(effect: Effect): void {
    const { self } = this;
    const from = {
      node: self,
      incarnation: this.state.durable.incarnation,
      systemIdentifier: this.state.durable.systemIdentifier,
    };
    switch (effect.kind) {
      case "send_recruit":
        return this.recruit(effect.to, from, { ...effect.request, seen: null, acceptsUnreplayed: false });
      case "send_promote": {
        const request = { ...effect.request, cause: "" };
        if (effect.to === self) this.selfMessages.push({ kind: "promote", call: "promote", from, request });
        else this.sent.push({ kind: "promote", from: self, to: effect.to, request });
        return;
      }
      case "send_follow":
        this.sent.push({ kind: "follow", from: self, to: effect.to, request: effect.request });
        return;
      case "answer_recruit":
        if (effect.result.ok) this.answer(effect.call, effect.result);
        return;
      case "postgres":
        return this.begin(effect.op, effect.action);
      default:
        return;
    }
  }

  private recruit(to: NodeId, from: Sender, request: RecruitRequest): void {
    if (to === this.self) this.selfMessages.push({ kind: "recruit", call: callOf(to, request), from, request });
    else this.sent.push({ kind: "recruit", from: this.self, to, request });
  }

  private answer(call: string, result: Extract<Effect, { kind: "answer_recruit" }>["result"] & { ok: true }): void {
    const [to = "", term = "", node = "", nonce = ""] = call.split("/");
    const request = { term: BigInt(term), attempt: { node, nonce }, seen: null, acceptsUnreplayed: false };
    // Peer information is discarded (canonical.ts).
    const answer = { ...result.answer, promises: [], seen: [] };
    if (to === this.self)
      this.selfMessages.push({ kind: "recruit_result", peer: to, request, result: { ok: true, answer } });
    else this.sent.push({ kind: "answer", from: this.self, to, request, answer });
  }

  private begin(id: number, action: PostgresAction): void {
    switch (action.kind) {
      case "observe":
      case "write_wal_heartbeat":
      case "checkpoint":
      case "discard_old":
        return;
      // Safety must not depend on it: the promotion may end first. An interrupted one is searched as a crash.
      case "emergency_fence":
        return;
      case "clone":
        this.clone = action;
        this.cloneId = id;
        return;
      case "cancel_clone":
        this.clone = null;
        this.swapIn = null;
        return;
      default:
        this.op = action;
        this.opId = id;
    }
  }

  private perform(op: number, action: PostgresAction): PostgresReport {
    const { table, tree } = this;
    switch (action.kind) {
      case "revoke":
        this.table = { ...crashed(table), names: action.syncStandbyNames ?? table.names };
        return {
          kind: "revoked",
          op,
          position: positionOf(table.log),
          rulesets: recordsOf(table.log),
          systemIdentifier: SYSTEM,
          clientAccess: "closed",
        };
      case "follow":
        this.table = { ...table, receiver: { leader: action.leader, term: action.term } };
        return { kind: "following", op };
      case "promote": {
        const log = tree.append(table.log, action.term, { kind: "opens" });
        this.table = { ...crashed(table), log, primary: action.term, names: action.syncStandbyNames };
        return { kind: "promoted", op, history: historyOf(log, action.term), systemIdentifier: SYSTEM };
      }
      case "write_record": {
        const log = tree.append(table.log, action.term, { kind: "ruleset", record: action.record });
        this.table = { ...table, log };
        return { kind: "record_written", op, lsn: log.lsn };
      }
      case "set_client_access":
        this.table = { ...table, open: action.open };
        return { kind: "client_access_set", op, open: action.open };
      case "set_names":
        this.table = { ...table, names: action.syncStandbyNames };
        return { kind: "names_set", op };
      case "set_followers":
        return { kind: "followers_set", op };
      case "swap":
        this.table = { ...crashed(table), log: this.swapIn };
        this.swapIn = null;
        return { kind: "swapped", op };
      case "fence":
        this.table = crashed(table);
        return { kind: "fenced", op };
      default:
        throw new Error(`${action.kind} is not an exclusive operation`);
    }
  }

  /** A client commits, and the commit waits for its quorum. */
  write(): void {
    const { log, primary } = this.table;
    const before = entriesOf(log).filter((l) => l.entry.kind === "write" && l.timeline === primary).length;
    this.table = {
      ...this.table,
      log: this.tree.append(log, primary, { kind: "write", name: `w${primary}.${before + 1}` }),
    };
  }
}

/** Encodes the request in the call ID, so that equal calls have the same ID. */
export function callOf(
  from: string,
  request: { readonly term: bigint; readonly attempt: { readonly node: string; readonly nonce: string } },
): string {
  return `${from}/${request.term}/${request.attempt.node}/${request.attempt.nonce}`;
}
