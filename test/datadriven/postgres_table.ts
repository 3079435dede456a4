import type { History } from "../../src/core/log/history.js";
import type { Lsn } from "../../src/core/log/lsn.js";
import type { Position, Term } from "../../src/core/log/position.js";
import { comparePositions, formatPosition, isEmptyPosition, POSITION_EMPTY } from "../../src/core/log/position.js";
import type {
  FoundPostgres,
  Observation,
  PostgresAction,
  PostgresReport,
  SenderSeen,
} from "../../src/core/messages/postgres.js";
import type { RestartRecord } from "../../src/core/messages/postgres_facts.js";
import type { Objection } from "../../src/core/messages/unadopted.js";
import { ownCopyIn } from "../../src/core/quorum/enforcement.js";
import { followerName } from "../../src/core/quorum/sync_standby_names.js";
import type { Incarnation, NodeId, RulesetRecord } from "../../src/core/ruleset/ruleset.js";
import { compareNumbers } from "../../src/core/ruleset/ruleset.js";

/** One WAL record: a ruleset record, a client's write, or the one that opens a timeline. */
export interface Entry {
  readonly timeline: Term;
  readonly lsn: Lsn;
  readonly record: RulesetRecord | null;
  readonly write: string | null;
}

const RECORD_BYTES = 16n;
/** What a Postgres may be asked that no sidecar has taken over: the standstill takes it over. */
const HARMLESS: readonly PostgresAction["kind"][] = ["revoke", "observe"];
/** This write drops the table of rulesets. It is in the WAL like any other. */
export const RULESETS_DROPPED = "rulesets-dropped";

/** A Postgres that no sidecar has taken over. */
export interface Foreign {
  readonly primary: boolean;
  readonly running: boolean;
  readonly objections: readonly Objection[];
}

/** A simple model of Postgres: its log, its connections and its settings. Operations take no time, and it knows no quorum. */
export class PostgresTable {
  readonly id: NodeId;
  data: "absent" | "present" = "absent";
  system: string | null = null;
  log: readonly Entry[] = [];
  /** The record behind the log, of which a part is there that fills its segment. */
  partOf: Entry | null = null;
  /** Whatever the sidecar does, the part is there again. */
  keepsPart = false;
  /** Replay is stopped after so many records of the log; null: all are replayed. */
  replayed: number | null = null;
  /** The sidecar receives, and not a walreceiver. */
  isInterim = false;
  /** The timeline that it has taken over without a record. */
  emptyTimeline: Term | null = null;
  running = false;
  /** Number of its starts, from which its process id is made. */
  starts = 1;
  /** The term under which it is a primary. */
  primary: Term | null = null;
  receiver: { readonly leader: NodeId; readonly term: Term } | null = null;
  streaming = false;
  door: "open" | "shut" = "shut";
  names = "";
  /** The record that a sidecar has left for the next one, with the end of its lease. */
  left: RestartRecord | null = null;
  /** Whether the leader's small WAL record was written. Only scripts that need it show it. */
  nudged = false;
  /** The names that another program has set, without the sidecar. */
  foreignNames: string | null = null;
  /** Set while it runs as it did before Quorate, or is stopped as another program left it. */
  foreign: Foreign | null = null;
  wasAdopted = false;
  /** A rewind has begun and not ended. */
  torn = false;
  /** Postgres does not start. */
  walDamaged = false;
  /** Data with damaged WAL that a clone has replaced is still there. */
  keepsDamaged = false;
  /** The reported size of its data; null if Postgres has no pg_rewind. */
  bytes: number | null = null;
  noRewind: string | null = null;
  noClone: string | null = null;
  hasCorruptPages = false;
  /** Where the log of a witness begins that does not hold the whole of it. */
  private walFrom: Lsn | null = null;
  cannotWrite = false;
  rewindsNothing = false;
  /** The timeline of its last checkpoint (docs/development/postgres.md#trap-8). */
  checkpointed: Term = 1n;
  clone: { readonly log: readonly Entry[]; readonly system: string } | null = null;
  receiverBusy = false;
  /** Connections that the script has added. */
  readonly strangers: SenderSeen[] = [];
  /** A false report about the next clone, set by the script. */
  cloneSaid: { readonly position: Position; readonly systemIdentifier: string } | null = null;
  /** Application names and flushed LSNs of the standbys that stream from it. */
  readonly senders = new Map<NodeId, Lsn>();
  /** The followers that have a slot, each with its incarnation. */
  private slots = new Map<NodeId, Incarnation>();

  constructor(id: NodeId) {
    this.id = id;
  }

  get position(): Position {
    const last = this.log.at(-1);
    return last === undefined ? POSITION_EMPTY : { timeline: last.timeline, lsn: last.lsn };
  }

  get rulesets(): RulesetRecord[] {
    const replayed = this.log.slice(0, this.replayed ?? undefined);
    const dropped = replayed.findLastIndex((e) => e.write === RULESETS_DROPPED);
    return replayed.slice(dropped + 1).flatMap((e) => (e.record === null ? [] : [e.record]));
  }

  /** Null: it has replayed its whole log. */
  private get replayLsn(): Lsn | null {
    const { replayed, log } = this;
    return replayed === null || replayed >= log.length ? null : (log[replayed - 1]?.lsn ?? 0n);
  }

  get history(): History {
    const ends = new Map<Term, Lsn>();
    for (const entry of this.log) ends.set(entry.timeline, entry.lsn);
    const timeline = this.primary ?? this.position.timeline;
    const ancestors = [...ends].filter(([t]) => t < timeline).map(([t, end]) => ({ timeline: t, end }));
    return { timeline, ancestors };
  }

  serves(id: NodeId, incarnation: Incarnation): boolean {
    return this.slots.get(id) === incarnation;
  }

  append(timeline: Term, part: { record?: RulesetRecord; write?: string; bytes?: bigint }): Lsn {
    const lsn = (this.log.at(-1)?.lsn ?? 0n) + (part.bytes ?? RECORD_BYTES);
    this.log = [...this.log, { timeline, lsn, record: part.record ?? null, write: part.write ?? null }];
    return lsn;
  }

  stop(): void {
    if (this.running) this.starts++;
    this.running = false;
    this.primary = null;
    this.receiver = null;
    this.streaming = false;
    this.door = "shut";
    this.senders.clear();
  }

  wipe(): void {
    this.stop();
    this.data = "absent";
    this.system = null;
    this.replaceLog([]);
    this.clone = null;
    this.torn = false;
  }

  /** Whether it starts no walreceiver yet, or asks for WAL that this leader does not have (docs/development/postgres.md#trap-26). */
  asksInVain(leader: PostgresTable): boolean {
    const { partOf, emptyTimeline } = this;
    if (this.replayLsn !== null && !this.streaming && !this.isInterim) return true;
    if (partOf !== null && !this.isInterim) return !leader.log.includes(partOf);
    return emptyTimeline !== null && !leader.log.some(({ timeline }) => timeline === emptyTimeline);
  }

  /** Nothing is left of what was behind the old one. */
  private replaceLog(log: readonly Entry[]): void {
    Object.assign(this, { log, partOf: null, emptyTimeline: null });
  }

  /** Receives all WAL that the leader has beyond this log. False if this log is no part of the leader's. */
  streamFrom(leader: PostgresTable): boolean {
    const prefix = this.log.every((entry, i) => leader.log[i] === entry);
    if (prefix && this.log !== leader.log) this.replaceLog(leader.log);
    return prefix;
  }

  takeNext(source: PostgresTable): void {
    this.log = source.log.slice(0, this.log.length + 1);
  }

  shortenLog(): void {
    this.walFrom = this.position.lsn;
  }

  private get beginning(): { readonly walFrom?: Lsn } {
    return this.walFrom === null ? {} : { walFrom: this.walFrom };
  }

  observation(): Observation {
    const senders: SenderSeen[] = [...this.senders].map(([id, flushLsn], i) => ({
      name: followerName(id, this.primary ?? 0n),
      streaming: true,
      flushLsn,
      pid: 100 + i,
    }));
    const { lsn } = this.position;
    const own = this.primary === null ? null : ownCopyIn(this.names);
    if (own !== null) senders.push({ name: own, streaming: true, flushLsn: lsn, pid: 99 });
    const { streaming, receiverBusy, rulesets } = this;
    return {
      flushLsn: lsn,
      replayLsn: this.replayLsn ?? lsn,
      postmasterPid: this.starts,
      streaming,
      receiverBusy,
      rulesets,
      syncStandbyNames: this.foreignNames,
      senders: [...senders, ...this.strangers],
      ...(this.cannotWrite && this.receiver !== null ? { cannotWrite: true } : {}),
      ...this.beginning,
    };
  }

  /** The report of a starting sidecar about this Postgres; null if none runs, or if it cannot be adopted. */
  found(): FoundPostgres | null {
    const { position, receiver, primary, door, rulesets, system, left } = this;
    this.left = null;
    if (!this.running || (primary === null && (receiver === null || !this.streaming))) return null;
    const names = this.foreignNames ?? this.names;
    const as =
      primary !== null || receiver === null
        ? ({ kind: "primary", syncStandbyNames: names, senders: this.observation().senders, left } as const)
        : ({ kind: "standby", ...receiver } as const);
    const common = { history: this.history, flushLsn: position.lsn, postmasterPid: this.starts, door, rulesets };
    return { ...common, systemIdentifier: system ?? "?", as };
  }

  /** Carries out an action at once. Returns its report; undefined for actions without one. */
  carryOut(op: number, action: PostgresAction, leaderOf: (id: NodeId) => PostgresTable): PostgresReport | undefined {
    if (this.foreign !== null && !HARMLESS.includes(action.kind))
      return {
        kind: "failed",
        op,
        reason: `VIOLATION: ${action.kind} of a Postgres that is not adopted`,
        data: "present",
      };
    switch (action.kind) {
      case "revoke":
        return this.revoke(op, action);
      case "catch_up":
        return this.catchUp(op, leaderOf(action.source), action.position);
      case "follow":
        this.receiver = { leader: action.leader, term: action.term };
        this.isInterim = action.interimFrom !== undefined;
        return { kind: "following", op };
      case "promote":
        return this.promote(op, action);
      case "write_record":
        return { kind: "record_written", op, lsn: this.write(action) };
      case "set_door":
        this.door = action.open ? "open" : "shut";
        return { kind: "door_set", op, open: action.open };
      case "drain":
        this.door = "shut";
        return { kind: "door_set", op, open: false };
      case "set_names":
        this.names = action.syncStandbyNames;
        this.foreignNames = null;
        return { kind: "names_set", op };
      case "set_followers":
        this.slots = new Map(action.followers.map((f) => [f.id, f.incarnation]));
        return { kind: "followers_set", op };
      case "clone":
        return this.growClone(op, leaderOf(action.source ?? action.leader), action.source ?? action.term);
      case "write_wal_heartbeat":
        if (this.nudged && this.primary !== null) this.append(this.primary, {});
        return undefined;
      case "cancel_clone":
        this.clone = null;
        return undefined;
      case "swap":
        return this.swap(op, action.keepDamaged === true);
      case "rewind":
        return this.rewind(op, leaderOf(action.leader));
      case "checkpoint":
        if (this.primary !== null) this.checkpointed = this.primary;
        return { kind: "checkpointed", op };
      case "emergency_fence": {
        const { running } = this;
        this.stop();
        return running ? { kind: "exited", reason: "its emergency fence" } : undefined;
      }
      case "fence":
        this.stop();
        return { kind: "fenced", op };
      case "stop":
        this.stop();
        return { kind: "stopped", op };
      default:
        return undefined;
    }
  }

  private write({ term, record, recordsInForce }: Extract<PostgresAction, { kind: "write_record" }>): Lsn {
    const { rulesets } = this;
    const isThere = ({ number }: RulesetRecord) => rulesets.some((r) => compareNumbers(r.number, number) === 0);
    if (!recordsInForce.every(isThere)) for (const lost of recordsInForce) this.append(term, { record: lost });
    return this.append(term, { record });
  }

  private revoke(
    op: number,
    { afresh, acceptsUnreplayed }: Extract<PostgresAction, { kind: "revoke" }>,
  ): PostgresReport {
    if (this.data === "absent") return { kind: "failed", op, reason: "there is no data directory", data: "absent" };
    if (this.torn) return { kind: "failed", op, reason: "VIOLATION: what a rewind left was started", data: "present" };
    if (this.walDamaged) {
      const obstacle = this.keepsDamaged ? "earlier data is kept" : null;
      const walDamage = { detail: "no checkpoint record", systemIdentifier: this.system ?? "?", obstacle };
      return { kind: "failed", op, reason: "Postgres did not start", data: "present", walDamage };
    }
    this.wasAdopted ||= this.foreign !== null;
    this.foreign = null;
    if (this.primary !== null || !this.running || (afresh && (this.partOf ?? this.emptyTimeline) !== null)) {
      this.stop();
      this.emptyTimeline = null;
      if (afresh && !this.keepsPart) this.partOf = null;
    } else this.receiver = null;
    this.running = true;
    if (acceptsUnreplayed !== true) this.replayed = null;
    const { position, rulesets, door, partOf, emptyTimeline, replayLsn } = this;
    const beyond = {
      ...(replayLsn === null ? {} : { replayLsn }),
      ...(partOf === null ? {} : { partialRecord: true as const }),
      ...(emptyTimeline === null ? {} : { emptyTimelines: [emptyTimeline] }),
      ...this.beginning,
    };
    const means =
      this.bytes === null
        ? {}
        : { rejoinOptions: { bytes: this.bytes, noRewind: this.noRewind, noClone: this.noClone } };
    return { kind: "revoked", op, position, rulesets, systemIdentifier: this.system ?? "?", door, ...beyond, ...means };
  }

  /** A rewind begins: Postgres stops, and its directory is no log until the rewind is done. */
  beginRewind(): void {
    this.stop();
    this.torn = true;
  }

  /** If the source has no checkpoint of its own timeline, pg_rewind changes nothing and reports success (docs/development/postgres.md#trap-8). */
  private rewind(op: number, leader: PostgresTable): PostgresReport {
    if (leader.primary === null) return { kind: "failed", op, reason: `${leader.id} is no primary`, data: "present" };
    if (leader.checkpointed === leader.primary && !this.rewindsNothing) this.replaceLog(leader.log);
    this.torn = false;
    return { kind: "rewound", op };
  }

  /** Streams from a standby that stands still, up to a position. Fails if this log is no part of the source's. */
  private catchUp(op: number, source: PostgresTable, to: Position): PostgresReport {
    if (!source.running || !this.log.every((entry, i) => source.log[i] === entry))
      return { kind: "failed", op, reason: `${this.id} cannot stream from ${source.id}`, data: this.data };
    if (source.walFrom !== null && source.walFrom > this.position.lsn)
      return { kind: "failed", op, reason: `${source.id} has removed the WAL that ${this.id} needs`, data: this.data };
    this.replayed = null;
    this.log = source.log.filter((e) => comparePositions({ timeline: e.timeline, lsn: e.lsn }, to) <= 0);
    const { position, rulesets, door } = this;
    return { kind: "caught_up", op, position, rulesets, systemIdentifier: this.system ?? "?", door };
  }

  private promote(op: number, action: Extract<PostgresAction, { kind: "promote" }>): PostgresReport {
    if (action.founding && isEmptyPosition(action.position)) {
      if (this.wasAdopted)
        return { kind: "failed", op, reason: "VIOLATION: initdb over adopted data", data: "present" };
      this.wipe();
      this.data = "present";
      this.running = true;
      this.system = `system-${this.id}-${action.term}`;
      this.append(1n, {});
    } else if (this.replayLsn !== null) {
      return { kind: "failed", op, reason: "VIOLATION: promoted before the end of replay", data: "present" };
    } else if (comparePositions(this.position, action.position) !== 0) {
      const reason = `stands at ${formatPosition(this.position)}, not at ${formatPosition(action.position)}`;
      return { kind: "failed", op, reason, data: this.data };
    }
    this.slots = new Map(action.followers.map((f) => [f.id, f.incarnation]));
    this.names = action.syncStandbyNames;
    this.foreignNames = null;
    this.door = "shut";
    this.primary = action.term;
    this.append(action.term, {});
    return { kind: "promoted", op, history: this.history, systemIdentifier: this.system ?? "?" };
  }

  private growClone(op: number, from: PostgresTable, as: Term | NodeId): PostgresReport {
    const failed = { kind: "failed", op, data: this.data } as const;
    if (this.noClone !== null) return { ...failed, reason: this.noClone };
    if (from.hasCorruptPages) return { ...failed, reason: `${from.id} has corrupt pages`, sourceIsCorrupt: true };
    if (from.primary !== as && from.id !== as) return { ...failed, reason: `${from.id} does not lead term ${as}` };
    this.clone = { log: from.log, system: from.system ?? "?" };
    const said = this.cloneSaid ?? { position: from.position, systemIdentifier: this.clone.system };
    this.cloneSaid = null;
    return { kind: "cloned", op, ...said };
  }

  private swap(op: number, keepDamaged: boolean): PostgresReport {
    if (this.clone === null) return { kind: "failed", op, reason: "there is no clone", data: this.data };
    if (this.walDamaged && (!keepDamaged || this.keepsDamaged))
      return { kind: "failed", op, reason: "VIOLATION: data with damaged WAL would be deleted", data: this.data };
    this.keepsDamaged ||= keepDamaged;
    this.walDamaged = false;
    this.stop();
    this.replaceLog(this.clone.log);
    this.torn = false;
    this.system = this.clone.system;
    this.data = "present";
    this.clone = null;
    return { kind: "swapped", op };
  }
}
