import type {
  Observation,
  PostgresAction,
  PostgresReport,
  RunningPostgres,
  WalSenderInfo,
} from "../../src/core/messages/postgres.js";
import type { RestartRecord } from "../../src/core/messages/postgres_facts.js";
import type { AdoptionBlocker } from "../../src/core/messages/unmanaged.js";
import { findSelfAckName } from "../../src/core/quorum/enforcement.js";
import { followerName } from "../../src/core/quorum/sync_standby_names.js";
import type { Incarnation, NodeId, NodeIdentity, RulesetRecord } from "../../src/core/ruleset/ruleset.js";
import { compareNumbers } from "../../src/core/ruleset/ruleset.js";
import type { History } from "../../src/core/wal/history.js";
import type { Lsn } from "../../src/core/wal/lsn.js";
import type { Position, Term } from "../../src/core/wal/position.js";
import { comparePositions, formatPosition, isEmptyPosition, POSITION_EMPTY } from "../../src/core/wal/position.js";
import { upstreamSlotName } from "../../src/postgres/replication/relay_slots.js";
import { TailModel } from "./wal_tail.js";

/** One WAL record: a ruleset record, a client write, or the first record of a timeline. */
export interface Entry {
  readonly timeline: Term;
  readonly lsn: Lsn;
  readonly record: RulesetRecord | null;
  readonly write: string | null;
}

/** A data directory beside the one in use. */
export interface Directory {
  readonly name: string;
  readonly system: string;
  log: readonly Entry[];
}

const RECORD_BYTES = 16n;
/** The actions allowed on an unmanaged server. Stopping replication makes it managed. */
const UNMANAGED_ACTIONS: readonly PostgresAction["kind"][] = ["revoke", "observe"];
/** A write that drops the ruleset table. It is replicated like any other write. */
export const RULESETS_DROPPED = "rulesets-dropped";

/** A PostgreSQL server that no sidecar manages yet. */
export interface UnmanagedServer {
  readonly primary: boolean;
  readonly running: boolean;
  readonly objections: readonly AdoptionBlocker[];
}

/**
 * A simple model of PostgreSQL: WAL, connections and settings. Operations take no time, and there is no quorum logic.
 */
export class PostgresModel {
  readonly id: NodeId;
  data: "absent" | "present" = "absent";
  system: string | null = null;
  log: readonly Entry[] = [];
  /** A partially received record after the end of the WAL. The received part fills its segment. */
  partialEntry: Entry | null = null;
  /** The partial record reappears whatever the sidecar does. */
  keepsPartialEntry = false;
  /** The number of records after which replay is paused, or null if all are replayed. */
  replayed: number | null = null;
  /** WAL is received by the sidecar's interim receiver instead of a walreceiver. */
  isInterim = false;
  /** A timeline that the server has switched to without receiving a record of it. */
  emptyTimeline: Term | null = null;
  readonly tail = new TailModel(this);
  running = false;
  /** The processes are stopped, because the leader has no lease. */
  isSuspended = false;
  /** The number of starts, used as the process id. */
  starts = 1;
  /** The term in which the server is a primary. */
  primary: Term | null = null;
  /** `leader` is a relay if `isRelayed` is set. */
  receiver: { readonly leader: NodeId; readonly term: Term; readonly isRelayed?: boolean } | null = null;
  /** The relay slots, by application name. */
  relaySlots: readonly string[] = [];
  streaming = false;
  /** As a standby, the server accepts the connections of its former followers, and sends them no WAL. */
  keepsFollowers = false;
  clientAccess: "open" | "closed" = "closed";
  names = "";
  /** The restart record that a sidecar left for its successor, with the lease expiry. */
  left: RestartRecord | null = null;
  /** Whether the leader writes WAL heartbeat records. Enabled only in scripts that need them. */
  writesWalHeartbeats = false;
  /** A `synchronous_standby_names` value that was set outside the sidecar. */
  foreignNames: string | null = null;
  /** Set while the server is unmanaged, whether running or stopped. */
  foreign: UnmanagedServer | null = null;
  wasAdopted = false;
  /** A rewind has started and not finished. */
  rewindInterrupted = false;
  /** PostgreSQL fails to start. */
  walDamaged = false;
  restoredInPlace = false;
  /** The data directory with damaged WAL that a clone replaced still exists. */
  keepsDamaged = false;
  /** The reported data size, or null if pg_rewind is unavailable. */
  bytes: number | null = null;
  noRewind: string | null = null;
  noClone: string | null = null;
  hasCorruptPages = false;
  /** The first LSN of a witness that has removed older WAL. */
  private walFrom: Lsn | null = null;
  cannotWrite = false;
  /** `on`, `off` or `advancing`. */
  archive = "off";
  rewindsNothing = false;
  /** The timeline of the last checkpoint (design/postgres.md#trap-8). */
  checkpointed: Term = 1n;
  clone: { readonly log: readonly Entry[]; readonly system: string } | null = null;
  directories: readonly Directory[] = [];
  /** The server has an apply delay. Only the report is modeled. */
  isDelayed = false;
  receiverBusy = false;
  /** Replication connections added by the script. */
  readonly extraSenders: WalSenderInfo[] = [];
  /** A false report about the next clone, set by the script. */
  falseCloneReport: { readonly position: Position; readonly systemIdentifier: string } | null = null;
  /** Application names and flushed LSNs of the streaming standbys. */
  readonly senders = new Map<NodeId, Lsn>();
  /** Flushed LSNs of the walsenders whose connection has broken. Each occupies its follower's slot. */
  private readonly orphanedSenders = new Map<NodeId, Lsn>();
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

  /** Null if all WAL is replayed. */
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

  /** A slot admits one connection. PostgreSQL accepts any number without a slot (design/invariants.md#h11). */
  serves(follower: NodeIdentity): boolean {
    if (upstreamSlotName(follower, this.primary ?? 0n, false) === "") return true;
    return this.slots.get(follower.id) === follower.incarnation && !this.orphanedSenders.has(follower.id);
  }

  orphanSender(id: NodeId): void {
    const flushLsn = this.senders.get(id);
    if (flushLsn === undefined) throw new Error(`${id} is not streaming from ${this.id}`);
    this.senders.delete(id);
    this.orphanedSenders.set(id, flushLsn);
  }

  append(timeline: Term, part: { record?: RulesetRecord; write?: string; bytes?: bigint }): Lsn {
    const lsn = (this.log.at(-1)?.lsn ?? 0n) + (part.bytes ?? RECORD_BYTES);
    this.log = [...this.log, { timeline, lsn, record: part.record ?? null, write: part.write ?? null }];
    return lsn;
  }

  stop(): void {
    if (this.running) this.starts++;
    this.running = false;
    this.isSuspended = false;
    this.primary = null;
    this.receiver = null;
    this.streaming = false;
    this.clientAccess = "closed";
    this.senders.clear();
    this.orphanedSenders.clear();
  }

  wipe(): void {
    this.stop();
    this.data = "absent";
    this.system = null;
    this.replaceLog([]);
    this.clone = null;
    this.rewindInterrupted = false;
  }

  /**
   * Whether the server starts no walreceiver yet, or requests WAL that this leader does not have
   * (design/postgres.md#trap-26).
   */
  requestsMissingWal(leader: PostgresModel): boolean {
    const { partialEntry, emptyTimeline } = this;
    if (this.replayLsn !== null && !this.streaming && !this.isInterim) return true;
    if (partialEntry !== null && !this.isInterim) return !leader.log.includes(partialEntry);
    return emptyTimeline !== null && !leader.log.some(({ timeline }) => timeline === emptyTimeline);
  }

  /** Also discards a partial record and an empty timeline. */
  private replaceLog(log: readonly Entry[]): void {
    Object.assign(this, { log, partialEntry: null, emptyTimeline: null });
  }

  /** Receives all further WAL of the leader. Returns false if the local WAL is not a prefix of the leader's. */
  streamFrom(leader: PostgresModel): boolean {
    const prefix = this.log.every((entry, i) => leader.log[i] === entry);
    if (prefix && this.log !== leader.log) this.replaceLog(leader.log);
    return prefix;
  }

  takeNext(source: PostgresModel): void {
    this.log = source.log.slice(0, this.log.length + 1);
  }

  shortenLog(): void {
    this.walFrom = this.position.lsn;
  }

  private get beginning(): { readonly walFrom?: Lsn } {
    return this.walFrom === null ? {} : { walFrom: this.walFrom };
  }

  get usesInterimReceiver(): boolean {
    return this.isInterim && this.replayLsn !== null;
  }

  observation(): Observation {
    const senders: WalSenderInfo[] = [...this.senders, ...this.orphanedSenders].map(([id, flushLsn], i) => ({
      name: followerName(id, this.primary ?? 0n),
      streaming: true,
      flushLsn,
      pid: 100 + i,
    }));
    const { lsn } = this.position;
    const own = this.primary === null ? null : findSelfAckName(this.names);
    if (own !== null) senders.push({ name: own, streaming: true, flushLsn: lsn, pid: 99 });
    const { streaming, receiverBusy, rulesets } = this;
    return {
      flushLsn: lsn,
      replayLsn: this.replayLsn ?? lsn,
      postmasterPid: this.starts,
      streaming,
      receiverBusy,
      rulesets,
      isInterim: this.usesInterimReceiver,
      syncStandbyNames: this.foreignNames,
      senders: [...senders, ...this.extraSenders],
      fetchesWal: this.archive === "advancing" && this.receiver !== null,
      ...(this.cannotWrite && this.receiver !== null ? { cannotWrite: true } : {}),
      ...this.beginning,
    };
  }

  /** What a starting sidecar detects about this server. Null if it is not running or cannot be reattached. */
  found(): RunningPostgres | null {
    const { position, receiver, primary, clientAccess, rulesets, system, left } = this;
    this.left = null;
    if (!this.running || (primary === null && (receiver === null || !this.streaming))) return null;
    const names = this.foreignNames ?? this.names;
    const as =
      primary !== null || receiver === null
        ? ({
            kind: "primary",
            syncStandbyNames: names,
            senders: left?.primary === undefined ? this.observation().senders : [],
            restartRecord: left,
          } as const)
        : ({ kind: "standby", ...receiver } as const);
    const common = {
      history: this.history,
      flushLsn: left?.primary?.quorumLsn ?? position.lsn,
      postmasterPid: this.starts,
      clientAccess,
      rulesets: left?.primary?.rulesets ?? rulesets,
    };
    return { ...common, systemIdentifier: system ?? "?", as };
  }

  /** Executes an action immediately. Returns its report, or undefined for actions without one. */
  execute(op: number, action: PostgresAction, leaderOf: (id: NodeId) => PostgresModel): PostgresReport | undefined {
    if (this.foreign !== null && !UNMANAGED_ACTIONS.includes(action.kind))
      return {
        kind: "failed",
        op,
        reason: `VIOLATION: ${action.kind} of an unmanaged server`,
        data: "present",
      };
    switch (action.kind) {
      case "revoke":
        return this.tail.defer(op, action) ?? this.revoke(op, action);
      case "check_tail":
      case "truncate_tail":
        return this.tail.execute(op, action);
      case "catch_up":
        return this.catchUp(op, leaderOf(action.source), action.position);
      case "follow":
        if (this.tail.isEnabled === true) this.tail.started();
        this.receiver = { leader: action.relay ?? action.leader, term: action.term, isRelayed: "relay" in action };
        this.isInterim = action.interimFrom !== undefined;
        return { kind: "following", op };
      case "set_relayed":
        this.relaySlots = action.nodes.map((id) => followerName(id, action.term));
        return { kind: "relayed_set", op, nodes: action.nodes };
      case "promote":
        return this.promote(op, action);
      case "write_record":
        if (this.refusesRecords)
          return { kind: "failed", op, reason: "no transaction IDs", data: "present", replicatedFault: { hint: "" } };
        return { kind: "record_written", op, lsn: this.write(action) };
      case "set_client_access":
        this.clientAccess = action.open ? "open" : "closed";
        return { kind: "client_access_set", op, open: action.open };
      case "drain":
        this.clientAccess = "closed";
        return { kind: "client_access_set", op, open: false };
      case "restart_primary": {
        if (this.primary === null) return { kind: "failed", op, reason: "not a primary", data: "present" };
        this.clientAccess = "closed";
        this.starts++;
        return {
          kind: "primary_restarted",
          op,
          flushLsn: this.append(this.primary, {}),
          clientAccess: "closed",
          declined: null,
        };
      }
      case "set_names":
        this.names = action.syncStandbyNames;
        this.foreignNames = null;
        return { kind: "names_set", op };
      case "set_followers":
        this.slots = new Map(action.followers.map((f) => [f.id, f.incarnation]));
        return { kind: "followers_set", op };
      case "clone":
        return this.takeClone(
          op,
          leaderOf(action.source ?? action.leader),
          action.fromWitness === true ? action.leader : (action.source ?? action.term),
        );
      case "write_wal_heartbeat":
        if (this.writesWalHeartbeats && this.primary !== null) this.append(this.primary, {});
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
        return running ? { kind: "exited", reason: "emergency fence" } : undefined;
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

  private write({ term, record, effectiveRecords }: Extract<PostgresAction, { kind: "write_record" }>): Lsn {
    const { rulesets } = this;
    const isThere = ({ number }: RulesetRecord) => rulesets.some((r) => compareNumbers(r.number, number) === 0);
    if (!effectiveRecords.every(isThere)) for (const lost of effectiveRecords) this.append(term, { record: lost });
    return this.append(term, { record });
  }

  refusesRecords = false;
  private withoutListener: true | undefined;

  private revoke(
    op: number,
    { restartFirst, acceptsUnreplayed, noRelaySlots, withoutListener }: Extract<PostgresAction, { kind: "revoke" }>,
  ): PostgresReport {
    if (this.data === "absent") return { kind: "failed", op, reason: "there is no data directory", data: "absent" };
    if (this.rewindInterrupted)
      return { kind: "failed", op, reason: "VIOLATION: partially rewound data was started", data: "present" };
    if (this.walDamaged) {
      const obstacle = this.keepsDamaged ? "earlier data is kept" : null;
      const walDamage = {
        detail: "no checkpoint record",
        systemIdentifier: this.system ?? "?",
        blocker: obstacle,
        restored: this.restoredInPlace,
      };
      return { kind: "failed", op, reason: "PostgreSQL did not start", data: "present", walDamage };
    }
    if (noRelaySlots !== true) this.relaySlots = [];
    this.wasAdopted ||= this.foreign !== null;
    this.foreign = null;
    if (
      this.primary !== null ||
      !this.running ||
      this.withoutListener !== withoutListener ||
      (restartFirst && (this.partialEntry ?? this.emptyTimeline) !== null)
    ) {
      this.stop();
      this.emptyTimeline = null;
      if (restartFirst && !this.keepsPartialEntry) this.partialEntry = null;
    } else this.receiver = null;
    this.withoutListener = withoutListener;
    this.tail.started();
    if (acceptsUnreplayed !== true) this.replayed = null;
    const { position, rulesets, clientAccess, partialEntry, emptyTimeline, replayLsn } = this;
    const beyond = {
      ...(replayLsn === null ? {} : { replayLsn }),
      ...(partialEntry === null ? {} : { partialRecord: true as const }),
      ...(emptyTimeline === null ? {} : { emptyTimelines: [emptyTimeline] }),
      ...(this.isDelayed ? { delayed: true as const } : {}),
      ...this.beginning,
    };
    const rejoinFields =
      this.bytes === null
        ? {}
        : {
            rejoinOptions: {
              bytes: this.bytes,
              noRewind: this.noRewind,
              noClone: this.noClone,
              hasArchive: this.archive !== "off",
              history: this.history,
            },
          };
    return {
      kind: "revoked",
      op,
      position,
      rulesets,
      systemIdentifier: this.system ?? "?",
      clientAccess,
      ...beyond,
      ...rejoinFields,
    };
  }

  /** Stops PostgreSQL. The data directory is unusable until the rewind finishes. */
  beginRewind(): void {
    this.stop();
    this.rewindInterrupted = true;
  }

  /** If the source has no checkpoint of its own timeline, pg_rewind changes nothing and reports success (design/postgres.md#trap-8). */
  private rewind(op: number, leader: PostgresModel): PostgresReport {
    if (leader.primary === null)
      return { kind: "failed", op, reason: `${leader.id} is not a primary`, data: "present" };
    if (leader.checkpointed === leader.primary && !this.rewindsNothing) this.replaceLog(leader.log);
    this.rewindInterrupted = false;
    return { kind: "rewound", op };
  }

  /**
   * Streams up to a position from a standby that has stopped replication. Fails if the local WAL is not a prefix of the
   * source's.
   */
  private catchUp(op: number, source: PostgresModel, to: Position): PostgresReport {
    if (!(source.running || source.tail.servesWal) || !this.log.every((entry, i) => source.log[i] === entry))
      return { kind: "failed", op, reason: `${this.id} cannot stream from ${source.id}`, data: this.data };
    if (source.walFrom !== null && source.walFrom > this.position.lsn)
      return { kind: "failed", op, reason: `${source.id} has removed the WAL that ${this.id} needs`, data: this.data };
    this.replayed = null;
    this.log = source.log.filter((e) => comparePositions({ timeline: e.timeline, lsn: e.lsn }, to) <= 0);
    const { position, rulesets, clientAccess } = this;
    return { kind: "caught_up", op, position, rulesets, systemIdentifier: this.system ?? "?", clientAccess };
  }

  private promote(op: number, action: Extract<PostgresAction, { kind: "promote" }>): PostgresReport {
    if (action.bootstrapping && isEmptyPosition(action.position)) {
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
      const reason = `position is ${formatPosition(this.position)}, expected ${formatPosition(action.position)}`;
      return { kind: "failed", op, reason, data: this.data };
    }
    this.slots = new Map(action.followers.map((f) => [f.id, f.incarnation]));
    this.names = action.syncStandbyNames;
    this.foreignNames = null;
    this.clientAccess = "closed";
    this.primary = action.term;
    this.tail.isInProduction = true;
    this.append(action.term, {});
    return { kind: "promoted", op, history: this.history, systemIdentifier: this.system ?? "?" };
  }

  private takeClone(op: number, from: PostgresModel, as: Term | NodeId): PostgresReport {
    const failed = { kind: "failed", op, data: this.data } as const;
    if (this.noClone !== null) return { ...failed, reason: this.noClone };
    if (from.hasCorruptPages) return { ...failed, reason: `${from.id} has corrupt pages`, sourceIsCorrupt: true };
    if (from.primary !== as && from.id !== as) return { ...failed, reason: `${from.id} does not lead term ${as}` };
    this.clone = { log: from.log, system: from.system ?? "?" };
    const reported = this.falseCloneReport ?? { position: from.position, systemIdentifier: this.clone.system };
    this.falseCloneReport = null;
    return { kind: "cloned", op, ...reported };
  }

  private swap(op: number, keepDamaged: boolean): PostgresReport {
    if (this.clone === null) return { kind: "failed", op, reason: "there is no clone", data: this.data };
    if (this.walDamaged && (!keepDamaged || this.keepsDamaged))
      return { kind: "failed", op, reason: "VIOLATION: data with damaged WAL would be deleted", data: this.data };
    this.keepsDamaged ||= keepDamaged;
    this.walDamaged = false;
    this.stop();
    this.replaceLog(this.clone.log);
    this.rewindInterrupted = false;
    this.system = this.clone.system;
    this.data = "present";
    this.clone = null;
    return { kind: "swapped", op };
  }
}
