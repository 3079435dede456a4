import { LSN_ZERO, type Lsn, maxLsn } from "../../core/log/lsn.js";
import type { Observation, SenderSeen } from "../../core/messages/postgres.js";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import { answersSignalZero } from "../../platform/proc_table.js";
import { type LeaderView, observeLeader, observeStandby, type StandbyView } from "../replication/observe.js";
import { isGate } from "../replication/sync_names.js";
import { readRulesets, rulesetsEnd } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";

/** Checking a process takes about a microsecond, a hundredth of a query. */
const EVERY_MS = 5;

/**
 * Detects the exit of a walsender, which means that its follower disconnected. PostgreSQL sends no notification for
 * this.
 */
class WalsenderWatch {
  private timer: NodeJS.Timeout | null = null;

  constructor(private readonly gone: () => void) {}

  /** Watches these processes until one exits. Those that have already exited are ignored. */
  watch(pids: readonly number[]): void {
    this.stop();
    const running = pids.filter(answersSignalZero);
    if (running.length === 0) return;
    this.timer = setInterval(() => {
      if (running.every(answersSignalZero)) return;
      this.stop();
      this.gone();
    }, EVERY_MS);
  }

  stop(): void {
    if (this.timer !== null) clearInterval(this.timer);
    this.timer = null;
  }
}

/**
 * An interval up to this means that a decision is waiting for an observation. Maintenance runs only at longer
 * intervals.
 */
const DECISION_PACE_MS = 30;
/** A lost or orphaned slot can wait this long. */
const MAINTAIN_EVERY_MS = 2_000;
/** How often a follower reads the rulesets. It only reports them to other nodes and bases no decision on them. */
const RULESETS_EVERY_MS = 1_000;

/** A slower response means that PostgreSQL is hung or the host is overloaded. Either is reported to the core. */
const UNANSWERED_MS = 250;

/** Polls the running server at the interval that the core requests, which is short while a decision is pending. */
export class Observer {
  private readonly current: () => Instance | null;
  private readonly seen: (observation: Observation) => void;
  private readonly unanswered: (ms: number) => void;
  private readonly maintain: (instance: Instance, as: "leader" | "follower") => Promise<void>;
  private everyMs = 1000;
  private as: "leader" | "follower" | "idle" = "idle";
  private timer: NodeJS.Timeout | null = null;
  private looking = false;
  private again = false;
  private maintainedMs = Number.NEGATIVE_INFINITY;
  private rulesets: RulesetsSeen | null = null;
  private closely = false;
  private readonly connections = new WalsenderWatch(() => void this.look());

  constructor(
    current: () => Instance | null,
    seen: (observation: Observation) => void,
    unanswered: (ms: number) => void,
    maintain: (instance: Instance, as: "leader" | "follower") => Promise<void>,
    /** Called with each observation of a primary. Must not block. */
    private readonly viewed: (instance: Instance, view: LeaderView) => void = () => undefined,
  ) {
    this.current = current;
    this.seen = seen;
    this.unanswered = unanswered;
    this.maintain = maintain;
  }

  pace(everyMs: number, as: "leader" | "follower" | "idle", closely: boolean): void {
    this.everyMs = everyMs;
    this.as = as;
    this.closely = closely;
    if (as === "idle") this.pause();
    else void this.look();
  }

  pause(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    this.connections.stop();
  }

  stop(): void {
    this.as = "idle";
    this.pause();
  }

  private async look(): Promise<void> {
    // The core changed the interval during a poll, so poll again immediately afterwards.
    if (this.looking) {
      this.again = true;
      return;
    }
    this.looking = true;
    this.pause();
    const instance = this.current();
    const as = this.as;
    try {
      if (instance !== null && as !== "idle") {
        const observation = await this.lookAs(as, instance);
        if (observation !== null && this.as === as && this.current() === instance) {
          this.seen(observation);
          if (this.closely) this.connections.watch(observation.senders.map(({ pid }) => pid));
        }
        if (this.everyMs > DECISION_PACE_MS) await this.maintainNow(instance, as);
      }
    } catch {
      // The session was lost, or the server changed its role during the query. The instance reports lost sessions, and
      // the next poll observes the new state.
    } finally {
      this.looking = false;
    }
    if (this.as === "idle") return;
    const pause = this.again ? 0 : this.everyMs;
    this.again = false;
    this.timer = setTimeout(() => void this.look(), pause);
  }

  private async lookAs(as: "leader" | "follower", instance: Instance): Promise<Observation | null> {
    const late = setTimeout(() => {
      if (this.as === as && this.current() === instance) this.unanswered(UNANSWERED_MS);
    }, UNANSWERED_MS);
    try {
      return await (as === "leader" ? this.lookAtLeader(instance) : this.lookAtStandby(instance));
    } finally {
      clearTimeout(late);
    }
  }

  private async lookAtLeader(instance: Instance): Promise<Observation> {
    const view = await observeLeader(instance.observer);
    this.viewed(instance, view);
    return leaderSeen(instance, view);
  }

  private async lookAtStandby(instance: Instance): Promise<Observation | null> {
    const observation = await standbySeen(instance);
    return observation === null ? null : { ...observation, rulesets: await this.replayedRulesets(instance) };
  }

  /** Reads the whole table only when its last row has changed, since the table grows without bound. */
  private async replayedRulesets(instance: Instance): Promise<readonly RulesetRecord[] | null> {
    const nowMs = performance.now();
    const before = this.rulesets?.instance === instance ? this.rulesets : null;
    if (before !== null && nowMs - before.atMs < RULESETS_EVERY_MS) return null;
    const end = await rulesetsEnd(instance.observer);
    const changed = end !== null && end !== before?.end;
    const read = changed ? await readRulesets(instance.observer) : null;
    this.rulesets = { instance, end: changed && read?.kind !== "rows" ? (before?.end ?? null) : end, atMs: nowMs };
    return read?.kind === "rows" ? read.rows : null;
  }

  private async maintainNow(instance: Instance, as: "leader" | "follower"): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.maintainedMs < MAINTAIN_EVERY_MS) return;
    this.maintainedMs = nowMs;
    await this.maintain(instance, as);
  }
}

function leaderSeen(instance: Instance, view: LeaderView): Observation {
  return {
    flushLsn: view.flushLsn,
    replayLsn: null,
    postmasterPid: instance.running.pid,
    streaming: false,
    receiverBusy: false,
    // A barrier means that the sidecar is changing the value.
    syncStandbyNames: isGate(view.names) ? null : view.names,
    senders: sendersOf(view),
    rulesets: null,
  };
}

export function sendersOf({ walsenders }: LeaderView): readonly SenderSeen[] {
  return walsenders.flatMap((w) => {
    // A connection without a slot may be a follower's second one, and does not count:
    // docs/development/postgres.md#trap-17
    if (w.flushLsn === null || w.slot === null) return [];
    return [{ name: w.applicationName, streaming: w.state === "streaming", flushLsn: w.flushLsn, pid: w.backendPid }];
  });
}

/** Uses the highest LSN, because a new walreceiver starts at the beginning of a segment, below the replay LSN. */
export function standbyFlushLsn(view: StandbyView): Lsn {
  const known = [view.walreceiver?.flushedLsn, view.receiveLsn, view.replayLsn].filter((lsn) => lsn != null);
  return known.reduce((a, b) => maxLsn(a, b), LSN_ZERO);
}

interface RulesetsSeen {
  readonly instance: Instance;
  readonly end: string | null;
  readonly atMs: number;
}

async function standbySeen(instance: Instance): Promise<Omit<Observation, "rulesets"> | null> {
  const view = await observeStandby(instance.observer);
  const flushLsn = standbyFlushLsn(view);
  if (flushLsn === LSN_ZERO) return null;
  return {
    flushLsn,
    replayLsn: view.replayLsn,
    postmasterPid: instance.running.pid,
    streaming: view.walreceiver?.status === "streaming",
    receiverBusy: view.receiverBusy,
    syncStandbyNames: null,
    senders: [],
  };
}
