import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { SUPPORTED_MAJORS, VERSIONS } from "../versions.js";
import { crc32c } from "./crc32c.js";

const STATES = [
  "starting up",
  "shut down",
  "shut down in recovery",
  "shutting down",
  "in crash recovery",
  "in archive recovery",
  "in production",
] as const;

export type ControlState = (typeof STATES)[number];

/** The fields of global/pg_control that the sidecar uses. */
export interface ControlData {
  readonly systemIdentifier: bigint;
  readonly controlVersion: number;
  readonly state: ControlState;
  readonly checkpointLsn: Lsn;
  readonly checkpointTimeline: Term;
  readonly redoLsn: Lsn;
  readonly minRecoveryLsn: Lsn;
  /** Zero if not in recovery. */
  readonly minRecoveryTimeline: Term;
  readonly walSegmentBytes: number;
  readonly dataChecksums: boolean;
  /** 1 if every page has a checksum. Higher while checksums are being enabled or disabled. */
  readonly checksumState: number;
  readonly walLogHints: boolean;
  readonly checkpointFullPageWrites: boolean;
  /** Without the epoch. */
  readonly checkpointNextXid: number;
  /** In Unix time, rounded down to a second. */
  readonly updatedAtMs: number;
  readonly catalogVersion: number;
  readonly blockBytes: number;
  readonly walBlockBytes: number;
  /** The number of blocks in each file of a large relation. */
  readonly blocksPerFile: number;
  /** The number of pages in each file of pg_xact and pg_multixact. Absent before PostgreSQL 19. */
  readonly slruPagesPerFile?: number;
  /** True for wal_level = minimal, which a standby cannot replay. */
  readonly walLevelMinimal: boolean;
  readonly walLevelLogical: boolean;
  readonly tracksCommitTimestamps: boolean;
  /** Parameters of the primary that wrote the WAL. A standby with a lower value for any of them refuses to start. */
  readonly primarySettings: Readonly<Record<string, number>>;
}

/** The offsets in ControlFileData (catalog/pg_control.h) that all versions share. */
const OFFSET = {
  systemIdentifier: 0,
  controlVersion: 8,
  catalogVersion: 12,
  state: 16,
  time: 24,
  checkpointLsn: 32,
  redoLsn: 40,
  checkpointTimeline: 48,
  fullPageWrites: 56,
} as const;

/** These offsets are relative to that of wal_level. */
const PRIMARY_SETTINGS: Readonly<Record<string, number>> = {
  max_connections: 8,
  max_worker_processes: 12,
  max_wal_senders: 16,
  max_prepared_transactions: 20,
  max_locks_per_transaction: 24,
};
const WAL_LOG_HINTS = 4;
const TRACK_COMMIT_TIMESTAMP = 28;
const BLOCK_BYTES = 44;
const BLOCKS_PER_FILE = 48;
const SLRU_PAGES_PER_FILE = 52;

const READ_ATTEMPTS = 5;
const RETRY_PAUSE_MS = 5;

/** Safe while PostgreSQL is running: a torn read fails the checksum and is retried. */
export async function readControlData(dataDir: string): Promise<ControlData> {
  const path = join(dataDir, "global", "pg_control");
  for (let attempt = 1; ; attempt++) {
    const bytes = await readFile(path).catch((cause: unknown) => {
      if (!hasCode(cause, "ENOENT")) throw cause;
      const hint = `check that the disk is mounted. For a node that has lost this file: ${RECLONE_HINT}`;
      throw new Failure("ENOENT", `could not read ${path}: the file does not exist`, { hint, cause });
    });
    try {
      return parseControlData(bytes);
    } catch (cause) {
      if (attempt === READ_ATTEMPTS) throw new Error(`${path}: ${errorMessage(cause)}`, { cause });
      await delay(RETRY_PAUSE_MS);
    }
  }
}

/** No program of PostgreSQL sets the identifier. pg_resetwal must follow, because the WAL repeats it. */
export function withSystemIdentifier(original: Buffer, systemIdentifier: bigint): Buffer {
  return edited(original, (bytes) => bytes.writeBigUInt64LE(systemIdentifier, OFFSET.systemIdentifier));
}

/** Only for a directory that pg_rewind is about to overwrite (design/postgres.md#trap-8). */
export function withCheckpointTimeline(original: Buffer, timeline: Term): Buffer {
  return edited(original, (bytes) => bytes.writeUInt32LE(Number(timeline), OFFSET.checkpointTimeline));
}

function edited(original: Buffer, edit: (bytes: Buffer) => void): Buffer {
  const { controlVersion } = parseControlData(original);
  const crc = VERSIONS.find(({ control }) => control.version === controlVersion)?.control.crc;
  const bytes = Buffer.from(original);
  edit(bytes);
  bytes.writeUInt32LE(crc32c(bytes.subarray(0, crc)), crc);
  return bytes;
}

/** @throws if the checksum or the version is wrong. */
export function parseControlData(bytes: Buffer): ControlData {
  const version = bytes.length >= 12 ? bytes.readUInt32LE(OFFSET.controlVersion) : 0;
  const traits = VERSIONS.find(({ control }) => control.version === version);
  if (traits === undefined || bytes.length < traits.control.crc + 4) {
    throw new Failure("unsupported_control_version", `unsupported pg_control version ${version}`, {
      hint: `use a data directory of a released PostgreSQL ${SUPPORTED_MAJORS}`,
    });
  }
  const layout = traits.control;
  if (crc32c(bytes.subarray(0, layout.crc)) !== bytes.readUInt32LE(layout.crc)) {
    throw new Failure("control_checksum_mismatch", "incorrect checksum in pg_control: the data directory is damaged", {
      hint: RECLONE_HINT,
    });
  }
  const state = STATES[bytes.readUInt32LE(OFFSET.state)];
  if (state === undefined) throw new Error(`unknown database state ${bytes.readUInt32LE(OFFSET.state)} in pg_control`);
  return {
    systemIdentifier: bytes.readBigUInt64LE(OFFSET.systemIdentifier),
    controlVersion: version,
    state,
    checkpointLsn: bytes.readBigUInt64LE(OFFSET.checkpointLsn),
    checkpointTimeline: BigInt(bytes.readUInt32LE(OFFSET.checkpointTimeline)),
    redoLsn: bytes.readBigUInt64LE(OFFSET.redoLsn),
    minRecoveryLsn: bytes.readBigUInt64LE(layout.minRecoveryLsn),
    minRecoveryTimeline: BigInt(bytes.readUInt32LE(layout.minRecoveryLsn + 8)),
    walSegmentBytes: bytes.readUInt32LE(layout.walSegmentBytes),
    walLevelMinimal: bytes.readUInt32LE(layout.walLevel) === 0,
    walLevelLogical: bytes.readUInt32LE(layout.walLevel) === 2,
    tracksCommitTimestamps: bytes.readUInt8(layout.walLevel + TRACK_COMMIT_TIMESTAMP) !== 0,
    dataChecksums: bytes.readUInt32LE(layout.dataChecksums) !== 0,
    checksumState: bytes.readUInt32LE(layout.dataChecksums),
    walLogHints: bytes.readUInt8(layout.walLevel + WAL_LOG_HINTS) !== 0,
    checkpointFullPageWrites: bytes.readUInt8(OFFSET.fullPageWrites) !== 0,
    checkpointNextXid: bytes.readUInt32LE(OFFSET.redoLsn + traits.checkpointNextXid),
    updatedAtMs: Number(bytes.readBigInt64LE(OFFSET.time)) * 1000,
    catalogVersion: bytes.readUInt32LE(OFFSET.catalogVersion),
    blockBytes: bytes.readUInt32LE(layout.walLevel + BLOCK_BYTES),
    walBlockBytes: bytes.readUInt32LE(layout.walSegmentBytes - 4),
    blocksPerFile: bytes.readUInt32LE(layout.walLevel + BLOCKS_PER_FILE),
    ...(traits.recordsSlruSize && { slruPagesPerFile: bytes.readUInt32LE(layout.walLevel + SLRU_PAGES_PER_FILE) }),
    primarySettings: Object.fromEntries(
      Object.entries(PRIMARY_SETTINGS).map(([name, offset]) => [name, bytes.readUInt32LE(layout.walLevel + offset)]),
    ),
  };
}
