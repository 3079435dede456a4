import { assert } from "../../../src/core/assert.js";
import type { NodeId } from "../../../src/core/ruleset/ruleset.js";
import { initialState } from "../../../src/core/state/state.js";
import { statusOf } from "../../../src/core/status/status.js";
import { step } from "../../../src/core/step.js";
import { canonical, NEVER, NOW, retainedOf, STAMP, serialize } from "./canonical.js";
import { type Message, MessageTable } from "./message.js";
import { crashed, type NodeState } from "./node_state.js";
import { callOf, NodeStep } from "./node_step.js";
import { type Wal, WalTree } from "./wal_tree.js";

/** A node after an action, or the invariant violation that the core reported. */
export type Result = { readonly local: NodeState; readonly sent: readonly number[] } | { readonly broken: string };

const ACTIONS = [
  "deliver",
  "operate",
  "write",
  "exit",
  "receive",
  "acknowledged",
  "cloned",
  "stop",
  "elect",
  "restart",
] as const;
/** Limit on the distinct node IDs, incarnations and system identifiers in a search. */
const STRINGS_MAX = 64;

/** Encodes an action on a node as one number, the key under which its results are cached. */
function actionKey(kind: (typeof ACTIONS)[number], number = 0, word = 0): number {
  return (number * STRINGS_MAX + word) * ACTIONS.length + ACTIONS.indexOf(kind);
}

class StringTable {
  private readonly known = new Map<string, number>();

  numberOf(word: string): number {
    const cached = this.known.get(word);
    if (cached !== undefined) return cached;
    assert(this.known.size < STRINGS_MAX, "too many distinct strings; increase the limit of the string table");
    this.known.set(word, this.known.size);
    return this.known.size - 1;
  }
}

/**
 * Interns every node state that the search reaches, and caches the results of each action on it. A world consists of
 * three state IDs. There are far fewer node states than worlds, and `step` runs only once per state and event.
 */
export class Nodes {
  readonly tree = new WalTree();
  readonly messages = new MessageTable();
  readonly all: NodeState[] = [];
  steps = 0;
  private readonly known = new Map<string, NodeState>();
  private readonly origins = new StringTable();
  /** Indexed by state ID, then by action. */
  private readonly results: Map<number, readonly Result[]>[] = [];

  intern({ state, table, op, clone }: NodeStep): NodeState {
    const retained = retainedOf(state, op !== null);
    const { log, ...rest } = table;
    const text = serialize([state.config.sidecarStart, retained, log?.id ?? null, rest, op, clone]);
    const cached = this.known.get(text);
    if (cached !== undefined) return cached;
    const local: NodeState = {
      id: this.all.length,
      state: canonical(state.config, retained),
      postgres: table,
      op,
      clone,
    };
    this.all.push(local);
    this.results.push(new Map());
    this.known.set(text, local);
    return local;
  }

  /** @param mayCrash also returns the results of a crash before the node has handled its messages to itself. */
  private after(
    local: NodeState,
    action: number,
    mayCrash: boolean,
    act: (ctx: NodeStep, handleSelfMessages: boolean) => void,
  ): readonly Result[] {
    const memo = action * 2 + (mayCrash ? 1 : 0);
    const known = this.results[local.id] as Map<number, readonly Result[]>;
    const cached = known.get(memo);
    if (cached !== undefined) return cached;
    this.steps++;
    const ctx = new NodeStep(local, this.tree);
    const results = [this.tryAction(ctx, act)];
    if (mayCrash && ctx.hasSentToItself) {
      const interrupted = new NodeStep(local, this.tree);
      act(interrupted, false);
      const crash = this.restarted(this.intern(interrupted), 1);
      results.push("broken" in crash ? crash : { local: crash.local, sent: this.numbers(interrupted.sent) });
    }
    // Without such messages, `mayCrash` makes no difference.
    if (!ctx.hasSentToItself) known.set(memo ^ 1, results);
    known.set(memo, results);
    return results;
  }

  private tryAction(ctx: NodeStep, act: (ctx: NodeStep, handleSelfMessages: boolean) => void): Result {
    try {
      act(ctx, true);
      return { local: this.intern(ctx), sent: this.numbers(ctx.sent) };
    } catch (error) {
      return { broken: error instanceof Error ? `${error.name}: ${error.message}` : String(error) };
    }
  }

  private numbers(messages: readonly Message[]): number[] {
    return messages.map((m) => this.messages.numberOf(m));
  }

  deliver(local: NodeState, id: number, sender: NodeState, mayCrash: boolean): readonly Result[] {
    const message = this.messages.all[id];
    if (message === undefined) throw new Error(`unknown message ${id}`);
    const { incarnation: i, systemIdentifier: s } = sender.state.durable;
    return this.after(
      local,
      actionKey("deliver", id, this.origins.numberOf(`${i} ${s}`)),
      mayCrash,
      (ctx, handleSelfMessages) => {
        const from = { node: message.from, incarnation: i, systemIdentifier: s };
        switch (message.kind) {
          case "recruit":
            return ctx.deliver(
              { kind: "recruit", call: callOf(message.from, message.request), from, request: message.request },
              handleSelfMessages,
            );
          case "promote":
            return ctx.deliver(
              { kind: "promote", call: "promote", from, request: message.request },
              handleSelfMessages,
            );
          case "follow":
            return ctx.deliver({ kind: "follow", call: "follow", from, request: message.request }, handleSelfMessages);
          case "answer": {
            const result = { ok: true, answer: message.answer } as const;
            return ctx.deliver(
              { kind: "recruit_result", peer: message.from, request: message.request, result },
              handleSelfMessages,
            );
          }
        }
      },
    );
  }

  operate(local: NodeState): readonly Result[] {
    return this.after(local, actionKey("operate"), false, (ctx) => ctx.operate());
  }

  write(local: NodeState): readonly Result[] {
    return this.after(local, actionKey("write"), false, (ctx) => ctx.write());
  }

  postgresDies(local: NodeState): readonly Result[] {
    return this.after(local, actionKey("exit"), false, (ctx) => ctx.exited());
  }

  receive(local: NodeState, record: Wal): readonly Result[] {
    return this.after(local, actionKey("receive", record.id), false, (ctx) => {
      ctx.table = { ...ctx.table, log: record };
    });
  }

  /** A standby acknowledges WAL, and the leader polls its PostgreSQL. */
  acknowledged(local: NodeState, standby: NodeId, lsn: bigint): readonly Result[] {
    return this.after(local, actionKey("acknowledged", Number(lsn), this.origins.numberOf(standby)), false, (ctx) => {
      ctx.table = { ...ctx.table, acknowledged: { ...ctx.table.acknowledged, [standby]: lsn } };
      ctx.observe();
    });
  }

  cloned(local: NodeState, log: Wal | null): readonly Result[] {
    return this.after(local, actionKey("cloned", (log?.id ?? -1) + 1, 0), false, (ctx) => ctx.cloned(log));
  }

  /** A coordinator stops waiting for unresponsive nodes. */
  stopWaiting(local: NodeState, mayCrash: boolean): readonly Result[] {
    return this.after(local, actionKey("stop"), mayCrash, (ctx, handleSelfMessages) => {
      const { election } = ctx.state.volatile;
      if (election.stage !== "recruiting") return;
      const volatile = { ...ctx.state.volatile, election: { ...election, awaitAllUntilMs: 0 } };
      ctx.state = { ...ctx.state, volatile };
      ctx.deliver({ kind: "tick" }, handleSelfMessages);
    });
  }

  /** Power-cycles the node. */
  restart(local: NodeState): readonly Result[] {
    const memo = actionKey("restart") * 2;
    const known = this.results[local.id] as Map<number, readonly Result[]>;
    const results = known.get(memo) ?? [this.restarted(local)];
    known.set(memo, results);
    return results;
  }

  /**
   * @param boots increment of the boot number, which is part of the nonces. It matters only if the node has sent an
   * attempt that its own promise does not record. Otherwise no later attempt has the same term, so the nonce can be
   * reused.
   */
  private restarted(local: NodeState, boots = 0): Result {
    const { config, durable } = local.state;
    const [name = "", before = "1"] = config.sidecarStart.split(".");
    const data = { present: true, previousDataKept: false };
    const state = initialState({ ...config, sidecarStart: `${name}.${Number(before) + boots}` }, durable, data, 0);
    const ctx = new NodeStep({ state, postgres: crashed(local.postgres), op: null, clone: null }, this.tree);
    return this.tryAction(ctx, () => ctx.deliver({ kind: "tick" }));
  }

  /**
   * Starts an attempt as if the node had received promises up to `highestPromise` and won its pre-vote. A leader does
   * so only if a member has made a higher promise.
   */
  elect(
    local: NodeState,
    highestPromise: bigint,
    others: readonly NodeId[],
    termMax: bigint,
    mayCrash: boolean,
  ): readonly Result[] {
    const results = this.after(local, actionKey("elect", Number(highestPromise)), mayCrash, (ctx, handleSelfMessages) =>
      beginElection(ctx, highestPromise, others, handleSelfMessages),
    );
    // Drop results that start no election or exceed the search's term limit.
    return results.filter((r) => "broken" in r || (r.local !== local && electionTerm(r) <= termMax));
  }
}

function electionTerm(result: { readonly local: NodeState }): bigint {
  const { election } = result.local.state.volatile;
  const { promise } = result.local.state.durable;
  return election.stage === "recruiting" && election.term > promise.term ? election.term : promise.term;
}

function beginElection(
  ctx: NodeStep,
  highestPromise: bigint,
  others: readonly NodeId[],
  handleSelfMessages: boolean,
): void {
  const { volatile, config } = ctx.state;
  const { leading } = volatile;
  ctx.state = {
    ...ctx.state,
    volatile: {
      ...volatile,
      election: { stage: "idle", notBeforeMs: NEVER, failedAttempts: 0 },
      leading: leading && { ...leading, refusedSinceMs: highestPromise > leading.term ? 0 : null },
    },
  };
  const own = statusOf(ctx.state);
  for (const id of others) {
    const status = {
      ...own,
      node: id,
      incarnation: `${id}-a`,
      sidecarStart: "any",
      promise: highestPromise,
      promises: [],
      seen: [],
      role: "none" as const,
      term: 0n,
      leader: null,
      established: false,
      ledUntil: 0n,
      suspects: 1n << 30n,
      electing: 0n,
      voter: true,
      postgres: "running" as const,
    };
    ctx.state = step(ctx.state, { kind: "peer_status", peer: id, status }, STAMP).state;
  }
  const { election, suspicion } = ctx.state.volatile;
  if (election.stage !== "idle") throw new Error("an election started before the search triggered it");
  // Make the suspicion old enough, and remove any backoff.
  const waiting = {
    ...ctx.state.volatile,
    election: { ...election, notBeforeMs: 0 },
    suspicion: suspicion && { ...suspicion, sinceMs: 0 },
    possibleSinceMs: 0,
    nowMs: NOW,
  };
  ctx.state = { config, durable: ctx.state.durable, volatile: waiting };
  ctx.deliver({ kind: "tick" }, handleSelfMessages);
}
