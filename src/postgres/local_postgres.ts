/**
 * Implements the PostgreSQL port: executes the core's actions one at a time and reports each outcome as an event.
 *
 * It makes no consensus decisions and reports only what it has verified. Operations share one queue. Clones,
 * observations, WAL heartbeats and checkpoints run outside it.
 */

import { existsSync } from "node:fs";
import { setImmediate as immediate } from "node:timers/promises";
import type { OpId, PostgresAction, PostgresReport } from "../core/messages/postgres.js";
import type { NodeIdentity } from "../core/ruleset/members.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { LeadershipLog } from "../core/status/leaderships.js";
import { explain } from "../platform/errors.js";
import { OneAtATime } from "../platform/one_at_a_time.js";
import { withTimeout } from "../platform/polling.js";
import type { PostgresPort } from "../runtime/ports.js";
import { finishSwap } from "./clone/rejoin.js";
import { holdsData, holdsDataOrNothing, isRewindIncomplete } from "./data_directory/data_dir.js";
import type { FoundOnDisk, LocalPostgresOptions } from "./local_options.js";
import { Door } from "./operations/door.js";
import { type FoundInstance, findRunning } from "./operations/find_running.js";
import { Following } from "./operations/following.js";
import { Leading } from "./operations/leading.js";
import { Lifetime } from "./operations/lifetime.js";
import { Names } from "./operations/names.js";
import { Permits } from "./operations/permits.js";
import { Rejoining } from "./operations/rejoining.js";
import { ReplayBacklog } from "./operations/replay_backlog.js";
import { UpstreamWatch } from "./operations/upstream_watch.js";
import { LeadershipKeeper } from "./rulesets/leadership_keeper.js";
import { fence } from "./server/fence.js";
import { STOP_DEADLINE_MS } from "./server/instance.js";
import { removeSocketDir } from "./session/socket_dir.js";
import { Sources } from "./session/sources.js";
import { maintainer } from "./watch/maintenance.js";
import { NewWitnessLogs } from "./watch/new_witness_logs.js";
import { Observer } from "./watch/observer.js";
import { logInAt, ReachLook } from "./watch/reach_look.js";
import { RoomLook } from "./watch/room_look.js";
import { TimesLook } from "./watch/times_look.js";

/** How long an operation in progress may delay a restart of the sidecar. */
const LEAVE_MS = 2_000;

const nothing = () => undefined;

export class LocalPostgres implements PostgresPort {
  private readonly options: LocalPostgresOptions;
  private readonly lifetime: Lifetime;
  private readonly door: Door;
  private readonly names: Names;
  private readonly backlog: ReplayBacklog;
  private readonly following: Following;
  private readonly leading: Leading;
  private readonly rejoining: Rejoining;
  private readonly permits: Permits;
  private readonly observer: Observer;
  private readonly leaderships: LeadershipKeeper;
  readonly room: RoomLook;
  readonly reach: ReachLook;
  readonly times: TimesLook;
  private readonly queue = new OneAtATime<() => Promise<void>>((carryOut) =>
    Promise.all([this.fencing, this.lifetime.adopting]).then(carryOut),
  );
  /**
   * Turns fencing into a clean stop. The core always fences at shutdown, because it cannot tell how much time is
   * available.
   */
  private cleanly = false;
  private catchingUp = new AbortController();
  /** The server that was running when the sidecar started, until the core decides on it in its first step. */
  private found: FoundInstance | null = null;
  /**
   * Operations wait for emergency fencing and for the core's decision on a running server, since either may kill any
   * server.
   */
  private fencing: Promise<void> = Promise.resolve();
  /** Unblocks the operations once the core has decided on the running server. */
  private decided: () => void = nothing;

  constructor(options: LocalPostgresOptions) {
    this.options = options;
    const { credentials, evidence, report, warn } = options;
    const lifetime = new Lifetime(options, this.inTurn);
    this.lifetime = lifetime;
    this.room = new RoomLook(options, lifetime.closing.signal);
    lifetime.on("gone", (reason) => {
      this.observer.pause();
      // Use the last disk check instead of waiting for a new one: the other nodes start an election as soon as they are
      // notified.
      const full = this.room.last?.trouble;
      report({ kind: "exited", reason: full == null ? reason : `${reason}; ${full.text}` });
    });
    lifetime.on("heard", (isHeard) => options.heard?.(isHeard));
    const sources = new Sources({
      self: options.self,
      replicationUser: options.start.hba.replicationUser,
      placeOf: options.placeOf,
      credentials: () => credentials.current(),
    });
    this.door = new Door(options, lifetime);
    this.names = new Names(warn, lifetime);
    const as = { self: options.self, user: options.start.hba.replicationUser };
    this.reach = new ReachLook(
      {
        report,
        troubles: options.troubles,
        // A node has no credentials until it has joined.
        others: () => (credentials.current() === null ? [] : (options.running?.() ?? [])),
        tryOut: (node) => logInAt(node, sources, as),
      },
      lifetime.closing.signal,
    );
    this.backlog = new ReplayBacklog(options, lifetime, this.inTurn);
    this.following = new Following(options, lifetime, this.door, this.names, sources, this.backlog);
    this.leading = new Leading(options, lifetime, this.door, this.names, this.following);
    this.rejoining = new Rejoining(options, lifetime, sources);
    this.permits = new Permits(lifetime.closing.signal);
    credentials.onChange(() => {
      report({ kind: "passwords_changed" });
      this.queue.push(() => this.following.logInAgain());
    });
    const instance = () => lifetime.instance;
    this.times = new TimesLook(instance);
    this.leaderships = new LeadershipKeeper({ instance, evidence, warn, nowMs: () => performance.now() });
    const { leading, leaderships, count } = this;
    const upstream = new UpstreamWatch({
      nowMs: () => performance.now(),
      troubles: options.troubles,
      followed: () => this.following.followed,
      placeOf: options.placeOf,
      take: (leader, place) => this.queue.push(() => this.following.redirect(leader, place)),
    });
    const newLogs = new NewWitnessLogs(this.inTurn, warn);
    this.observer = new Observer(
      instance,
      (seen) => {
        const observation = this.backlog.shownIn(seen);
        report({ kind: "observed", observation });
        upstream.seen(observation.streaming);
      },
      (ms) => report({ kind: "unanswered", ms }),
      maintainer({ ...options, lifetime, leading, leaderships, count }),
      ({ observer }, view) => void newLogs.look(observer, view),
    );
  }

  /**
   * Runs before the core's first step and never modifies data. Completes an interrupted swap, fences a server that is
   * not provably this node's, and returns what it found.
   */
  async inspect(): Promise<FoundOnDisk> {
    const { dataDir, user } = this.options.start;
    await finishSwap(dataDir, user);
    const found = await findRunning(this.options);
    if (found === null) await fence({ dataDir });
    const present = await holdsDataOrNothing(dataDir);
    this.found = found;
    if (found !== null)
      this.fencing = new Promise((resolve) => {
        this.decided = resolve;
      });
    this.count();
    await this.rejoining.damagedData.check();
    return {
      present,
      previousDataKept: existsSync(this.rejoining.places.oldDir),
      rewindIncomplete: await isRewindIncomplete(dataDir),
      running: found?.facts ?? null,
    };
  }

  private readonly count = () =>
    this.background("measuring the data directory", () => this.following.rejoinCheck.count());

  /** Called when another node's address becomes known or changes. */
  moved(node: NodeId): void {
    this.queue.push(() => this.following.redirect(node));
  }

  /** Reattaches to the running server, as decided by the core. */
  private adopt(followers: readonly NodeIdentity[]): void {
    const { found } = this;
    this.found = null;
    if (found !== null) {
      const { instance, facts } = found;
      this.door.adopt(facts.door);
      this.leading.adopt(facts, followers);
      this.following.adopt(facts.as);
      this.lifetime.adopt(found);
      this.names.ownCopy.keep(instance, facts.as.kind === "primary" ? facts.as.syncStandbyNames : null);
      this.inTurn(() => this.door.renew()).catch((error: unknown) =>
        this.options.warn("could not apply the changes to postgres.hba", error),
      );
    }
    this.decided();
  }

  /**
   * Runs after the core's first step, and fences a running server that the core did not accept. This must happen before
   * any other action, and before the previous sidecar's watchdog, which guards the server until then, is stopped.
   */
  async endUnadopted(): Promise<void> {
    const { found } = this;
    this.found = null;
    try {
      if (found === null) return;
      await fence({ dataDir: this.options.start.dataDir });
      await found.instance.leave();
    } finally {
      this.decided();
    }
  }

  /**
   * Stops everything except PostgreSQL, for a restart of the sidecar. An operation in progress gets a short time to
   * finish. The next sidecar inspects whatever state it leaves.
   */
  async leave(): Promise<void> {
    this.lifetime.closing.abort();
    this.queue.clear();
    this.observer.stop();
    await withTimeout(this.queue.idle, LEAVE_MS, () => undefined, { ref: false });
    this.names.ownCopy.keep(null, null);
    await Promise.allSettled([
      this.backlog.stop(),
      this.lifetime.leave(),
      this.found?.instance.leave(),
      this.rejoining.stop(),
    ]);
  }

  perform(op: OpId, action: PostgresAction): void {
    const { lifetime, door, names, following, leading, rejoining } = this;
    /** Queues an operation and reports its outcome. */
    const operate = (run: () => Promise<PostgresReport>) => this.queue.push(() => this.carryOut(op, action.kind, run));
    switch (action.kind) {
      case "adopt":
        return this.adopt(action.followers);
      case "fence":
      case "stop": {
        const kind = action.kind === "stop" ? "stopped" : "fenced";
        return operate(() => lifetime[this.cleanly ? "stop" : action.kind]().then(() => ({ kind, op })));
      }
      case "emergency_fence":
        return this.emergencyFence(immediate());
      case "checkpoint":
        return this.background("checkpoint after promotion", async () => {
          await lifetime.checkpoint();
          this.options.report({ kind: "checkpointed", op });
        });
      case "observe":
        return this.observer.pace(action.everyMs, action.as, action.closely);

      case "revoke":
        return operate(() => following.revoke(action).then((facts) => ({ kind: "revoked", op, ...facts })));
      case "follow":
        return operate(() => following.follow(action).then(() => ({ kind: "following", op })));
      case "catch_up":
        // Cancellation bypasses the queue, so it may arrive before the catch-up begins.
        this.catchingUp = new AbortController();
        return operate(() =>
          following.catchUp(action, this.catchingUp.signal).then((facts) => ({ kind: "caught_up", op, ...facts })),
        );
      case "cancel_catch_up":
        return this.catchingUp.abort();

      case "promote": {
        const permitted = this.permits.expect(op);
        return operate(() =>
          leading.promote(action, permitted).then((outcome) => ({ kind: "promoted", op, ...outcome })),
        );
      }
      case "write_record":
        return operate(() => leading.writeRecord(action).then((lsn) => ({ kind: "record_written", op, lsn })));
      case "set_names":
        return operate(() => names.set(action.syncStandbyNames).then(() => ({ kind: "names_set", op })));
      case "set_followers":
        return operate(() => leading.setFollowers(action.followers).then(() => ({ kind: "followers_set", op })));
      case "set_door": {
        const { open } = action;
        const set = () => (open ? leading.openDoor() : door.shut("end"));
        return operate(() => set().then(() => ({ kind: "door_set", op, open })));
      }
      case "drain":
        return operate(() => door.drain(action.deadlineMs).then(() => ({ kind: "door_set", op, open: false })));
      case "write_wal_heartbeat":
        return this.background("WAL heartbeat", () => leading.writeWalHeartbeat());

      case "clone":
        return this.background("clone", () => rejoining.clone(op, action));
      case "cancel_clone":
        return rejoining.cancelClone();
      case "swap":
        return operate(() => rejoining.swap(action).then(() => ({ kind: "swapped", op })));
      case "discard_old":
        return this.background("removing the old data directory after a clone", () => rejoining.discardOld());
      case "rewind":
        return operate(() => rejoining.rewind(op, action).then(() => ({ kind: "rewound", op })));
      default:
        action satisfies never;
    }
  }

  permitPromotion(op: OpId): void {
    this.permits.give(op);
  }

  /**
   * @param after delays fencing until this step's messages are sent. Other nodes need them for the election, and
   * reading /proc blocks this process.
   */
  emergencyFence(after?: Promise<void>): void {
    const postmaster = this.lifetime.instance?.running.process;
    const now = () => fence({ dataDir: this.options.start.dataDir, graceMs: 0, postmaster });
    const fenced = after?.then(now) ?? now();
    this.fencing = fenced.then(nothing, nothing);
    this.background("emergency fencing", async () => {
      await fenced;
      this.options.report({ kind: "gone" });
    });
  }

  /**
   * Fences PostgreSQL, then stops everything else. An operation in progress may start PostgreSQL again, so this waits
   * for it and fences a second time.
   * @param cleanly first gives a follower's server time to shut down cleanly.
   */
  async close(cleanly = false): Promise<void> {
    this.cleanly = cleanly;
    this.lifetime.closing.abort();
    this.catchingUp.abort();
    this.queue.clear();
    this.observer.stop();
    if (cleanly) {
      // An operation in progress gets as much time as the shutdown itself.
      await withTimeout(this.queue.idle, STOP_DEADLINE_MS, () => undefined, { ref: false });
      await this.lifetime.stop();
    }
    await fence({ dataDir: this.options.start.dataDir });
    await this.queue.idle;
    await this.backlog.stop();
    await this.lifetime.fence();
    await this.rejoining.stop();
    await removeSocketDir(this.options.start);
  }

  /** Returns the leadership history from this node's replica. @throws if PostgreSQL does not respond. */
  leadershipLog(): Promise<LeadershipLog> {
    return this.leaderships.read();
  }

  private async carryOut(op: OpId, kind: PostgresAction["kind"], run: () => Promise<PostgresReport>): Promise<void> {
    const startedMs = performance.now();
    try {
      await this.room.prepare(kind);
      const report = await run();
      this.options.timed(kind, performance.now() - startedMs);
      this.options.report(report);
    } catch (error) {
      const present = await holdsData(this.options.start.dataDir);
      const data = present ? "present" : "absent";
      const why = await this.room.explain(error);
      const damage = await this.rejoining.damageOf(error);
      this.options.report({ kind: "failed", op, reason: `${kind}: ${why}`, data, ...damage });
    }
  }

  /** Runs a function in the operation queue. */
  private readonly inTurn = (run: () => Promise<void>) =>
    new Promise<void>((done, fail) => this.queue.push(() => run().then(done, fail)));

  private background(what: string, run: () => Promise<void>): void {
    run().catch((error: unknown) => this.options.warn(`${what} failed: ${explain(error)}`, error));
  }
}
