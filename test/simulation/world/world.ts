import type { InitialRuleset } from "../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../src/core/state/state.js";
import type { Recorder } from "../../../src/sidecar/event_loop/record.js";
import { Checker } from "../checks/checker.js";
import { Promises } from "../checks/promises.js";
import { StaleReads } from "../checks/stale_reads.js";
import { StandbyReads } from "../checks/standby_reads.js";
import { Violation } from "../checks/violation.js";
import type { SimConfig } from "../schedule/config.js";
import { EAST, labelsOf } from "../schedule/regions.js";
import { AdminRequests } from "./admin_requests.js";
import { Assessments } from "./assessments.js";
import { Calls } from "./calls.js";
import { Clients } from "./clients.js";
import { ClusterSettings } from "./cluster_settings.js";
import { ForcedPromotions } from "./forced_promotions.js";
import type { ScheduledEvent } from "./heap.js";
import { EventHeap } from "./heap.js";
import { Machine } from "./machine.js";
import { Network } from "./network.js";
import { Operators } from "./operators.js";
import { Rng, textHash } from "./prng.js";
import { Restores } from "./restores.js";
import { Streams } from "./streams.js";
import type { Tip } from "./wal.js";

/** A run with more events than this is assumed to be in an endless loop. */
const EVENTS_MAX = 2_000_000;

/** Follows a run without changing it. */
export interface WorldObserver {
  afterEvent(): void;
  acknowledged(commit: Tip): void;
}

/** Machines, a network and clients in virtual time, fully determined by one seed. */
export class World {
  nowUs = 0;
  events = 0;
  /** True during a bootstrap without faults, when PostgreSQL operations take a tenth of the time. */
  isAccelerated = false;
  readonly machines: Machine[] = [];
  readonly network: Network;
  readonly calls: Calls;
  readonly streams: Streams;
  readonly checker: Checker;
  readonly staleReads: StaleReads;
  readonly standbyReads = new StandbyReads(this);
  readonly promises: Promises;
  readonly clients: Clients;
  readonly operators: Operators;
  readonly adminRequests: AdminRequests;
  readonly assessments: Assessments;
  readonly restores: Restores;
  readonly forcedPromotions = new ForcedPromotions(this);
  readonly settings: ClusterSettings;
  readonly initial: InitialRuleset;
  readonly marks = new Map<string, number>();
  /** The trace lines, or null if tracing is off. */
  readonly trace: string[] | null;
  /** When the faults begin. */
  chaosFromUs = Number.POSITIVE_INFINITY;
  /** Until then, every primary refuses ruleset records. See also `refusesRecordsUs` in the configuration. */
  refusesRecordsUntilUs = 0;
  /** Creates the recorder for a starting event loop. */
  recorderOf: (initial: State) => Recorder | null = () => null;
  observer: WorldObserver | null = null;
  private readonly heap = new EventHeap();
  private readonly markHashes = new Map<string, number>();
  private hash = 0x811c9dc5;

  constructor(
    readonly config: SimConfig,
    tracing: boolean,
  ) {
    this.trace = tracing ? [] : null;
    this.initial = {
      policy: config.policy,
      regions: config.hasHome ? { home: EAST, failover: config.manualFailover ? "manual" : "automatic" } : undefined,
      nodes: Array.from({ length: config.founders }, (_, i) => {
        const is = (bits: number) => (bits & (1 << i)) !== 0;
        return {
          id: `n${i + 1}`,
          labels: labelsOf(config, i),
          ...(is(config.witnesses) ? { witness: true } : is(config.neverLead) ? { lead: false } : {}),
          ...(is(config.preferred) ? { priority: 2 } : {}),
        };
      }),
    };
    this.network = new Network(this);
    this.calls = new Calls(this);
    this.streams = new Streams(this);
    this.checker = new Checker(this);
    this.staleReads = new StaleReads(this);
    this.promises = new Promises(this);
    this.clients = new Clients(this);
    this.operators = new Operators(this);
    this.adminRequests = new AdminRequests(this);
    this.assessments = new Assessments(this);
    this.restores = new Restores(this);
    this.settings = new ClusterSettings(this);
    for (let i = 0; i < config.nodes; i++) this.machines.push(new Machine(this, i));
  }

  /** The `detect` of a sidecar that starts now. */
  get detectMs(): number {
    const { detectMs, loweredDetectMs, loweredAfterUs } = this.config;
    return loweredDetectMs > 0 && this.nowUs >= this.chaosFromUs + loweredAfterUs ? loweredDetectMs : detectMs;
  }

  /**
   * The initial ruleset configured for a sidecar that starts now. Half of the seeds set `founded: true` after
   * bootstrap.
   */
  get configuredRuleset(): InitialRuleset {
    const isBootstrapped = this.config.founded && this.nowUs >= this.chaosFromUs && this.rng("told").below(2) === 0;
    // As after `quorate setup`. Without it, a single node accepts no new member.
    const isSingleNode = this.config.founders === 1 && this.checker.established.size > 0;
    return isBootstrapped || isSingleNode ? { ...this.initial, founded: true } : this.initial;
  }

  /** The checker of the history that this machine belongs to. */
  checkerOf(machine: Machine): Checker {
    const { forcedPromotions } = this;
    return (forcedPromotions.isOnRemovedSide(machine) ? forcedPromotions.removedSide : null) ?? this.checker;
  }

  rng(concern: string): Rng {
    return new Rng(this.config.seed, concern);
  }

  machine(index: number): Machine {
    const machine = this.machines[index];
    if (machine === undefined) throw new RangeError(`unknown machine ${index}`);
    return machine;
  }

  machineById(id: string): Machine | undefined {
    return this.machines.find((m) => m.id === id);
  }

  after(us: number, run: () => void): ScheduledEvent {
    return this.heap.push(this.nowUs + Math.max(0, Math.floor(us)), run);
  }

  /** Runs events until `untilUs`, or until `done` returns true after one. */
  run(untilUs: number, done: () => boolean = () => false): void {
    for (;;) {
      const next = this.heap.next();
      if (next === undefined || next.at > untilUs) {
        this.nowUs = untilUs;
        return;
      }
      const { run } = next;
      this.heap.pop();
      this.nowUs = next.at;
      this.events++;
      this.mixIntoHash(next.at);
      if (this.events > EVENTS_MAX) this.violate("bounds", `more than ${EVENTS_MAX} events`);
      run?.();
      this.observer?.afterEvent();
      if (done()) return;
    }
  }

  /** Counts a state that the run has reached. The name is part of the trace hash. */
  get refusesRecords(): boolean {
    const chaosUs = this.nowUs - this.chaosFromUs;
    return this.nowUs < this.refusesRecordsUntilUs || (chaosUs >= 0 && chaosUs < this.config.refusesRecordsUs);
  }

  mark(name: string): void {
    this.marks.set(name, (this.marks.get(name) ?? 0) + 1);
    let hash = this.markHashes.get(name);
    if (hash === undefined) {
      hash = textHash(name);
      this.markHashes.set(name, hash);
    }
    this.mixIntoHash(hash);
  }

  /** Like `mark`, but counts a persistent state only once. */
  markOnce(name: string): void {
    if (!this.marks.has(name)) this.mark(name);
  }

  log(line: string): void {
    if (this.trace === null) return;
    this.trace.push(`${(this.nowUs / 1000).toFixed(3).padStart(11)} ${line}`);
  }

  violate(invariant: string, what: string): never {
    this.log(`VIOLATION ${invariant}: ${what}`);
    throw new Violation(invariant, what, this.nowUs);
  }

  /** A hash of all events and marks. Two runs of one seed must produce the same hash. */
  traceHash(): string {
    return (this.hash >>> 0).toString(16).padStart(8, "0");
  }

  private mixIntoHash(value: number): void {
    this.hash = Math.imul(this.hash ^ value, 0x01000193);
  }
}
