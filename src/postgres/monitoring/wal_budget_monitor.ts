/** Keeps the retained WAL within the space of its disk: design/replication.md#wal-budget */

import { withHint } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { SKIPPED } from "../../platform/duties.js";
import { readIfExists } from "../../platform/exists.js";
import { formatMegabytes, MB, parameterBytes } from "../../platform/format.js";
import { Periodic } from "../../platform/periodic.js";
import { signal } from "../../platform/process/proc_table.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { ARCHIVE_SLOT, tryDropSlot } from "../replication/slots.js";
import type { Instance } from "../server/instance.js";
import { fileSettings } from "../server/settings.js";
import { walBudgetPath } from "../server/settings_file.js";
import {
  DEFAULT_KEEP_BYTES,
  DEFAULT_MAX_WAL_BYTES,
  keepBytesOf,
  NO_ALTERED_RETENTION,
  WAL_BUDGET_FILE,
  type WalFacts,
  type WalLimits,
  walBudgetText,
  walLimits,
} from "../server/wal_budget.js";
import {
  largestLag,
  neededBytes,
  needsCheckpoint,
  planRelease,
  type ReleasePlan,
  type RetainingSlot,
  spaceForSlots,
  type WalUsage,
} from "../server/wal_release.js";
import { oneRow } from "../session/runner.js";
import { isNoSpaceError, megabytes, quantizeBytes } from "./disk_space.js";
import type { WalDisk } from "./disk_space_monitor.js";
import type { Serializer } from "./server_access.js";

const CHECK_INTERVAL_MS = 2_000;
const LIMITED_INTERVAL_MS = 500;
/** Each change needs a reload, so more space is used only from this factor on. */
const GROWTH_MIN = 1.2;
/** A consumer's lag comes in bursts, so its peak counts for this long, unless the space drops sharply. */
const PEAK_MS = 15_000;
/** The period over which the write rate is measured. It exceeds the interval at which a standby's slots advance. */
const SAMPLES_MS = 5_000;

/** The logical slots of a migration have the prefix of the members' slots. */
const USAGE = `
  select pg_conf_load_time()::text as loaded_at, (written - '0/0')::float8 as written,
         exists (select from pg_stat_wal_receiver) as is_streaming,
         array(select json_build_object(
                 'name', slot_name,
                 'isProtected', slot_name = '${ARCHIVE_SLOT}' or slot_type = 'logical'
                                or not (temporary or starts_with(slot_name, 'quorate_')),
                 'isActive', active,
                 'lagBytes', greatest(written, pg_last_wal_replay_lsn(), restart_lsn) - restart_lsn,
                 'isBehindCheckpoint', restart_lsn < redo_lsn)
                 from pg_replication_slots, pg_control_checkpoint()
                where wal_status <> 'lost' and restart_lsn is not null order by slot_name) as slots
    from (select case when pg_is_in_recovery() then pg_last_wal_receive_lsn() else pg_current_wal_lsn() end)
           as wal(written)`;

/** `written` is null until a standby has received WAL. */
type UsageRow = { loaded_at: string; written: number | null; is_streaming: boolean; slots: RetainingSlot[] };

/** `max_wal` is the value that would apply without the budget. */
const SETTINGS = `
  select pg_size_bytes(current_setting('wal_segment_size'))::float8 as segment,
         pg_size_bytes(current_setting('max_slot_wal_keep_size'))::float8 as slot_limit,
         (select case when sourcefile like '%/${WAL_BUDGET_FILE}' then
                   (select setting from pg_file_settings where lower(name) = 'max_wal_size'
                       and sourcefile not like '%/${WAL_BUDGET_FILE}' order by seqno desc limit 1)
                 else setting end from pg_settings where name = 'max_wal_size') as max_wal,
         bool_or(source = 'command line') as is_fixed,
         bool_or(sourcefile like '%/postgresql.auto.conf') is true as is_altered
    from pg_settings where name in ('max_slot_wal_keep_size', 'wal_keep_size')`;

type SettingsRow = {
  segment: number;
  slot_limit: number;
  max_wal: string | null;
  is_fixed: boolean;
  is_altered: boolean;
};

interface Options
  extends Pick<LocalPostgresOptions, "self" | "start" | "reportProblems" | "duties" | "warn" | "logEvent" | "reserve"> {
  readonly instance: () => Instance | null;
  /** Null if the file system reports no size, and undefined while it has not been measured. */
  readonly disk: () => WalDisk;
  readonly serialized: Serializer;
  readonly shutdownSignal: AbortSignal;
}

export class WalBudgetMonitor {
  private settings: { readonly loadedAt: string; readonly row: SettingsRow } | null = null;
  private measured: { readonly disk: WalDisk; readonly bytes: number } | null = null;
  private spaceBytes = 0;
  private exactSpaceBytes = 0;
  private samples: { readonly atMs: number; readonly written: number | null; readonly slotSpaceBytes: number }[] = [];
  private warned = { atRisk: "", released: "" };
  private peak = { bytes: 0, atMs: 0 };
  /** What the server has loaded. */
  private applied: string | null = null;
  private appliedLimits: WalLimits | null = null;
  /** WAL has been released since the last forced checkpoint. */
  private isReleaseDue = false;
  private isSpaceLow = true;
  private wasUrgent = false;
  private isReleasing = false;
  private hasUsedReserve = false;

  constructor(private readonly options: Options) {}

  start(): void {
    new Periodic(() => this.check(), {
      pauseMs: () => (this.isSpaceLow ? LIMITED_INTERVAL_MS : CHECK_INTERVAL_MS),
      duty: this.options.duties.add("wal_budget"),
      signal: this.options.shutdownSignal,
    }).start();
  }

  /** The free space that optional work must leave on the disk of the WAL, so that it costs no slot its WAL. */
  slotReserveBytes(): number {
    const disk = this.options.disk();
    if (disk.kind !== "measured" || this.settings === null || this.samples.length === 0) return 0;
    // A standby's slots are briefly behind each new checkpoint.
    const spaceBytes = Math.min(...this.samples.map(({ slotSpaceBytes }) => slotSpaceBytes));
    return Math.max(0, spaceBytes - disk.segments * this.settings.row.segment);
  }

  private async check(): Promise<unknown> {
    const { start, self, reportProblems } = this.options;
    const [instance, disk] = [this.options.instance(), this.options.disk()];
    if (instance === null || disk.kind === "no_data_directory") return SKIPPED;
    const usage = await oneRow<UsageRow>(instance.background, USAGE);
    if (this.settings?.loadedAt !== usage.loaded_at)
      this.settings = { loadedAt: usage.loaded_at, row: await oneRow<SettingsRow>(instance.background, SETTINGS) };
    const { row } = this.settings;
    this.updateSpace(disk, row.segment);
    const nowMs = performance.now();
    const needed = neededBytes(usage.slots);
    if (needed >= this.peak.bytes || nowMs - this.peak.atMs > PEAK_MS) this.peak = { bytes: needed, atMs: nowMs };
    const facts: WalFacts = {
      spaceBytes: this.spaceBytes,
      segmentBytes: row.segment,
      keepBytes: keepBytesOf(start),
      maxWalBytes: chosenMaxWalBytes(row.max_wal, Object.hasOwn(fileSettings(start.userSettings), "max_wal_size")),
      neededBytes: this.peak.bytes,
    };
    const current = this.sample(facts, usage, nowMs);
    const plan = planRelease(facts, current);
    this.isSpaceLow = plan.atRisk.length > 0 || walBudgetText(facts, walLimits(facts)) !== "";
    reportProblems("wal_budget", [
      ...walBudgetProblems(self, facts, row.is_fixed ? row.slot_limit : null),
      ...slotRiskProblems(facts, plan.atRisk),
    ]);
    if (!row.is_fixed) this.warnAboutSlots(facts, plan);
    if (row.is_altered) await this.revertAlterSystem(instance);
    for (const slot of plan.drop) await this.dropMemberSlot(instance, slot);
    const content = walBudgetText(facts, plan.limits);
    if (content !== this.applied) await this.apply(instance, content, plan.limits);
    const walBytes = disk.kind === "measured" ? disk.segments * row.segment : 0;
    const isUrgent = this.isReleaseDue && needsCheckpoint(facts, current, walBytes);
    // One check later, when the checkpointer has the new limits.
    if (isUrgent && this.wasUrgent && !this.isReleasing) void this.forceCheckpoint(instance);
    this.wasUrgent = isUrgent && this.isReleaseDue;
    return undefined;
  }

  private sample(facts: WalFacts, { slots, written, is_streaming }: UsageRow, nowMs: number): WalUsage {
    const recent = this.samples.filter(({ atMs }) => nowMs - atMs <= SAMPLES_MS);
    const first = recent[0] ?? this.samples.at(-1);
    this.samples = [...recent, { atMs: nowMs, written, slotSpaceBytes: spaceForSlots(facts, slots) }];
    // `archive_timeout` skips up to one segment on a server that is almost idle.
    const bytesPerS =
      written === null || first?.written == null
        ? 0
        : (Math.max(0, written - first.written - facts.segmentBytes) * 1000) / (nowMs - first.atMs);
    return { slots, exactSpaceBytes: this.exactSpaceBytes, bytesPerS, isStreaming: is_streaming };
  }

  private warnAboutSlots(facts: WalFacts, plan: ReleasePlan): void {
    const { warn } = this.options;
    const [atRisk, released] = [slotNames(plan.atRisk), slotNames(plan.released)];
    if (atRisk !== this.warned.atRisk)
      for (const { text, next } of slotRiskProblems(facts, plan.atRisk)) warn(withHint(text, next), null);
    if (released !== this.warned.released && released !== "")
      warn(`a full disk is imminent: the next checkpoint invalidates replication slot ${released} on this node`, null);
    this.warned = { atRisk, released };
  }

  /** The slot maintenance creates it again at the last checkpoint, as it does a lost slot. */
  private async dropMemberSlot(instance: Instance, { name, lagBytes }: RetainingSlot): Promise<void> {
    if (!(await tryDropSlot(instance.background, name))) return;
    const cause = "which exceeds rejoin.keep_wal or the disk space";
    this.options.warn(`released ${megabytes(lagBytes)} of WAL of the inactive slot ${name}, ${cause}`, null);
    this.isReleaseDue = true;
  }

  /** A file system may free the space of removed WAL late, so a shortage counts only if two measurements show it. */
  private updateSpace(disk: WalDisk, segmentBytes: number): void {
    if (disk === this.measured?.disk) return;
    const bytes = disk.kind === "measured" ? disk.freeBytes + disk.segments * segmentBytes : Number.POSITIVE_INFINITY;
    const exact = Math.max(bytes, this.measured?.bytes ?? 0);
    const confirmed = Number.isFinite(exact) ? quantizeBytes(exact) : exact;
    this.exactSpaceBytes = exact;
    this.measured = { disk, bytes };
    if (confirmed < this.spaceBytes / GROWTH_MIN) this.peak.bytes = 0;
    if (confirmed < this.spaceBytes || confirmed >= this.spaceBytes * GROWTH_MIN) this.spaceBytes = confirmed;
  }

  private async apply(instance: Instance, content: string, limits: WalLimits): Promise<void> {
    const { start, logEvent, reserve } = this.options;
    const path = walBudgetPath(start.stateDir);
    const before = await readIfExists(path);
    const write = () => writeFileDurably({ path, content, user: start.user, sync: "file" });
    // Also written when empty, because PostgreSQL logs a missing file at each reload.
    if (content !== before)
      await write().catch(async (error: unknown) => {
        // Without the lower limits, a full disk would stay full. Only one attempt may use the reserve.
        if (!isNoSpaceError(error) || this.hasUsedReserve) throw error;
        this.hasUsedReserve = true;
        await reserve?.free(false);
        await write();
      });
    this.hasUsedReserve = false;
    if (content !== "" || (before ?? "") !== "") {
      await this.reload(instance);
      const text = Object.entries(limits).map(([name, bytes]) => `${name} = ${formatMegabytes(bytes)}`);
      logEvent?.({
        level: "info",
        mark: "wal_budget_changed",
        text: `adjusted the WAL limits to the disk space: ${text.join(", ")}`,
        data: limits,
      });
    }
    const isLowered = (name: keyof WalLimits) =>
      limits[name] < (this.appliedLimits?.[name] ?? Number.POSITIVE_INFINITY);
    this.isReleaseDue =
      content !== "" && (this.isReleaseDue || isLowered("max_slot_wal_keep_size") || isLowered("wal_keep_size"));
    [this.applied, this.appliedLimits] = [content, limits];
  }

  private async revertAlterSystem(instance: Instance): Promise<void> {
    const { start, warn } = this.options;
    await this.reload(instance, () => writeAutoConf(start.dataDir, NO_ALTERED_RETENTION, start.user));
    warn(
      withHint("reverted ALTER SYSTEM of wal_keep_size or max_slot_wal_keep_size", "set rejoin.keep_wal instead"),
      null,
    );
  }

  private reload(instance: Instance, prepare?: () => Promise<void>): Promise<void> {
    return this.options.serialized(async () => {
      // A later start reads the files itself.
      if (this.options.instance() !== instance) return;
      await prepare?.();
      signal(instance.running.process, "SIGHUP");
    });
  }

  /** Only a checkpoint removes WAL. */
  private async forceCheckpoint(instance: Instance): Promise<void> {
    this.options.warn("a full disk is imminent: running a checkpoint to remove released WAL", null);
    this.isReleaseDue = false;
    this.isReleasing = true;
    await instance
      .withSession((session) => session.query("checkpoint"))
      .catch((error: unknown) => this.options.warn("could not run a checkpoint to release retained WAL", error));
    this.isReleasing = false;
  }
}

function slotNames(slots: readonly RetainingSlot[]): string {
  return slots.map(({ name }) => name).join(", ");
}

function slotRiskProblems({ spaceBytes }: WalFacts, slots: readonly RetainingSlot[]): Problem[] {
  if (slots.length === 0) return [];
  const text = `low disk space: replication slot ${slotNames(slots)} retains ${megabytes(largestLag(slots))} of the ${megabytes(spaceBytes)} available for WAL, and will be invalidated before the disk is full`;
  const consumer = slots.every(({ name }) => name === ARCHIVE_SLOT) ? "archiving" : "the slot's consumer";
  return [
    { code: "slot_disk_space_low", text, next: `free disk space, enlarge the disk, or let ${consumer} catch up` },
  ];
}

/** initdb writes the default into postgresql.conf, so that value is a choice only in `postgres.settings`. */
function chosenMaxWalBytes(value: string | null, isConfigured: boolean): number | null {
  if (value === null) return null;
  const bytes = parameterBytes(value, MB);
  return Number.isNaN(bytes) || (bytes === DEFAULT_MAX_WAL_BYTES && !isConfigured) ? null : bytes;
}

/** @param fixedBytes the slot limit of a server that has it on its command line, where no reload changes it. */
export function walBudgetProblems(self: string, facts: WalFacts, fixedBytes: number | null): Problem[] {
  const { keepBytes, maxWalBytes, spaceBytes } = facts;
  const limit = walLimits({ ...facts, neededBytes: 0 }).max_slot_wal_keep_size;
  const problems: Problem[] = [];
  const exceeds = (name: string, bytes: number, effect: string, next = `enlarge the disk, or lower ${name}`) => {
    const text = `${name} = ${formatMegabytes(bytes)} is too large for the ${formatMegabytes(spaceBytes)} of disk space available for WAL, so ${effect}`;
    problems.push({ code: "wal_budget_exceeded", text, next });
  };
  if (limit < keepBytes && fixedBytes !== null && limit < fixedBytes)
    exceeds(
      "max_slot_wal_keep_size",
      fixedBytes,
      "retained WAL can fill the disk",
      `to apply a lower limit, run quorate restart ${self}`,
    );
  else if (limit < keepBytes && keepBytes !== DEFAULT_KEEP_BYTES)
    exceeds("rejoin.keep_wal", keepBytes, `only ${formatMegabytes(limit)} are retained for a node that is down`);
  if (maxWalBytes !== null && maxWalBytes + limit > spaceBytes)
    exceeds("max_wal_size", maxWalBytes, "heavy writes can fill the disk");
  return problems;
}
