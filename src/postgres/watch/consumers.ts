/**
 * Manages WAL consumers other than followers: the archive and user slots. Preserves what the next leader will need for
 * them, and cleans up after a former leader.
 */

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/log/history.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { sameItems } from "../../core/same_items.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { explain, hasCode } from "../../platform/errors.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory } from "../data_directory/history_file.js";
import { segmentOf } from "../data_directory/segment_name.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { observeStandby } from "../replication/observe.js";
import { troublesOfFollower, troublesOfLeader } from "../replication/slot_troubles.js";
import { ARCHIVE_SLOT } from "../replication/slots.js";
import { SUBSCRIPTIONS, type Subscription, troublesOfSubscriptions } from "../replication/subscription_troubles.js";
import { holdSubscribersBack, hurryCopies } from "../replication/synchronized_slots.js";
import { beginTooLate, carryOut, planSlots } from "../replication/user_slots.js";
import type { Instance } from "../server/instance.js";
import { LeaderSession } from "../session/leader_session.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { USER_SLOTS, type UserSlot, type UserSlotsRow } from "../sql/slots.js";
import { ArchiveKeeper } from "./archive_keeper.js";

interface ConsumersOptions extends LocalPostgresOptions {
  /** The history of this node's timeline, or null if it is not the leader. */
  readonly leads: () => History | null;
  readonly ending: AbortSignal;
}

/** Slots advance continuously, so only problems that persist this long are reported. */
const LASTING_MS = 60_000;

export class Consumers {
  private readonly archive: ArchiveKeeper;
  private readonly leader: LeaderSession;
  private busy = false;
  private role: "leader" | "follower" | null = null;
  /** This node has been leader since its last check as a follower. */
  private led = false;
  /** A dedicated session, so that a slow slot or archive delays no observation or operation. */
  private own: { readonly instance: Instance; readonly session: Session } | null = null;
  /** Cached contents of slots_of_leader.json, or null before it is read. */
  private names: readonly string[] | null = null;
  private readonly lacks = new Lasting();
  private readonly failures = new Lasting();

  constructor(private readonly options: ConsumersOptions) {
    const { start, troubles, ending, credentials, self } = options;
    this.archive = new ArchiveKeeper({ start, troubles, ending });
    this.leader = new LeaderSession({
      replicationUser: start.hba.replicationUser,
      credentials: () => credentials.current(),
      name: `${self} reads slots`,
    });
    ending.addEventListener("abort", () => void this.leave(), { once: true });
  }

  /** Runs in the background, since the archive or the leader may be slow. */
  look(instance: Instance, as: "leader" | "follower"): void {
    if (this.busy || this.options.ending.aborted) return;
    this.busy = true;
    void this.lookAs(as, instance).finally(() => {
      this.busy = false;
    });
  }

  private async lookAs(as: "leader" | "follower", instance: Instance): Promise<void> {
    const { troubles, ending } = this.options;
    // Problems from the previous role no longer apply.
    if (this.role !== as) for (const source of ["slots", "subscriptions", "archive"]) troubles(source, []);
    this.role = as;
    try {
      const session = await this.session(instance);
      await (as === "leader" ? this.lead(instance, session) : this.follow(session));
      troubles("consumers", this.failures.of([]));
    } catch (error) {
      // `Instance` reports a server exit.
      if (instance.lost === null && !ending.aborted) troubles("consumers", this.failures.of([failure(as, error)]));
    }
  }

  private async session(instance: Instance): Promise<Session> {
    const { own } = this;
    if (own?.instance === instance && own.session.alive) return own.session;
    await own?.session.close();
    const session = await instance.open();
    this.own = { instance, session };
    if (this.options.ending.aborted) await this.leave();
    return session;
  }

  private async leave(): Promise<void> {
    await Promise.allSettled([this.leader.close(), this.own?.session.close()]);
  }

  private async lead(instance: Instance, session: Session): Promise<void> {
    const history = this.options.leads();
    if (history === null) return;
    this.led = true;
    await this.leader.close();
    const { slots } = await userSlots(session);
    await this.remember(slots.map(({ slot_name }) => slot_name));
    this.options.troubles("slots", troublesOfLeader(slots, instance.start.binaries.major));
    const subscriptions = await session.query<Subscription>(SUBSCRIPTIONS);
    this.options.troubles("subscriptions", troublesOfSubscriptions(subscriptions));
    await holdSubscribersBack(session, this.options.start);
    await hurryCopies(session, this.options.start);
    await this.archive.lead(session, instance.running.logFile, history);
  }

  private async follow(session: Session): Promise<void> {
    const { walreceiver } = await observeStandby(session);
    const { senderHost: host, senderPort: port, receivedTimeline: timeline } = walreceiver ?? {};
    if (walreceiver?.status !== "streaming" || !host || !port || !timeline) return;
    const { idAt, placeOf } = this.options;
    const place = { host, port };
    const id = idAt(place);
    const leader = await this.leader.ask<UserSlotsRow>((id === null ? null : placeOf(id)) ?? place, USER_SLOTS, [
      ARCHIVE_SLOT,
    ]);
    if (leader.in_recovery) return;
    const before = await userSlots(session);
    // Include slots created just before this node stepped down.
    if (this.led) await this.remember([...(await this.remembered()), ...before.slots.map((slot) => slot.slot_name)]);
    this.led = false;
    const users = leader.slots.length + before.slots.length + (await this.remembered()).length;
    const lacks = users === 0 ? [] : await this.copySlots(session, leader.slots, before.slots);
    this.options.troubles("slots", this.lacks.of(lacks));
    if (!this.archive.isWanted) return;
    const read = await readHistory(this.options.start.dataDir, timeline);
    if (read.kind === "history") await this.archive.follow(read.history);
  }

  /** Returns the problems with the copied slots. */
  private async copySlots(
    session: Session,
    leader: readonly UserSlot[],
    before: readonly UserSlot[],
  ): Promise<readonly Trouble[]> {
    const plan = planSlots(leader, before, new Set(await this.remembered()));
    // Record the slots first, so that one left by a crash is dropped next time.
    await this.remember([...plan.ofLeader, ...plan.drop]);
    await carryOut(session, plan);
    await this.remember(plan.ofLeader);
    for (const { slot_name, database } of plan.gone)
      this.options.warn(
        `dropped logical slot ${slot_name} (${database}) because this node is no longer the leader, and the new ` +
          "leader has no slot with that name. Hint: recreate it on the leader and resynchronize the subscriber.",
        null,
      );
    const { slots } = await userSlots(session);
    return troublesOfFollower(leader, slots, beginTooLate(leader, slots, await this.walHere()));
  }

  /** Returns a test for whether pg_wal has the segment containing an LSN, on any timeline. */
  private async walHere(): Promise<(lsn: bigint) => boolean> {
    const { dataDir } = this.options.start;
    const bytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
    const names = await readdir(join(dataDir, "pg_wal"));
    const numbers = new Set(names.map((name) => segmentOf(name, bytes)?.number));
    return (lsn) => numbers.has(lsn / bytes);
  }

  private get file(): string {
    return join(this.options.start.stateDir, "postgres", "slots_of_leader.json");
  }

  /** Only this sidecar writes the file, so it is read once. */
  private async remembered(): Promise<readonly string[]> {
    this.names ??= await namesFrom(this.file);
    return this.names;
  }

  private async remember(names: readonly string[]): Promise<void> {
    const sorted = [...new Set(names)].sort();
    if (sameItems(sorted, await this.remembered())) return;
    const content = `${JSON.stringify(sorted)}\n`;
    // After a failed write, the file may contain either list.
    this.names = null;
    await writeFileDurably({ path: this.file, content, user: this.options.start.user, sync: "file" });
    this.names = sorted;
  }
}

async function namesFrom(file: string): Promise<readonly string[]> {
  try {
    const read: unknown = JSON.parse(await readFile(file, "utf8"));
    return Array.isArray(read) ? read.filter((name) => typeof name === "string") : [];
  } catch (error) {
    // With an empty list, no slot is dropped.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

async function userSlots(session: Session): Promise<{ readonly slots: readonly UserSlot[] }> {
  return oneRow<UserSlotsRow>(session, USER_SLOTS, [ARCHIVE_SLOT]);
}

function failure(as: "leader" | "follower", error: unknown): Trouble {
  const what =
    as === "leader"
      ? "could not maintain the replication slots and the WAL archive"
      : "could not maintain user replication slots on this follower, so they would be lost if it were promoted";
  return {
    code: "slots_not_kept",
    text: `${what}: ${explain(error)}`,
    next: "check the PostgreSQL logs on this node and on the leader, and fix the reported errors",
  };
}

/** Passes on only the problems that have persisted for `LASTING_MS`. */
class Lasting {
  private readonly sinceMs = new Map<string, number>();

  of(found: readonly Trouble[]): readonly Trouble[] {
    const nowMs = performance.now();
    for (const code of this.sinceMs.keys()) if (!found.some((f) => f.code === code)) this.sinceMs.delete(code);
    for (const { code } of found) if (!this.sinceMs.has(code)) this.sinceMs.set(code, nowMs);
    return found.filter(({ code }) => nowMs - (this.sinceMs.get(code) ?? nowMs) >= LASTING_MS);
  }
}
