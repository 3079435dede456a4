import type { WalSenderInfo } from "../../../src/core/messages/postgres.js";
import type { SlotOwner } from "../../../src/core/ruleset/slot_owner.js";
import { ownSlotRelocation } from "../../../src/core/view/slot_owners.js";
import { acceptsConnection, admitsDiverged, markObserver } from "./admission.js";
import type { Connection } from "./connection.js";
import type { Machine } from "./machine.js";
import { RETRANSMIT_SYN_US } from "./network.js";
import type { Postgres } from "./postgres.js";
import { checkRelayedWal, isRelayed, relaysWithinTerm } from "./relay_slots.js";
import { SelfAck } from "./self_ack.js";
import { Slots, slotOf } from "./slots.js";
import type { Tip } from "./wal.js";
import { holds, lsnOf, sameTip } from "./wal.js";

const RETRY_US = 100_000;
const RETRY_SLOW_US = 500_000;
const RETRIES_QUICK = 10;
/** The sidecar's wal_sender_timeout, after which a leader detects that a follower has lost power. */
const WAL_SENDER_TIMEOUT_US = 5_000_000;
const STATUS_INTERVAL_US = 1_000_000;
const INTERRUPTION_ODDS = 10;

/** The upstream and downstream replication connections of one server. */
export class Replication {
  /** primary_conninfo: the upstream server and the application name. */
  private target: { readonly leader: Machine; readonly name: string } | null = null;
  private up: Connection | null = null;
  private senders: Connection[] = [];
  readonly slots: Slots;
  private readonly selfAck: SelfAck;
  /** The application names that have a relay slot. Slots survive a restart. */
  private relaySlots: readonly string[] = [];
  /** The relocation whose slot the sidecar has configured. */
  relocation: string | undefined;
  private pids = 0;
  private retries = 0;
  private connectEpoch = 0;
  /**
   * Whether the sidecar's interim receiver is used instead of a walreceiver (design/elections.md#replay-lag).
   */
  isInterim = false;

  constructor(private readonly self: Postgres) {
    this.slots = new Slots(self);
    this.selfAck = new SelfAck(self);
  }

  private get machine(): Machine {
    return this.self.machine;
  }

  /** primary_slot_name. */
  get slot(): string {
    return slotOf({ incarnation: this.machine.disk?.incarnation ?? "", relocation: this.relocation });
  }

  get streams(): boolean {
    return this.up?.downOpen === true;
  }

  started(): void {
    this.target = null;
    this.isInterim = false;
    this.connectEpoch++;
    this.slots.started();
  }

  /** The upstream leader and the term in the application name. Null without a connection or during a catch-up. */
  followed(): { readonly leader: string; readonly term: bigint; readonly isRelayed: boolean } | null {
    const { target, up } = this;
    const name = /^[^@]+@(\d+)(\/relayed)?$/.exec(target?.name ?? "");
    if (target === null || up?.downOpen !== true || name === null) return null;
    return { leader: target.leader.id, term: BigInt(name[1] ?? 0), isRelayed: name[2] !== undefined };
  }

  /** Called when the server dies. Peers detect this through a connection reset, or when they next send. */
  ended(powered: boolean): void {
    this.target = null;
    this.connectEpoch++;
    const { up, senders } = this;
    this.up = null;
    this.senders = [];
    if (up !== null) {
      up.downOpen = false;
      if (powered) this.notifyUpstream(up);
      else this.machine.world.after(WAL_SENDER_TIMEOUT_US, () => up.up.replication.dropSender(up));
    }
    for (const connection of senders) {
      connection.upOpen = false;
      if (powered) this.notifyDownstream(connection);
    }
  }

  private notifyUpstream(connection: Connection): void {
    const { up } = connection;
    this.notify(up.machine.index, () => up.replication.dropSender(connection));
  }

  private notifyDownstream(connection: Connection): void {
    const { down } = connection;
    this.notify(down.machine.index, () => down.replication.loseUpstream(connection));
  }

  /** Notifies the other machine of a closed connection as soon as the link is up. */
  private notify(peerIndex: number, run: () => void): void {
    const { world, index } = this.machine;
    const { network } = world;
    network.whenPassing(index, peerIndex, "wal", () => world.after(network.latencyUs(index, peerIndex), run));
  }

  private dropSender(connection: Connection): void {
    if (!connection.upOpen) return;
    connection.upOpen = false;
    this.senders = this.senders.filter((c) => c !== connection);
    this.self.poller.changed();
  }

  private loseUpstream(connection: Connection): void {
    if (this.up !== connection) return;
    connection.downOpen = false;
    this.up = null;
    this.self.walTail.tear(this.self.pending, connection.ahead);
    this.self.poller.changed();
    this.reconnect(RETRY_US);
  }

  /** Times out the connections to unresponsive machines, in both directions. */
  timeOut(isUnresponsive: (other: Machine) => boolean): void {
    const { world } = this.machine;
    const { up } = this;
    if (up !== null && isUnresponsive(up.up.machine)) world.after(WAL_SENDER_TIMEOUT_US, () => this.loseUpstream(up));
    for (const connection of this.senders)
      if (isUnresponsive(connection.down.machine))
        world.after(WAL_SENDER_TIMEOUT_US, () => this.dropSender(connection));
  }

  /** Ends the upstream connection at both ends if it has been silent for their timeout. Called periodically. */
  checkTimeout(): void {
    const { up: connection, machine } = this;
    if (connection === null) return;
    const { network, nowUs } = machine.world;
    const { up, down, sending } = connection;
    const isSilent =
      sending || up.isStopped || down.isStopped || !network.bothWays(machine.index, up.machine.index, "wal");
    connection.silentSinceUs = isSilent ? (connection.silentSinceUs ?? nowUs) : null;
    if (nowUs - (connection.silentSinceUs ?? nowUs) < WAL_SENDER_TIMEOUT_US) return;
    machine.world.mark("replication_timed_out");
    this.loseUpstream(connection);
    up.wait(0, () => up.replication.dropSender(connection));
  }

  /**
   * Stops the walreceiver permanently. Its last bytes are still flushed and reported
   * (design/promotion.md#stopping-replication).
   */
  stopReceiving(): void {
    this.target = null;
    this.isInterim = false;
    this.connectEpoch++;
    const { up } = this;
    this.up = null;
    if (up === null) return;
    up.downOpen = false;
    this.self.walTail.tear(this.self.pending, up.ahead);
    this.notifyUpstream(up);
    this.self.poller.changed();
  }

  /** Once replay has caught up on the leader's timeline, the walreceiver takes over from the interim receiver. */
  replayed(): void {
    const { target, self } = this;
    if (!this.isInterim || target === null || !self.replayedAll || self.hotStandby.isWithoutSql) return;
    if (!target.name.endsWith(`@${self.position().timeline}`)) return;
    this.machine.world.mark("walreceiver_took_over");
    this.connect(target.leader, target.name);
  }

  connect(leader: Machine, name: string, isInterim = false): void {
    this.stopReceiving();
    this.self.hotStandby.servesWal = false;
    this.isInterim = isInterim || this.self.hotStandby.isWithoutSql;
    this.target = { leader, name };
    const { loop } = this.machine;
    if (loop !== null) this.relocation = ownSlotRelocation(loop.state);
    this.retries = 0;
    this.reconnect(1_000);
  }

  private reconnect(us: number): void {
    const connectEpoch = ++this.connectEpoch;
    this.self.wait(us, () => {
      if (this.connectEpoch === connectEpoch) this.tryConnect();
    });
  }

  private tryConnect(): void {
    const { target } = this;
    if (target === null || this.up !== null) return;
    const { world, index } = this.machine;
    const { leader, name } = target;
    const peerIndex = leader.index;
    const connectEpoch = this.connectEpoch;
    const again = () => {
      if (this.connectEpoch === connectEpoch) this.reconnect(this.retries++ < RETRIES_QUICK ? RETRY_US : RETRY_SLOW_US);
    };
    if (!this.machine.resolves) return again();
    // PostgreSQL starts no walreceiver before it has replayed its local WAL.
    if (this.self.replaysSlowly && !this.isInterim && !this.self.replayedAll) return again();
    // PostgreSQL retries while the link is cut. Only the successful attempt is simulated.
    world.network.whenTransmitted(
      index,
      peerIndex,
      "wal",
      () =>
        world.network.whenPassing(peerIndex, index, "wal", () =>
          this.self.later(world.network.latencyUs(index, peerIndex), () => {
            if (this.connectEpoch !== connectEpoch) return;
            const connection = leader.postgres.replication.admit(this.self, name);
            if (connection === null) return again();
            this.up = connection;
            this.retries = 0;
            this.self.poller.changed();
          }),
        ),
      RETRANSMIT_SYN_US,
    );
  }

  /** The walsender accepts or refuses a connection. */
  private admit(down: Postgres, name: string): Connection | null {
    const { self } = this;
    const { world } = this.machine;
    const id = down.machine.id;
    const incarnation = down.machine.disk?.incarnation ?? "";
    if (self.flushed === null || !acceptsConnection(self, this.slots, down, name)) return null;
    if (isRelayed(name) && !this.relaySlots.includes(name)) return null;
    const held = this.senders.find((c) => c.down.machine.id === id && isRelayed(c.name) === isRelayed(name));
    if (held !== undefined && !world.config.slotless && !this.isInterrupted(held, down)) {
      // The old walsender still holds the slot. The refused attempt makes it detect that its follower is gone.
      world.mark("slot_busy");
      if (held.down === down || !held.downOpen)
        self.later(this.machine.rng.between(1_000, 50_000), () => this.dropSender(held));
      return null;
    }
    if (down.walTail.blocksStreamingFrom(self)) {
      world.mark("asked_for_wal_of_nobody");
      return null;
    }
    const contained = holds(self.flushed, down.flushed);
    if (!contained && !admitsDiverged(self, down)) return null;
    if (self.primary === null) world.mark("cascade");
    if (down.replication.isInterim) world.mark(down.replayedAll ? "interim_for_a_part" : "interim_for_replay");
    const connection: Connection = {
      slot: down.replication.slot,
      up: self,
      down,
      upEpoch: self.epoch,
      downEpoch: down.epoch,
      name,
      pid: ++this.pids,
      syncStandbyNames: self.syncStandbyNames,
      loading: null,
      upOpen: true,
      downOpen: true,
      sending: false,
      silentSinceUs: null,
      sent: down.flushed,
      ahead: null,
      // A walreceiver first reports its replayed LSN as flushed.
      reported: down.replayed === null ? 0 : lsnOf(down.replayed),
      diverged: !contained,
    };
    this.senders.push(connection);
    down.walTail.connected(self);
    down.streamedSinceStart ||= contained;
    if (self.primary !== null) markObserver(self, id, incarnation);
    this.self.poller.changed();
    this.send(connection);
    // The first report that releases commits may come as late as the status interval (design/postgres.md#trap-13).
    down.wait(STATUS_INTERVAL_US, () => down.replication.sendStatusUpdate(connection));
    return connection;
  }

  /** A connection sometimes fails just when the other server of a moved node tries to get its slot. */
  private isInterrupted(connection: Connection, other: Postgres): boolean {
    if (connection.down === other || !connection.downOpen || this.machine.rng.below(INTERRUPTION_ODDS) !== 0)
      return false;
    this.machine.world.mark("slot_contested");
    this.dropSender(connection);
    this.notifyDownstream(connection);
    return true;
  }

  flushed(): void {
    for (const connection of this.senders) this.send(connection);
    if (this.up !== null) this.sendStatusUpdate(this.up);
    this.selfAck.sendStatusUpdate();
  }

  private send(connection: Connection): void {
    const { self } = this;
    if (!connection.upOpen || connection.diverged) return;
    if (connection.down.walTail.blocksStreamingFrom(self)) {
      this.dropSender(connection);
      return this.notifyDownstream(connection);
    }
    connection.down.walTail.connected(self);
    connection.ahead = self.flushed;
    if (connection.sending) return;
    if (self.flushed === null || sameTip(connection.sent, self.flushed) || !holds(self.flushed, connection.sent))
      return;
    const { world, index } = this.machine;
    const peerIndex = connection.down.machine.index;
    const target = self.flushed;
    const sentWithinTerm = relaysWithinTerm(connection, this.target?.name);
    connection.sending = true;
    world.network.whenTransmitted(index, peerIndex, "wal", () =>
      world.after(world.network.latencyUs(index, peerIndex), () => {
        // In the last phase nothing arrives from frozen machines, not even WAL in flight.
        if (world.network.faultsDisabled && !world.network.hasBackoff && !world.network.passes(index, peerIndex, "wal"))
          return;
        connection.sending = false;
        connection.sent = target;
        connection.down.replication.arrive(connection, target, sentWithinTerm);
        if (connection.upOpen) this.send(connection);
      }),
    );
  }

  private arrive(connection: Connection, tip: Tip, sentWithinTerm: boolean): void {
    const { self } = this;
    if (this.up !== connection || !self.running) return;
    if (self.isStopped) {
      self.later(0, () => this.arrive(connection, tip, sentWithinTerm));
      return;
    }
    connection.silentSinceUs = null;
    if (!holds(tip, self.pending)) return;
    checkRelayedWal(connection, tip, sentWithinTerm);
    self.rewind.received(connection.up);
    self.receive(tip);
    self.walTail.connected(connection.up);
  }

  /** The follower reports its flush position, and the receiving walsender releases commits. */
  private sendStatusUpdate(connection: Connection): void {
    if (this.up !== connection || this.self.flushed === null) return;
    const { world, index } = this.machine;
    const peerIndex = connection.up.machine.index;
    const lsn = lsnOf(this.self.flushed);
    world.network.whenTransmitted(index, peerIndex, "wal", () =>
      world.after(world.network.latencyUs(index, peerIndex), () =>
        connection.up.replication.receiveStatusUpdate(connection, lsn),
      ),
    );
  }

  private receiveStatusUpdate(connection: Connection, lsn: number): void {
    if (!connection.upOpen || !this.self.running) return;
    if (this.self.isStopped) {
      this.self.later(0, () => this.receiveStatusUpdate(connection, lsn));
      return;
    }
    connection.reported = Math.max(connection.reported, lsn);
    this.self.poller.changed();
    this.releaseBy(connection);
    this.machine.failsafe.sendersChanged();
  }

  /** The position that this member has reported through its own slot, in the term of this primary. */
  flushLsnOf(owner: SlotOwner): bigint | null {
    const name = `${owner.id}@${this.self.primary}`;
    const sender = this.senders.find((c) => c.name === name && c.slot === slotOf(owner));
    return sender === undefined ? null : BigInt(sender.reported);
  }

  /**
   * Releases commits according to the `ANY k (...)` that this walsender has loaded. PostgreSQL counts walsenders, not
   * names.
   */
  private releaseBy(connection: Connection): void {
    const { self } = this;
    if (self.primary === null || !self.commits.hasWaiters) return;
    const { syncStandbyNames } = connection;
    if (!syncStandbyNames.listed.has(connection.name)) return;
    // Each walsender determines from its own copy of the setting whether it is synchronous.
    const reported = this.senders.filter((c) => c.syncStandbyNames.listed.has(c.name)).map((c) => c.reported);
    if (reported.length < syncStandbyNames.need || syncStandbyNames.need < 1) return;
    const lsn = reported.sort((a, b) => b - a)[syncStandbyNames.need - 1] ?? 0;
    self.commits.release(lsn, connection.name);
  }

  /** Makes every follower send a status update, as when the status interval elapses. */
  requestStatusUpdates(): void {
    for (const connection of this.senders) connection.down.replication.sendStatusUpdate(connection);
    this.selfAck.sendStatusUpdate();
  }

  /** Each walsender reloads synchronous_standby_names at a different time. Calls `loaded` after the last one. */
  reload(lateUs: number, loaded: () => void): void {
    const loading = new Set(this.senders);
    if (loading.size === 0) return loaded();
    for (const connection of [...loading]) {
      const us = this.machine.rng.below(lateUs + 1);
      this.self.later(us >> 2, () =>
        this.load(connection, us - (us >> 2), () => {
          if (loading.delete(connection) && loading.size === 0) loaded();
        }),
      );
    }
  }

  /** A walsender reads the setting and applies it slightly later. Only then does it process another reload. */
  private load(connection: Connection, us: number, onLoaded: () => void): void {
    if (connection.loading !== null) {
      connection.loading.push(() => this.load(connection, us, onLoaded));
      return;
    }
    const next: (() => void)[] = [];
    const { syncStandbyNames } = this.self;
    connection.loading = next;
    this.self.later(us, () => {
      connection.syncStandbyNames = syncStandbyNames;
      connection.loading = null;
      onLoaded();
      for (const load of next) load();
    });
  }

  loseSlot(id: string): void {
    // An active slot retains its WAL.
    if (!this.senders.some((c) => c.down.machine.id === id)) this.slots.lose(id);
  }

  /**
   * Keeps only the slots and connections of these incarnations, and drops all others, even those with the same name.
   */
  serve(owners: readonly SlotOwner[]): void {
    this.slots.reconcile(owners);
    for (const connection of [...this.senders]) {
      if (this.slots.isExpected(connection.down.machine.id, connection.slot)) continue;
      this.machine.world.mark("follower_put_out");
      this.dropSender(connection);
      this.notifyDownstream(connection);
    }
  }

  /** Keeps only these relay slots and their connections. */
  relay(names: readonly string[]): void {
    this.relaySlots = names;
    for (const connection of this.senders.filter(({ name }) => isRelayed(name) && !names.includes(name))) {
      this.dropSender(connection);
      this.notifyDownstream(connection);
    }
  }

  /** Closes all downstream connections. The followers reconnect. */
  endSenders(): void {
    for (const connection of [...this.senders]) {
      this.dropSender(connection);
      this.notifyDownstream(connection);
    }
  }

  observedSenders(): WalSenderInfo[] {
    const followers = this.senders.map(({ name, reported, pid }) => ({
      name,
      streaming: true,
      flushLsn: BigInt(reported),
      pid,
    }));
    return [...followers, ...this.selfAck.observedSenders()];
  }
}
