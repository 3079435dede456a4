import type { Event } from "../../src/core/messages/events.js";
import type { NodeStatus } from "../../src/core/messages/nodes.js";
import type { PostgresAction } from "../../src/core/messages/postgres.js";
import type { InitialRuleset, NodeId } from "../../src/core/ruleset/ruleset.js";
import type { Durable } from "../../src/core/state/durable.js";
import { initialDurable } from "../../src/core/state/durable.js";
import type { State } from "../../src/core/state/state.js";
import { initialState } from "../../src/core/state/state.js";
import { statusOf } from "../../src/core/status/status.js";
import type { Lsn } from "../../src/core/wal/lsn.js";
import type { Term } from "../../src/core/wal/position.js";
import { Loop } from "../../src/sidecar/event_loop/loop.js";
import type { Recorder } from "../../src/sidecar/event_loop/record.js";
import { dropImpossiblePromise } from "../../src/sidecar/state_files/migrate.js";
import type { CallKind } from "../unit/sidecar/event_loop/call_kinds.js";
import { releaseCommits } from "./clients.js";
import type { Call } from "./fault_injection.js";
import { alterRequest } from "./fault_injection.js";
import { checkCluster, exemptForceRemovedWrites } from "./invariants.js";
import type { Machine, Message, PendingCommit } from "./machine.js";
import { Clock } from "./manual_clock.js";
import type { Request } from "./message_text.js";
import { actionText, answerText, requestText } from "./message_text.js";
import type { Entry } from "./postgres_model.js";
import { PostgresModel } from "./postgres_model.js";
import { streamFromRelay } from "./relay.js";
import { executeAction } from "./restore.js";
import { configOf, DETECT_MS } from "./sidecar_config.js";
import { portsOf } from "./sidecar_ports.js";
import { isEqual } from "./statuses.js";
import { unmanagedReport } from "./unmanaged.js";

const STEPS_MAX = 20_000;
/** Operations that are omitted from the trace. */
const UNTRACED_ACTIONS = ["observe", "write_wal_heartbeat", "checkpoint"];
/** Operations that complete while the server is suspended. */
const SESSIONLESS_ACTIONS = ["observe", "reattach", "emergency_fence", "revoke"];

/**
 * Simulated machines that run the real loop, with a network and clients. A script controls all events and their timing.
 */
export class ScriptedCluster {
  readonly clock = new Clock();
  readonly machines = new Map<NodeId, Machine>();
  readonly trace: string[] = [];
  readonly messages: Message[] = [];
  readonly delivered: Message[] = [];
  readonly cuts = new Set<string>();
  /** Messages and operations that the script holds back: `promote n1->n2`, `pg n1 swap`, `wal n1->n2`. */
  readonly holds = new Set<string>();
  readonly crafted = new Map<string, Entry>();
  /** The acknowledged writes, each with its term. */
  readonly acknowledged = new Map<string, Term>();
  /** The nodes that have led each term. */
  readonly leaders = new Map<Term, readonly NodeId[]>();
  readonly forceRemoved = new Set<NodeId>();
  /** Acknowledged, but lost by a forced removal or by a fault that the policy does not tolerate. */
  readonly forfeited = new Set<string>();
  readonly unacknowledged = new Map<string, PendingCommit>();
  /** Creates the recorder for a starting loop. */
  recorderOf: (initial: State) => Recorder | null = () => null;
  /** Acknowledgements that have not reached the leader, while `ack A->B` is held. */
  readonly acksInFlight = new Map<string, Lsn>();
  /**
   * Which observers leaders serve: the spare nodes, or those that an operator requested. If not null, wiped nodes also
   * rejoin.
   */
  admitObservers: "spares" | "asked" | null = null;
  private readonly calls = new Map<string, Call>();
  /** The last status sent over each link, and the start of the sidecar that received it. */
  private readonly sentStatuses = new Map<string, { readonly sidecarStart: string; readonly status: NodeStatus }>();
  private readonly violations = new Set<string>();
  private next = 1;

  machine(id: NodeId): Machine {
    const found = this.machines.get(id);
    if (found === undefined) throw new Error(`unknown node ${id}`);
    return found;
  }

  add(id: NodeId, initial: InitialRuleset, leases = false, progress = false): void {
    const postgres = new PostgresModel(id);
    postgres.writesWalHeartbeats = progress;
    const time = { leases, progress, frozen: false, detectMs: DETECT_MS, clockRate: 1 };
    const rest = { ...time, incarnations: 1, boots: 0, diskHangs: false, operations: [], lastObservation: "" };
    this.machines.set(id, {
      id,
      postgres,
      initial,
      disk: null,
      loop: null,
      waitingPersist: null,
      left: null,
      watchdogStale: false,
      place: "home",
      ...rest,
    });
  }

  print(line: string): void {
    this.trace.push(line);
  }

  durableOf(machine: Machine): Durable {
    machine.disk ??= initialDurable("shop", machine.id, `${machine.id}-${"abcdef"[machine.incarnations - 1]}`);
    return machine.disk;
  }

  start(machine: Machine): void {
    if (machine.loop !== null) throw new Error(`${machine.id} is already running`);
    machine.boots++;
    // Before the first step, the adapter inspects a running server or stops it.
    const foreign = machine.postgres.foreign !== null;
    const found = foreign ? null : machine.postgres.found();
    if (found === null && !foreign) machine.postgres.stop();
    const { rewindInterrupted } = machine.postgres;
    const data = {
      present: machine.postgres.data === "present",
      previousDataKept: false,
      rewindIncomplete: rewindInterrupted,
      ...(machine.known && { known: machine.known }),
      // After the adoption, the state file records the data.
      ...(this.durableOf(machine).hadData ? {} : unmanagedReport(machine.postgres)),
    };
    const spares = [...this.machines.keys()].filter((id) => !machine.initial.nodes.some((node) => node.id === id));
    const config = configOf(
      machine,
      this.admitObservers === null ? null : this.admitObservers === "spares" ? spares : [],
    );
    const onDisk = this.durableOf(machine);
    if (onDisk.location === undefined || !onDisk.hadData) machine.disk = { ...onDisk, location: machine.place };
    const state = initialState(
      config,
      dropImpossiblePromise(this.durableOf(machine)),
      data,
      this.clock.nowMs * machine.clockRate,
    );
    machine.loop = new Loop(state, portsOf(this, machine), this.recorderOf(state));
    machine.loop.start(found);
  }

  /** Crashes the sidecar, and with `power` also PostgreSQL. An unfinished state file write is lost. */
  crash(machine: Machine, power: boolean): void {
    if (machine.postgres.tail.isEnabled === true) machine.known = machine.loop?.state.volatile.postgres.known;
    machine.loop?.end();
    machine.loop = null;
    machine.waitingPersist = null;
    machine.diskHangs = false;
    machine.frozen = false;
    machine.operations = [];
    machine.postgres.left = machine.left;
    machine.left = null;
    if (power) machine.postgres.stop();
    for (const other of this.machines.values()) {
      if (other.loop !== null && this.connected(machine.id, other.id))
        other.loop.deliver({ kind: "peer_lost", peer: machine.id, reason: "connection refused", refused: false });
    }
  }

  /**
   * Crashes a primary after it has written a whole record. Each streaming standby has received a part that fills its
   * segment.
   */
  dieWithinRecord(machine: Machine): void {
    const { postgres } = machine;
    if (postgres.primary === null) throw new Error(`${machine.id} is not a primary`);
    postgres.append(postgres.primary, { write: "half-sent" });
    for (const { postgres: other } of this.machines.values())
      if (other.streaming && other.receiver?.leader === machine.id) other.partialEntry = postgres.log.at(-1) ?? null;
    this.crash(machine, true);
  }

  send(from: NodeId, to: NodeId, kind: CallKind, request: Request): void {
    const id = `m${this.next++}`;
    const { incarnation, systemIdentifier } = this.durableOf(this.machine(from));
    const sender = { node: from, incarnation, systemIdentifier };
    this.calls.set(id, { from, kind, request });
    const event = { kind, call: id, from: sender, request } as Event;
    this.post({ id, kind, from, to, text: requestText(kind, request), event });
  }

  answer(from: NodeId, kind: CallKind, call: string, result: Parameters<typeof answerText>[0]): void {
    const pendingCall = this.calls.get(call);
    if (pendingCall === undefined) return;
    const event = { kind: `${kind}_result`, peer: from, request: pendingCall.request, result } as unknown as Event;
    const text = `response to ${kind} ${pendingCall.request.term}: ${answerText(result)}`;
    this.post({ id: `m${this.next++}`, kind: "answer", from, to: pendingCall.from, text, event });
  }

  private post(message: Message): void {
    this.messages.push(message);
    if (this.isHeld(message)) this.print(`(${message.id} held) ${message.from} -> ${message.to} ${message.text}`);
  }

  isHeld({ kind, from, to }: Message): boolean {
    return [kind, "any"].some((k) =>
      [`${from}->${to}`, `${from}->*`, `*->${to}`].some((link) => this.holds.has(`${k} ${link}`)),
    );
  }

  connected(from: NodeId, to: NodeId): boolean {
    return !this.cuts.has(`${from}->${to}`);
  }

  /** Delivers a message. If the node is down or the link is cut, the sender only gets an unreachable result. */
  deliver(message: Message): void {
    const { from, to, text } = message;
    const receiver = this.machine(to).loop;
    if (receiver !== null && this.connected(from, to)) {
      this.print(`${from} -> ${to} ${text}`);
      this.delivered.push(message);
      receiver.deliver(message.event);
      return;
    }
    const pendingCall = this.calls.get(message.id);
    if (pendingCall === undefined) return;
    const result = { ok: "unreachable", reason: "no answer" };
    const event = {
      kind: `${pendingCall.kind}_result`,
      peer: to,
      request: pendingCall.request,
      result,
    } as unknown as Event;
    this.machine(from).loop?.deliver(event);
  }

  /** Processes, in a fixed order, everything that needs no time to pass. */
  settle(): void {
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      this.reportViolations(checkCluster(this));
      if (this.broadcastStatus(false)) continue;
      const message = this.messages.find((m) => !this.isHeld(m) && !this.machine(m.to).frozen);
      if (message !== undefined) {
        this.messages.splice(this.messages.indexOf(message), 1);
        this.deliver(message);
      } else if (![...this.machines.values()].some((m) => this.stepMachine(m))) return;
    }
    throw new Error("the simulation did not reach a stable state");
  }

  private stepMachine(machine: Machine): boolean {
    return !machine.frozen && (this.work(machine) || this.stream(machine) || this.observe(machine));
  }

  /** Reports each violation once. */
  reportViolations(lines: readonly string[]): void {
    for (const line of lines) {
      if (!this.violations.has(line)) this.print(line);
      this.violations.add(line);
    }
  }

  /**
   * Resumes a frozen machine. Its timers fire before the messages queued in its sockets. Reads just before it is fenced
   * are not checked, because the protocol does not prevent them (design/invariants.md#postgresql-limitations).
   */
  thaw(machine: Machine): void {
    machine.frozen = false;
    this.clock.fire();
    while (this.work(machine));
    this.settle();
  }

  advance(ms: number): void {
    const end = this.clock.nowMs + ms;
    this.settle();
    for (;;) {
      const heartbeat = (Math.floor(this.clock.nowMs / 500) + 1) * 500;
      const due = Math.min(this.clock.nextDue(), heartbeat, end);
      this.clock.nowMs = due;
      if (due === heartbeat) this.broadcastStatus(true);
      this.clock.fire();
      this.settle();
      if (due >= end) return;
    }
  }

  private broadcastStatus(heartbeat: boolean): boolean {
    let spread = false;
    for (const { id, loop, frozen } of this.machines.values()) {
      if (loop === null || frozen) continue;
      const status = statusOf(loop.state);
      for (const { id: to, loop: receiver, frozen: receiverFrozen } of this.machines.values()) {
        const link = `${id}->${to}`;
        if (
          to === id ||
          receiver === null ||
          receiverFrozen ||
          !this.connected(id, to) ||
          this.holds.has(`status ${link}`)
        )
          continue;
        const { sidecarStart } = receiver.state.config;
        const last = this.sentStatuses.get(link);
        // An equal status replaces the stored one too, so that the next comparison finds the identical object.
        if (last?.status !== status || last.sidecarStart !== sidecarStart)
          this.sentStatuses.set(link, { sidecarStart, status });
        if (!heartbeat && last?.sidecarStart === sidecarStart && isEqual(last.status, status)) continue;
        receiver.deliver({ kind: "peer_status", peer: id, status });
        spread = true;
      }
    }
    return spread;
  }

  /** Executes one operation of the local PostgreSQL server, unless the script holds it. */
  work(machine: Machine, evenHeld = false): boolean {
    const { id, postgres } = machine;
    const held = (what: string, { action }: { action: PostgresAction }) =>
      this.holds.has(`${what} ${id} ${action.kind}`);
    const commitsWait = [...this.unacknowledged.values()].some((w) => w.leader === id && w.term === postgres.primary);
    const at = machine.operations.findIndex(
      (o) =>
        (!postgres.isSuspended || o.report !== undefined || SESSIONLESS_ACTIONS.includes(o.action.kind)) &&
        (evenHeld || !held(o.report === undefined ? "pg" : "report", o)) &&
        (o.action.kind !== "drain" || !commitsWait),
    );
    const operation = machine.operations[at];
    if (operation === undefined || machine.loop === null) return false;
    machine.operations.splice(at, 1);
    const { op, action } = operation;
    if (action.kind === "write_record") exemptForceRemovedWrites(this, action.record);
    const report = operation.report ?? executeAction(postgres, op, action, (leader) => this.machine(leader).postgres);
    if (!UNTRACED_ACTIONS.includes(action.kind) && operation.report === undefined) {
      const failed = report?.kind === "failed" ? ` FAILED: ${report.reason}` : "";
      this.print(`${id} postgres ${actionText(action)}${failed}`);
    }
    if (operation.report === undefined && report !== undefined && held("report", operation)) {
      machine.operations.splice(at, 0, { op, action, report });
      return true;
    }
    if (report !== undefined) machine.loop.deliver({ kind: "postgres", report });
    if (action.kind === "emergency_fence") machine.loop?.deliver({ kind: "postgres", report: { kind: "gone" } });
    return true;
  }

  /** Streams WAL from a primary to a follower of its term. */
  private stream(machine: Machine): boolean {
    const { postgres, id } = machine;
    const { receiver } = postgres;
    const source = receiver === null ? undefined : this.machines.get(receiver.leader);
    if (source?.frozen || source?.postgres.isSuspended) return false;
    if (source !== undefined && receiver?.isRelayed === true) return streamFromRelay(this, machine, source);
    const leader = source?.postgres;
    const flows =
      postgres.running &&
      leader?.primary === receiver?.term &&
      leader?.serves({ id, incarnation: this.durableOf(machine).incarnation }) === true &&
      this.connected(leader.id, id) &&
      !postgres.requestsMissingWal(leader) &&
      !postgres.cannotWrite &&
      !this.holds.has(`wal ${leader.id}->${id}`);
    for (const other of this.machines.values())
      if (other.postgres !== leader || !flows) other.postgres.senders.delete(id);
    const streamed = postgres.streaming;
    postgres.streaming = flows || (leader?.keepsFollowers === true && leader.running && leader.primary === null);
    if (!flows || leader === undefined) return streamed !== postgres.streaming;
    const before = postgres.position.lsn;
    // While `lag` is held, the connection stays open but carries no new WAL. The timeline history was already received.
    const lags = this.holds.has(`lag ${leader.id}->${id}`);
    if (lags && !postgres.log.some((e) => e.timeline === leader.primary)) postgres.emptyTimeline = leader.primary;
    if (!lags && !postgres.streamFrom(leader)) {
      this.print(`${id} cannot stream from ${leader.id}: WAL has diverged`);
      postgres.receiver = null;
      postgres.streaming = false;
      return true;
    }
    const ackedLsn = leader.senders.get(id);
    if (this.holds.has(`ack ${id}->${leader.id}`)) {
      this.acksInFlight.set(`${id}->${leader.id}`, postgres.position.lsn);
      leader.senders.set(id, ackedLsn ?? 0n);
      return !streamed || before !== postgres.position.lsn;
    }
    leader.senders.set(id, postgres.position.lsn);
    releaseCommits(this, leader);
    return !streamed || before !== postgres.position.lsn || ackedLsn !== postgres.position.lsn;
  }

  private observe(machine: Machine): boolean {
    const { loop, postgres } = machine;
    if (loop === null || !postgres.running || postgres.isSuspended || this.holds.has(`poll ${machine.id}`))
      return false;
    const { leading, leaderTransfer, progress } = loop.state.volatile;
    const transferState = [leaderTransfer?.stage, leaderTransfer?.polls, loop.state.volatile.postgres.clientAccess];
    const observed = [
      postgres.position.lsn,
      ...[...postgres.senders].flat(),
      postgres.streaming,
      postgres.receiverBusy,
      postgres.receiver?.isRelayed === true,
      postgres.usesInterimReceiver,
      // After a failed operation, replication restarts between two polls.
      loop.state.volatile.postgres.failures,
    ];
    const key = [
      machine.boots,
      leading?.term,
      leading?.stage,
      leading?.decidedMarker,
      leading?.change?.stage,
      ...transferState,
      ...observed,
      // These are reported repeatedly.
      postgres.cannotWrite || postgres.archive === "advancing" ? this.clock.nowMs : 0,
    ].join();
    const isRepeated = progress.walWaitingSinceMs !== null && progress.unresponsiveSinceMs === null;
    if (key === machine.lastObservation && !(isRepeated && machine.observedMs !== this.clock.nowMs)) return false;
    machine.observedMs = this.clock.nowMs;
    machine.lastObservation = key;
    loop.deliver({ kind: "postgres", report: { kind: "observed", observation: postgres.observation() } });
    return true;
  }

  /** Sends the last request `kind/term` again, to another node or modified. */
  sendAltered(which: string, link: string, change: Readonly<Record<string, string>>): void {
    const [from = "", to = ""] = link.split("->");
    const { kind, request } = alterRequest([...this.calls.values()], which, change);
    this.send(from, to, kind, request);
  }
}
