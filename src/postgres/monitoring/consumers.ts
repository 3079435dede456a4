/**
 * Manages WAL consumers other than followers: the archive and user slots. Preserves what the next leader will need for
 * them, and cleans up after a former leader.
 */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemSource } from "../../core/messages/problem_sources.js";
import { sameItems } from "../../core/shallow_equal.js";
import type { History } from "../../core/wal/history.js";
import { type Duty, SKIPPED } from "../../platform/duties.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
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
import type { Instance } from "../server/instance.js";
import { LeaderSession } from "../session/leader_session.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { USER_SLOTS, type UserSlot, type UserSlotsRow } from "../sql/slots.js";
import { ArchiveForkCheck } from "./archive_fork_check.js";
import { ArchiveManager } from "./archive_manager.js";

interface ConsumersOptions extends LocalPostgresOptions {
  /** The history of this node's timeline, or null if it is not the leader. */
  readonly leaderHistory: () => History | null;
  /** Receives the slots that a promotion of this node would lose, or null while that is unknown. */
  readonly setSlotProblems: (problems: readonly Problem[] | null) => void;
  readonly shutdownSignal: AbortSignal;
}

/** Slots advance continuously, so only problems that persist this long are reported. */
const PERSISTENT_MS = 60_000;

export class Consumers {
  private readonly archive: ArchiveManager;
  private readonly forks: ArchiveForkCheck;
  private readonly leader: LeaderSession;
  private readonly duty: Duty;
  private isBusy = false;
  private role: "leader" | "follower" | null = null;
  /** This node has been leader since its last check as a follower. */
  private wasLeader = false;
  /** A dedicated session, so that a slow slot or archive delays no observation or operation. */
  private dedicated: { readonly instance: Instance; readonly session: Session } | null = null;
  /** Cached contents of slots_of_leader.json, or null before it is read. */
  private names: readonly string[] | null = null;
  private readonly slotProblems = new PersistentProblems();

  constructor(private readonly options: ConsumersOptions) {
    const { start, reportProblems, shutdownSignal, credentials, self } = options;
    this.duty = options.duties.add("slots_and_archive");
    this.archive = new ArchiveManager({
      start,
      reportProblems,
      shutdownSignal,
      onArchived: (archived) => options.report({ kind: "archive_observed", archived }),
    });
    this.forks = new ArchiveForkCheck(options);
    this.leader = new LeaderSession({
      replicationUser: start.hba.replicationUser,
      credentials: () => credentials.current(),
      name: `${self} reads slots`,
      major: () => start.binaries.major,
    });
    shutdownSignal.addEventListener("abort", () => void this.close(), { once: true });
  }

  /** Runs in the background, since the archive or the leader may be slow. */
  check(instance: Instance, role: "leader" | "follower"): void {
    if (this.isBusy || this.options.shutdownSignal.aborted) return;
    this.isBusy = true;
    void this.duty
      .run(() => this.checkAs(role, instance))
      .finally(() => {
        this.isBusy = false;
      });
  }

  private async checkAs(role: "leader" | "follower", instance: Instance): Promise<unknown> {
    if (this.role !== role) {
      // Problems from the previous role no longer apply. Those of the previous sidecar stay until they are checked.
      const obsolete: ProblemSource[] = role === "follower" ? ["slots", "subscriptions", "archive_fork"] : [];
      if (this.role !== null || !this.archive.isEnabled) obsolete.push("archive");
      if (this.options.start.repository === undefined) obsolete.push("archive_fork");
      for (const source of obsolete) this.options.reportProblems(source, []);
      this.options.setSlotProblems(role === "leader" ? [] : null);
    }
    this.role = role;
    const session = await this.session(instance);
    if (role === "follower") return this.follow(session);
    const history = this.options.leaderHistory();
    return history === null ? SKIPPED : this.lead(instance, session, history);
  }

  private async session(instance: Instance): Promise<Session> {
    const { dedicated } = this;
    if (dedicated?.instance === instance && dedicated.session.alive) return dedicated.session;
    await dedicated?.session.close();
    const session = await instance.open();
    this.dedicated = { instance, session };
    if (this.options.shutdownSignal.aborted) await this.close();
    return session;
  }

  private async close(): Promise<void> {
    await Promise.allSettled([this.leader.close(), this.dedicated?.session.close()]);
  }

  private async lead(instance: Instance, session: Session, history: History): Promise<void> {
    this.wasLeader = true;
    // First, so that no other failure keeps the leader from archiving.
    const isArchiving = await this.forks.lead(session, history);
    await this.leader.close();
    const { slots } = await userSlots(session);
    await this.trackSlots(slots.map(({ slot_name }) => slot_name));
    this.options.reportProblems("slots", leaderSlotProblems(slots, instance.start.binaries.major));
    const subscriptions = await session.query<Subscription>(SUBSCRIPTIONS);
    this.options.reportProblems("subscriptions", subscriptionProblems(subscriptions), {
      isMigrating: subscriptions.some(isOfMigration),
    });
    await updateSynchronizedStandbySlots(session, this.options.start);
    await expediteSlotSync(session, this.options.start);
    if (isArchiving) await this.archive.lead(session, instance.running.logFile, history);
  }

  private async follow(session: Session): Promise<void> {
    const { walreceiver } = await observeStandby(session);
    const { senderHost: host, senderPort: port, receivedTimeline: timeline } = walreceiver ?? {};
    if (walreceiver?.status !== "streaming" || !host || !port || !timeline) return;
    const { idAt, addressOf } = this.options;
    const address = { host, port };
    const id = this.options.leaderBehindRelay?.() ?? idAt(address);
    const leader = await this.leader.queryRow<UserSlotsRow>(
      (id === null ? null : addressOf(id)) ?? { ...address, tls: this.options.tls?.requirementFor(null) },
      USER_SLOTS,
      [ARCHIVE_SLOT],
    );
    if (leader.in_recovery) return;
    const before = await userSlots(session);
    // Include slots created just before this node stepped down.
    if (this.wasLeader)
      await this.trackSlots([...(await this.trackedSlots()), ...before.slots.map((slot) => slot.slot_name)]);
    this.wasLeader = false;
    const slotCount = leader.slots.length + before.slots.length + (await this.trackedSlots()).length;
    const slotProblems = slotCount === 0 ? [] : await this.copySlots(session, leader.slots, before.slots);
    this.options.setSlotProblems(reportedSlotProblems(slotProblems, this.slotProblems.update(slotProblems)));
    if (!this.archive.isEnabled) return;
    const read = await readHistory(this.options.start.dataDir, timeline);
    if (read.kind === "history") await this.archive.follow(read.history);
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
        `dropped logical slot ${slot_name} (${database}) because this node is no longer the leader, and the new ` +
          "leader has no slot with that name. Hint: recreate it on the leader and resynchronize the subscriber.",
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

  private async trackSlots(names: readonly string[]): Promise<void> {
    const sorted = [...new Set(names)].sort();
    if (sameItems(sorted, await this.trackedSlots())) return;
    // After a failed write, the file may contain either list.
    this.names = null;
    await writeJsonFile(this.file, sorted, { user: this.options.start.user, sync: "file" });
    this.names = sorted;
  }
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
