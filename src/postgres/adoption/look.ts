/**
 * Looks at a Postgres that the state file does not know, and changes nothing of it. The core decides by what this tells
 * whether an operator may adopt it.
 */

import { existsSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { type Lsn, parseLsn } from "../../core/log/lsn.js";
import type { Position } from "../../core/log/position.js";
import type { Objection, Unadopted, WalSample } from "../../core/messages/unadopted.js";
import { explain, hasCode } from "../../platform/errors.js";
import { type ControlData, readControlData } from "../data_directory/control_data.js";
import { findPostmaster, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { segmentName } from "../data_directory/segment_name.js";
import { endOfRecordAt } from "../data_directory/wal_records.js";
import { DATABASE_REFUSED, HOME_DATABASE } from "../session/entrance.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { ADOPTION_FACTS, type AdoptionFactsRow } from "../sql/adoption.js";
import { highestTimeline, objectionsOfFiles } from "./files_seen.js";
import { tryFirstRecord } from "./first_record_trial.js";
import { objectionsOfRunning } from "./running_seen.js";
import type { AdoptionOptions } from "./session.js";
import { openForeign } from "./session.js";
import { compare, sampleOf } from "./wal_sample.js";

/** Between two whole looks only the position is read. */
const WHOLE_EVERY_MS = 5_000;

/** Where the log of a primary, or of a standby, ends on disk. */
const WAL_END = `
  select (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
               else pg_current_wal_flush_lsn() end)::text as lsn`;

export class UnadoptedLook {
  private session: Session | null = null;
  private last: Unadopted | null = null;
  private wholeMs = Number.NEGATIVE_INFINITY;
  /** Whether the position is that of now. Beside an older one each standby would seem to be ahead. */
  private isExact = false;

  constructor(private readonly options: AdoptionOptions) {}

  /**
   * @param tries whether a whole look also tries what a leader writes first. That costs a primary a transaction, so it is
   * done only once an operator asks.
   * @throws if the files are not those of a Postgres that can be read.
   */
  async look(tries: boolean): Promise<Unadopted> {
    const { dataDir } = this.options.start;
    // Before the position is read: a standby has nothing that the primary did not have by then.
    const samples = this.options.samples();
    const running = (await findPostmaster(dataDir)) !== null;
    const whole = performance.now() - this.wholeMs >= WHOLE_EVERY_MS || this.last?.running !== running;
    const seen = whole || this.last === null ? await this.lookAtAll(running, tries) : await this.lookAgain(this.last);
    if (whole) this.wholeMs = performance.now();
    this.last = { ...seen, compared: seen.primary && this.isExact ? await this.compared(seen.position, samples) : [] };
    return this.last;
  }

  /** For an order: looks at everything now. What could not be looked at speaks against the adoption. */
  async lookForOrder(): Promise<Unadopted> {
    this.wholeMs = Number.NEGATIVE_INFINITY;
    try {
      return await this.look(true);
    } catch (error) {
      if (this.last === null) throw error;
      const reason = `the sidecar could not look at it: ${explain(error)}`;
      const objection = { code: "no_look", reason, nextStep: "mend that, then ask again" };
      return { ...this.last, objections: [...this.last.objections, objection] };
    }
  }

  async close(): Promise<void> {
    const { session } = this;
    this.session = null;
    await session?.close().catch(() => undefined);
  }

  private async lookAgain(last: Unadopted): Promise<Unadopted> {
    if (!last.running) return last;
    this.isExact = false;
    if (this.session === null) return last;
    try {
      const { lsn } = await oneRow<{ lsn: string | null }>(this.session, WAL_END);
      this.isExact = lsn !== null;
      return lsn === null ? last : { ...last, position: { ...last.position, lsn: parseLsn(lsn) } };
    } catch {
      // It was stopped, or ended the session: the next look is a whole one.
      await this.close();
      this.wholeMs = Number.NEGATIVE_INFINITY;
      return last;
    }
  }

  private async lookAtAll(running: boolean, tries: boolean): Promise<Unadopted> {
    const { start } = this.options;
    const control = await readControlData(start.dataDir);
    const seen = running ? await this.lookInside(control, tries) : await lookAtStopped(start.dataDir, control);
    const { position, replayed } = seen;
    this.isExact = seen.isExact;
    const wal = { dataDir: start.dataDir, segmentBytes: BigInt(control.walSegmentBytes) };
    return {
      systemIdentifier: String(control.systemIdentifier),
      running,
      primary: seen.primary,
      position,
      compared: [],
      highestTimeline: await highestTimeline(start.dataDir),
      sample: seen.primary ? null : await this.sample(wal, { ...position, lsn: replayed ?? position.lsn }),
      objections: [...(await objectionsOfFiles(start, control)), ...seen.objections],
    };
  }

  /** The same sample as long as the log ends in its last segment, which the primary has too. */
  private async sample(wal: Parameters<typeof sampleOf>[0], end: Position): Promise<WalSample | null> {
    const before = this.last?.sample ?? null;
    const segmentOf = (lsn: bigint) => (lsn - 1n) / wal.segmentBytes;
    const isNear = before !== null && end.lsn >= before.to && segmentOf(end.lsn) === segmentOf(before.to);
    return isNear && before.timeline === end.timeline ? before : sampleOf(wal, end);
  }

  private async compared(
    position: Position,
    samples: ReturnType<AdoptionOptions["samples"]>,
  ): Promise<Unadopted["compared"]> {
    const { start } = this.options;
    const segmentBytes = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
    const before = this.last?.compared ?? [];
    const compared = samples.map(async ({ node, sample }) => {
      const known = before.find((c) => c.node === node && c.digest === sample.digest && c.result === "same");
      if (known !== undefined) return known;
      const result = await compare({ dataDir: start.dataDir, segmentBytes }, position, sample);
      return { node, digest: sample.digest, result };
    });
    return Promise.all(compared);
  }

  private async lookInside(control: ControlData, tries: boolean): Promise<Seen> {
    const { start } = this.options;
    const postmaster = await readPostmasterPid(start.dataDir);
    try {
      if (postmaster === null) throw new Error("it is just starting");
      this.session ??= await openForeign(this.options, postmaster);
      const facts = await oneRow<AdoptionFactsRow>(this.session, ADOPTION_FACTS, [start.hba.replicationUser]);
      const timeline = facts.received_timeline === null ? ownTimeline(control) : BigInt(facts.received_timeline);
      const objections = await objectionsOfRunning(this.options, this.session, facts, postmaster);
      // With rules of an earlier cluster in it, it would be another trial. They are an objection already.
      const refused =
        tries && !facts.in_recovery && !facts.has_rules ? await tryFirstRecord(this.options, postmaster) : null;
      const lsn = facts.lsn === null ? control.checkpointLsn : parseLsn(facts.lsn);
      const all = refused === null ? objections : [...objections, refused];
      const replayed = facts.replayed === null ? null : parseLsn(facts.replayed);
      const isExact = facts.lsn !== null;
      return { primary: !facts.in_recovery, position: { timeline, lsn }, replayed, isExact, objections: all };
    } catch (error) {
      await this.close();
      return {
        ...(await lookAtStopped(start.dataDir, control)),
        isExact: false,
        objections: [noLogin(error, `let ${start.user.name} log in as ${start.hba.superuser}`)],
      };
    }
  }
}

/** Why the sidecar cannot look into a Postgres that runs. */
function noLogin(error: unknown, letIn: string): Objection {
  const code = "no_login";
  const refused = error instanceof Error && hasCode(error.cause, ...DATABASE_REFUSED);
  if (refused)
    return {
      code,
      reason: `the sidecars keep their tables in its database ${HOME_DATABASE}, and cannot enter that: ${explain(error.cause)}`,
      nextStep: `create database ${HOME_DATABASE}; or, if it is there: alter database ${HOME_DATABASE} allow_connections true`,
    };
  const nextStep = `${letIn} on its local socket (peer), or set postgres.superuser.password_file`;
  return { code, reason: `the sidecar cannot look into it: ${explain(error)}`, nextStep };
}

interface Seen {
  readonly primary: boolean;
  readonly position: Position;
  /** How far a standby has replayed; null: not known, or it replays later on purpose. */
  readonly replayed: Lsn | null;
  readonly isExact: boolean;
  readonly objections: readonly Objection[];
}

function ownTimeline({ checkpointTimeline, minRecoveryTimeline }: ControlData): bigint {
  return checkpointTimeline > minRecoveryTimeline ? checkpointTimeline : minRecoveryTimeline;
}

/** By the control data alone, which is exact only after a clean stop. */
async function lookAtStopped(dataDir: string, control: ControlData): Promise<Seen> {
  const standby = existsSync(join(dataDir, "standby.signal")) || control.state === "shut down in recovery";
  const timeline = ownTimeline(control);
  const objections = notClean(control);
  const common = { replayed: null, isExact: objections.length === 0, objections };
  if (standby) {
    const lsn = control.minRecoveryLsn > control.checkpointLsn ? control.minRecoveryLsn : control.checkpointLsn;
    return { ...common, primary: false, position: { timeline, lsn } };
  }
  return { ...common, primary: true, position: { timeline, lsn: await endOfLog(dataDir, control) } };
}

function notClean({ state }: ControlData): readonly Objection[] {
  if (state === "shut down" || state === "shut down in recovery") return [];
  const reason = `it is stopped, and did not stop cleanly (${state})`;
  return [{ code: "not_clean", reason, nextStep: "start it once more as before, and stop it cleanly or let it run" }];
}

/** The last record of a Postgres that was stopped cleanly is its checkpoint. */
async function endOfLog(dataDir: string, control: ControlData): Promise<bigint> {
  const { checkpointLsn, checkpointTimeline: timeline, walSegmentBytes } = control;
  const size = BigInt(walSegmentBytes);
  const number = checkpointLsn / size;
  const handle = await open(join(dataDir, "pg_wal", segmentName({ timeline, number }, size)), "r");
  try {
    const bytes = Buffer.alloc(walSegmentBytes);
    await handle.read(bytes, 0, bytes.length, 0);
    const slice = { bytes, start: number * size, segmentBytes: walSegmentBytes };
    return endOfRecordAt(slice, checkpointLsn) ?? checkpointLsn;
  } finally {
    await handle.close();
  }
}
