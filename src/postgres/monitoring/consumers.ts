/**
 * Manages WAL consumers other than followers: the archive and user slots. Preserves what the next leader will need for
 * them, and cleans up after a former leader.
 */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { withHint } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemSource } from "../../core/messages/problem_sources.js";
import { sameItems } from "../../core/shallow_equal.js";
import type { History } from "../../core/wal/history.js";
import { type Duty, SKIPPED } from "../../platform/duties.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { Mutex } from "../../platform/mutex.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory } from "../data_directory/history_file.js";
import { parseSegmentName } from "../data_directory/segment_name.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { observeStandby } from "../replication/observe.js";
import { followerSlotProblems, leaderSlotProblems, reportedSlotProblems } from "../replication/slot_problems.js";
import { ARCHIVE_SLOT } from "../replication/slots.js";
import {
  isOfMigration,
  SUBSCRIPTIONS,
  type Subscription,
  subscriptionProblems,
} from "../replication/subscription_problems.js";
import { expediteSlotSync, updateSynchronizedStandbySlots } from "../replication/synchronized_slots.js";
import { applySlotPlan, findSlotsMissingWal, planSlots } from "../replication/user_slots.js";
import { keepBytesOf } from "../server/wal_budget.js";
import { LeaderSession } from "../session/leader_session.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { USER_SLOTS, type UserSlot, type UserSlotsRow } from "../sql/slots.js";
import { ArchiveForkCheck } from "./archive_fork_check.js";
import { ArchiveManager } from "./archive_manager.js";
import { LogicalSlots, type LogicalSlotsOptions } from "./logical_slots.js";
import type { ServerRole } from "./observer.js";

interface ConsumersOptions extends LocalPostgresOptions, Pick<LogicalSlotsOptions, "recordSoleSlots"> {
  /** The history of this node's timeline, or null if it is not the leader. */
  readonly leaderHistory: () => History | null;
  /** Receives the slots that a promotion of this node would lose, or null while that is unknown. */
  readonly setSlotProblems: (problems: readonly Problem[] | null) => void;
}

/** What belongs to one role of one server. A new role shares none of it, so it never waits for the previous one. */
interface RoleWork extends ServerRole {
  readonly archive: ArchiveManager;
  readonly leader: LeaderSession;
  /** A dedicated session, so that a slow slot or archive delays no observation or operation. */
  session: Session | null;
  isBusy: boolean;
}

/** Slots advance continuously, so only problems that persist this long are reported. */
const PERSISTENT_MS = 60_000;

export class Consumers {
  private readonly forks: ArchiveForkCheck;
  private readonly logicalSlots: LogicalSlots;
  private readonly duty: Duty;
  private work: RoleWork | null = null;
  /** This node has been leader since its last check as a follower. */
  private wasLeader = false;
  /** Cached contents of slots_of_leader.json, or null before it is read. */
  private names: readonly string[] | null = null;
  /** The last write of the previous role may still be running. */
  private readonly writes = new Mutex();
  private readonly slotProblems = new PersistentProblems();

  constructor(private readonly options: ConsumersOptions) {
    this.duty = options.duties.add("slots_and_archive");
    this.forks = new ArchiveForkCheck(options);
    this.logicalSlots = new LogicalSlots(options);
  }

  /** Runs in the background, since the archive or the leader may be slow. */
  check(current: ServerRole): void {
    const work = this.work?.signal === current.signal ? this.work : this.beginRole(current);
    if (work.isBusy || work.signal.aborted) return;
    work.isBusy = true;
    void this.duty
      .run(() => this.checkAs(work), work.signal)
      .finally(() => {
        work.isBusy = false;
        if (work.signal.aborted) disconnect(work);
      });
  }

  private beginRole(current: ServerRole): RoleWork {
    const { start, reportProblems, credentials, self, report } = this.options;
    const { role, signal } = current;
    const archive = new ArchiveManager({
      start,
      signal,
      reportProblems: (...args) => void (signal.aborted || reportProblems(...args)),
      onArchived: (archived) => void (signal.aborted || report({ kind: "archive_observed", archived })),
    });
    if (this.work?.role !== role) {
      // Problems from the previous role no longer apply. Those of the previous sidecar stay until they are checked.
      const obsolete: ProblemSource[] =
        role === "follower" ? ["slots", "lost_slots", "subscriptions", "archive_fork"] : [];
      if (this.work !== null || !archive.isEnabled) obsolete.push("archive");
      if (start.repository === undefined) obsolete.push("archive_fork");
      for (const source of obsolete) reportProblems(source, []);
      this.options.setSlotProblems(role === "leader" ? [] : null);
    }
    const leader = new LeaderSession({
      replicationUser: start.hba.replicationUser,
      credentials: () => credentials.current(),
      name: `${self} reads slots`,
      major: () => start.binaries.major,
    });
    const work: RoleWork = { ...current, archive, leader, session: null, isBusy: false };
    signal.addEventListener("abort", () => disconnect(work), { once: true });
    this.work = work;
    return work;
  }

  private async checkAs(work: RoleWork): Promise<unknown> {
    const session = work.session?.alive ? work.session : await work.instance.open();
    work.session = session;
    work.signal.throwIfAborted();
    if (work.role === "follower") return this.follow(work, session);
    const history = this.options.leaderHistory();
    return history === null ? SKIPPED : this.lead(work, session, history);
  }

  private async lead({ instance, archive, signal }: RoleWork, session: Session, history: History): Promise<void> {
    this.wasLeader = true;
    // First, so that no other failure keeps the leader from archiving.
    const isArchiving = await this.forks.lead(session, history, signal);
    const { slots } = await userSlots(session);
    await this.trackSlots(slots.map(({ slot_name }) => slot_name));
    signal.throwIfAborted();
    const { major } = instance.start.binaries;
    this.options.reportProblems("slots", leaderSlotProblems(slots, major, keepBytesOf(this.options.start)));
    await this.logicalSlots.lead(session, history.timeline, slots, signal);
    const subscriptions = await session.query<Subscription>(SUBSCRIPTIONS);
    this.options.reportProblems("subscriptions", subscriptionProblems(subscriptions), {
      isMigrating: subscriptions.some(isOfMigration),
    });
    await updateSynchronizedStandbySlots(session, this.options.start);
    await expediteSlotSync(session, this.options.start);
    if (isArchiving) await archive.lead(session, instance.running.logFile, history);
  }

  private async follow(work: RoleWork, session: Session): Promise<void> {
    const { walreceiver } = await observeStandby(session);
    const { senderHost: host, senderPort: port, receivedTimeline: timeline } = walreceiver ?? {};
    if (walreceiver?.status !== "streaming" || !host || !port || !timeline) return;
    const { idAt, addressOf } = this.options;
    const address = { host, port };
    const id = this.options.leaderBehindRelay?.() ?? idAt(address);
    const leader = await work.leader.queryRow<UserSlotsRow>(
      (id === null ? null : addressOf(id)) ?? { ...address, tls: this.options.tls?.requirementFor(null) },
      USER_SLOTS,
      [ARCHIVE_SLOT],
    );
    if (leader.in_recovery) return;
    const before = await userSlots(session);
    work.signal.throwIfAborted();
    this.logicalSlots.follow(before.slots);
    // Include slots created just before this node stepped down.
    if (this.wasLeader)
      await this.trackSlots([...(await this.trackedSlots()), ...before.slots.map((slot) => slot.slot_name)]);
    this.wasLeader = false;
    const slotCount = leader.slots.length + before.slots.length + (await this.trackedSlots()).length;
    const slotProblems = slotCount === 0 ? [] : await this.copySlots(session, leader.slots, before.slots);
    work.signal.throwIfAborted();
    this.options.setSlotProblems(reportedSlotProblems(slotProblems, this.slotProblems.update(slotProblems)));
    if (!work.archive.isEnabled) return;
    const read = await readHistory(this.options.start.dataDir, timeline);
    if (read.kind === "history") await work.archive.follow(read.history);
  }

  /** Returns the problems with the copied slots. */
  private async copySlots(
    session: Session,
    leader: readonly UserSlot[],
    before: readonly UserSlot[],
  ): Promise<readonly Problem[]> {
    const plan = planSlots(leader, before, new Set(await this.trackedSlots()));
    // Record the slots first, so that one left by a crash is dropped next time.
    await this.trackSlots([...plan.ofLeader, ...plan.drop]);
    await applySlotPlan(session, plan);
    await this.trackSlots(plan.ofLeader);
    for (const { slot_name, database } of plan.gone)
      this.options.warn(
        withHint(
          `dropped logical slot ${slot_name} (${database}) because this node is no longer the leader, and the new ` +
            "leader has no slot with that name",
          "recreate it on the leader and resynchronize the subscriber",
        ),
        null,
      );
    const { slots } = await userSlots(session);
    return followerSlotProblems(leader, slots, findSlotsMissingWal(leader, slots, await this.localWalPredicate()));
  }

  /** Returns a test for whether pg_wal has the segment containing an LSN, on any timeline. */
  private async localWalPredicate(): Promise<(lsn: bigint) => boolean> {
    const { dataDir } = this.options.start;
    const bytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
    const names = await readdir(join(dataDir, "pg_wal"));
    const numbers = new Set(names.map((name) => parseSegmentName(name, bytes)?.number));
    return (lsn) => numbers.has(lsn / bytes);
  }

  private get file(): string {
    return join(this.options.start.stateDir, "postgres", "slots_of_leader.json");
  }

  /** Only this sidecar writes the file, so it is read once. */
  private async trackedSlots(): Promise<readonly string[]> {
    this.names ??= await readSlotNames(this.file);
    return this.names;
  }

  private trackSlots(names: readonly string[]): Promise<void> {
    return this.writes.run(() => this.writeSlotNames([...new Set(names)].sort()));
  }

  private async writeSlotNames(sorted: readonly string[]): Promise<void> {
    if (sameItems(sorted, await this.trackedSlots())) return;
    // After a failed write, the file may contain either list.
    this.names = null;
    await writeJsonFile(this.file, sorted, { user: this.options.start.user, sync: "file" });
    this.names = sorted;
  }
}

/** A statement that is running fails at once. */
function disconnect({ session, leader, signal }: RoleWork): void {
  session?.abandon(signal.reason);
  void leader.close();
}

async function readSlotNames(file: string): Promise<readonly string[]> {
  const { value } = await readJsonFile(file, z.array(z.unknown()));
  // With an empty list, no slot is dropped.
  return value?.filter((name) => typeof name === "string") ?? [];
}

async function userSlots(session: Session): Promise<{ readonly slots: readonly UserSlot[] }> {
  return oneRow<UserSlotsRow>(session, USER_SLOTS, [ARCHIVE_SLOT]);
}

/** Passes on only the problems that have persisted for `PERSISTENT_MS`. */
class PersistentProblems {
  private readonly sinceMs = new Map<string, number>();

  update(problems: readonly Problem[]): readonly Problem[] {
    const nowMs = performance.now();
    for (const code of this.sinceMs.keys()) if (!problems.some((f) => f.code === code)) this.sinceMs.delete(code);
    for (const { code } of problems) if (!this.sinceMs.has(code)) this.sinceMs.set(code, nowMs);
    return problems.filter(({ code }) => nowMs - (this.sinceMs.get(code) ?? nowMs) >= PERSISTENT_MS);
  }
}
