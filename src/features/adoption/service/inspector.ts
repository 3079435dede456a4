/**
 * Inspects a PostgreSQL server that is not recorded in the state file, without modifying it. The core uses the result
 * to decide whether the server can be adopted.
 */

import { existsSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import type { AdoptionBlocker, UnmanagedPostgres, WalSample } from "../../../core/messages/unmanaged.js";
import { type Lsn, parseLsn } from "../../../core/wal/lsn.js";
import type { Position } from "../../../core/wal/position.js";
import { errorMessage } from "../../../platform/errors.js";
import { ifExists } from "../../../platform/exists.js";
import { type ControlData, readControlData } from "../../../postgres/data_directory/control_data.js";
import { findPostmaster, readPostmasterPid } from "../../../postgres/data_directory/postmaster_pid.js";
import { segmentName } from "../../../postgres/data_directory/segment_name.js";
import { endOfRecordAt } from "../../../postgres/data_directory/wal_records.js";
import { oneRow } from "../../../postgres/session/runner.js";
import type { Session } from "../../../postgres/session/session.js";
import { configBaselinePath } from "../../../postgres/validation/config_baseline.js";
import { ArchiveProbe } from "./archive_probe.js";
import { findFileBlockers, highestTimeline } from "./file_blockers.js";
import { validateFirstRecord } from "./first_record_validation.js";
import { hbaBlockers } from "./hba_blocker.js";
import { loginBlocker } from "./login_blocker.js";
import { findServerBlockers, OLD_SCHEMA_HINT } from "./server_blockers.js";
import type { AdoptionOptions, CopyRole } from "./session.js";
import { openUnmanagedSession } from "./session.js";
import { ADOPTION_FACTS, type AdoptionFactsRow } from "./sql.js";
import { hasQuorateSchema } from "./stopped_schema.js";
import { compareWalSample, takeWalSample } from "./wal_sample.js";

/** Between full inspections, only the position is read. */
const FULL_INSPECTION_INTERVAL_MS = 5_000;

/** The flushed end of WAL, on a primary or a standby. */
const WAL_END = `
  select (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
               else pg_current_wal_flush_lsn() end)::text as lsn`;

export class UnmanagedInspector {
  private session: Session | null = null;
  private last: UnmanagedPostgres | null = null;
  private lastRole: CopyRole = null;
  private lastFullInspectionMs = Number.NEGATIVE_INFINITY;
  /** Whether the position is current. Compared with a stale position, every standby would appear to be ahead. */
  private isExact = false;
  /** Of the last full inspection, if the server was running. */
  private facts: AdoptionFactsRow | null = null;
  private readonly archive: ArchiveProbe;

  constructor(private readonly options: AdoptionOptions) {
    this.archive = new ArchiveProbe(options.start);
  }

  /**
   * @param validate whether a full inspection also validates a leader's first writes. That costs the primary a
   * transaction, so it is done only after an operator has requested the adoption.
   * @throws if the directory is not a readable PostgreSQL data directory.
   */
  async inspect(validate: boolean): Promise<UnmanagedPostgres> {
    const { dataDir } = this.options.start;
    if (this.options.inactive != null) return inspectInactive(dataDir, await this.options.inactive());
    // Take the samples before reading the position, so that no standby's sample can be ahead of it.
    const samples = this.options.samples();
    const running = (await findPostmaster(dataDir)) !== null;
    const role = this.options.copyRole?.() ?? null;
    const isFull =
      role !== this.lastRole ||
      performance.now() - this.lastFullInspectionMs >= FULL_INSPECTION_INTERVAL_MS ||
      this.last?.running !== running;
    const observed =
      isFull || this.last === null
        ? await this.inspectAll(running, validate, role)
        : await this.refreshPosition(this.last);
    if (isFull) this.lastFullInspectionMs = performance.now();
    this.lastRole = role;
    this.last = {
      ...observed,
      compared: observed.primary && this.isExact ? await this.compared(observed.position, samples) : [],
    };
    return this.last;
  }

  /** Runs a full inspection for an operator's request. A failed inspection blocks the adoption. */
  async inspectForRequest(): Promise<UnmanagedPostgres> {
    this.lastFullInspectionMs = Number.NEGATIVE_INFINITY;
    this.facts = null;
    try {
      const observed = await this.inspect(true);
      const blockers = this.facts === null ? [] : await this.archive.check(this.facts);
      return { ...observed, objections: [...observed.objections, ...blockers] };
    } catch (error) {
      if (this.last === null) throw error;
      const reason = `could not inspect PostgreSQL: ${errorMessage(error)}`;
      const blocker = { code: "no_look", reason, nextStep: "fix the error, then try again" };
      return { ...this.last, objections: [...this.last.objections, blocker] };
    }
  }

  async close(): Promise<void> {
    const { session } = this;
    this.session = null;
    await session?.close().catch(() => undefined);
  }

  private async refreshPosition(last: UnmanagedPostgres): Promise<UnmanagedPostgres> {
    if (!last.running) return last;
    this.isExact = false;
    if (this.session === null) return last;
    try {
      const { lsn } = await oneRow<{ lsn: string | null }>(this.session, WAL_END);
      this.isExact = lsn !== null;
      return lsn === null ? last : { ...last, position: { ...last.position, lsn: parseLsn(lsn) } };
    } catch {
      // The server stopped or terminated the session. Force a full inspection next time.
      await this.close();
      this.lastFullInspectionMs = Number.NEGATIVE_INFINITY;
      return last;
    }
  }

  private async inspectAll(running: boolean, validate: boolean, role: CopyRole): Promise<UnmanagedPostgres> {
    const { start } = this.options;
    const control = await readControlData(start.dataDir);
    const observed =
      role !== null
        ? await inspectCopy(start.dataDir, control, running ? "following" : role)
        : running
          ? await this.inspectRunning(control, validate)
          : await inspectStopped(start.dataDir, control);
    const { position, replayed } = observed;
    this.isExact = observed.isExact;
    const wal = { dataDir: start.dataDir, segmentBytes: BigInt(control.walSegmentBytes) };
    return {
      systemIdentifier: String(control.systemIdentifier),
      running,
      primary: observed.primary,
      position,
      compared: [],
      highestTimeline: await highestTimeline(start.dataDir),
      sample:
        observed.primary || role === "following"
          ? null
          : await this.sample(wal, { ...position, lsn: replayed ?? position.lsn }),
      objections: [
        ...(await findFileBlockers(start, control)),
        ...observed.objections,
        ...hbaBlockers(this.options.withoutHba),
      ],
    };
  }

  /** Reuses the previous sample while the WAL still ends in its last segment, which the primary also has. */
  private async sample(wal: Parameters<typeof takeWalSample>[0], end: Position): Promise<WalSample | null> {
    const before = this.last?.sample ?? null;
    const segmentOf = (lsn: bigint) => (lsn - 1n) / wal.segmentBytes;
    const isNear = before !== null && end.lsn >= before.to && segmentOf(end.lsn) === segmentOf(before.to);
    return isNear && before.timeline === end.timeline ? before : takeWalSample(wal, end);
  }

  private async compared(
    position: Position,
    samples: ReturnType<AdoptionOptions["samples"]>,
  ): Promise<UnmanagedPostgres["compared"]> {
    const { start } = this.options;
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const before = this.last?.compared ?? [];
    const compared = samples.map(async ({ node, sample }) => {
      const known = before.find((c) => c.node === node && c.digest === sample.digest && c.result === "same");
      if (known !== undefined) return known;
      const result = await compareWalSample({ dataDir: start.dataDir, segmentBytes }, position, sample);
      return { node, digest: sample.digest, result };
    });
    return Promise.all(compared);
  }

  private async inspectRunning(control: ControlData, validate: boolean): Promise<ServerState> {
    const { start } = this.options;
    const postmaster = await readPostmasterPid(start.dataDir);
    try {
      if (postmaster === null) throw new Error("the server is still starting");
      this.session ??= await openUnmanagedSession(this.options, postmaster);
      const facts = await oneRow<AdoptionFactsRow>(this.session, ADOPTION_FACTS, [start.hba.replicationUser]);
      this.facts = facts;
      const timeline = facts.received_timeline === null ? controlTimeline(control) : BigInt(facts.received_timeline);
      const objections = await findServerBlockers(this.options, this.session, facts, postmaster);
      // Rulesets of an earlier cluster would distort the validation, and are already reported as a blocker.
      const refused =
        validate && !facts.in_recovery && !facts.has_rules
          ? await validateFirstRecord(this.options, () => openUnmanagedSession(this.options, postmaster))
          : null;
      const lsn = facts.lsn === null ? control.checkpointLsn : parseLsn(facts.lsn);
      const all = refused === null ? objections : [...objections, refused];
      const replayed = facts.replayed === null ? null : parseLsn(facts.replayed);
      const isExact = facts.lsn !== null;
      return { primary: !facts.in_recovery, position: { timeline, lsn }, replayed, isExact, objections: all };
    } catch (error) {
      await this.close();
      const stopped = await inspectStopped(start.dataDir, control);
      return {
        ...stopped,
        isExact: false,
        objections: [loginBlocker(error, this.options), ...stopped.objections.filter((each) => each === OLD_SCHEMA)],
      };
    }
  }
}

interface ServerState {
  readonly primary: boolean;
  readonly position: Position;
  /** A standby's replay LSN. Null if it is unknown or replay is deliberately delayed. */
  readonly replayed: Lsn | null;
  readonly isExact: boolean;
  readonly objections: readonly AdoptionBlocker[];
}

function controlTimeline({ checkpointTimeline, minRecoveryTimeline }: ControlData): bigint {
  return checkpointTimeline > minRecoveryTimeline ? checkpointTimeline : minRecoveryTimeline;
}

async function inspectInactive(
  dataDir: string,
  { code, reason, nextStep }: AdoptionBlocker,
): Promise<UnmanagedPostgres> {
  const control = await readControlData(dataDir);
  return {
    systemIdentifier: String(control.systemIdentifier),
    running: (await findPostmaster(dataDir)) !== null,
    primary: false,
    position: { timeline: control.checkpointTimeline, lsn: control.checkpointLsn },
    highestTimeline: controlTimeline(control),
    sample: null,
    compared: [],
    objections: [{ code, reason, nextStep }],
  };
}

/** Uses only pg_control, which is exact only after a clean shutdown. */
async function inspectStopped(dataDir: string, control: ControlData): Promise<ServerState> {
  const standby = existsSync(join(dataDir, "standby.signal")) || control.state === "shut down in recovery";
  const timeline = controlTimeline(control);
  const unclean = uncleanShutdownBlockers(control);
  // Until crash recovery, the catalog on disk may be outdated.
  const isFormerNode =
    (await hasQuorateSchema(dataDir)) || (unclean.length > 0 && existsSync(configBaselinePath(dataDir)));
  const common = {
    replayed: null,
    isExact: unclean.length === 0,
    objections: isFormerNode ? [...unclean, OLD_SCHEMA] : unclean,
  };
  if (standby) {
    const lsn = control.minRecoveryLsn > control.checkpointLsn ? control.minRecoveryLsn : control.checkpointLsn;
    return { ...common, primary: false, position: { timeline, lsn } };
  }
  const position = { timeline, lsn: await readWalEnd(dataDir, control) };
  return { ...common, primary: true, position };
}

async function inspectCopy(dataDir: string, control: ControlData, role: CopyRole): Promise<ServerState> {
  if (role !== "following") {
    // The schemas of the source were checked while it ran.
    const objections = uncleanShutdownBlockers(control);
    return { ...(await inspectStopped(dataDir, control)), objections, primary: role === "nominated" };
  }
  const position = { timeline: control.checkpointTimeline, lsn: control.checkpointLsn };
  const reason = "the data still follows a primary on another host";
  const objections = [{ code: "follows_source", reason, nextStep: "run quorate adopt --cutover" }];
  return { primary: false, position, replayed: null, isExact: false, objections };
}

/** An election would find the earlier cluster's rulesets, and wait for its members. */
const OLD_SCHEMA: AdoptionBlocker = {
  code: "has_rules",
  reason: "the data contains schema quorate from an earlier cluster, as after pg_upgrade or a restore",
  nextStep: OLD_SCHEMA_HINT,
};

function uncleanShutdownBlockers({ state }: ControlData): readonly AdoptionBlocker[] {
  if (state === "shut down" || state === "shut down in recovery") return [];
  const reason = `the server was not shut down cleanly (state "${state}")`;
  return [
    {
      code: "not_clean",
      reason,
      nextStep: "start PostgreSQL with its current manager, then stop it cleanly or leave it running",
    },
  ];
}

/** After a clean shutdown, the last record is the shutdown checkpoint. */
async function readWalEnd(dataDir: string, control: ControlData): Promise<bigint> {
  const { checkpointLsn, checkpointTimeline: timeline, walSegmentBytes } = control;
  const size = BigInt(walSegmentBytes);
  const number = checkpointLsn / size;
  const handle = await ifExists(open(join(dataDir, "pg_wal", segmentName({ timeline, number }, size)), "r"));
  if (handle === null) return checkpointLsn;
  try {
    const bytes = Buffer.alloc(walSegmentBytes);
    await handle.read(bytes, 0, bytes.length, 0);
    const slice = { bytes, start: number * size, segmentBytes: walSegmentBytes };
    return endOfRecordAt(slice, checkpointLsn) ?? checkpointLsn;
  } finally {
    await handle.close();
  }
}
