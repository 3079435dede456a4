/** What differs between the supported major versions: design/postgres-versions.md */

/** The record types that a truncated tail may contain, by resource manager: design/wal-truncation.md */
const DISCARDABLE_15 = {
  xlog: [0x30, 0x40, 0x70, 0xa0, 0xb0],
  transaction: [0x00, 0x10, 0x20, 0x30, 0x40, 0x50, 0x60],
  clog: [0x00],
  multixact: [0x00, 0x10, 0x20],
  standby: [0x00, 0x10, 0x20],
  heap2: [0x10, 0x20, 0x30, 0x40, 0x50, 0x60, 0x70],
  heap: [0x00, 0x10, 0x20, 0x40, 0x50, 0x60, 0x70],
  btree: [0x00, 0x10, 0x20, 0x30, 0x40, 0x50, 0x60, 0x70, 0x80, 0x90, 0xa0, 0xb0, 0xc0, 0xd0, 0xe0],
  hash: [0x20, 0x30, 0x40, 0x50, 0x60, 0x70, 0x80, 0x90, 0xa0, 0xb0, 0xc0],
  gin: [0x10, 0x20, 0x30, 0x40, 0x50, 0x60, 0x70, 0x80, 0x90],
  gist: [0x00, 0x10, 0x20, 0x30, 0x60],
  sequence: [0x00],
  spgist: [0x10, 0x20, 0x30, 0x40, 0x50, 0x60, 0x70, 0x80],
  brin: [0x10, 0x20, 0x30, 0x40, 0x50],
  commitTs: [0x00],
  message: [0x00],
};

const V15 = {
  major: 15,
  /** PG_CONTROL_VERSION, and the offsets of the fields of ControlFileData (catalog/pg_control.h) that have moved. */
  control: { version: 1300, minRecoveryLsn: 136, walLevel: 172, walSegmentBytes: 228, dataChecksums: 252, crc: 288 },
  /** pg_control has slru_pages_per_segment, which a custom build can change. */
  recordsSlruSize: false,
  /** The offset of nextXid in CheckPoint (catalog/pg_control.h). */
  checkpointNextXid: 24,
  /** The size of xl_xact_stats_item (access/xact.h). */
  statsItemBytes: 12,
  /** The second half of an LSN is padded with zeros to this width. */
  lsnDigits: 1,
  /** The first release 2.N of pgBackRest that supports the version. Annotations need 2.41 too. */
  backrestRelease: 41,
  /** The first patch release of that release. */
  backrestPatch: 0,
  /** The parameters that Quorate sets, but that not all versions have. */
  parameters: ["promote_trigger_file"],
  /** The column of pg_stat_subscription_stats that counts failed table copies. */
  copyErrorsColumn: "sync_error_count",
  /** pg_rewind ignores the timeline of the minimum recovery point. */
  rewindsFromCheckpointTimeline: true,
  /** libpq has `require_auth`. */
  requireAuth: false,
  /** pg_hba.conf can include files, and match names by regular expression. */
  extendedHba: false,
  /** A subscription applies changes as the owner of each table. */
  appliesAsOwner: false,
  /** Standbys can synchronize logical slots. */
  failoverSlots: false,
  /** initdb has the option `-c`. */
  initdbSetsParameters: false,
  /** initdb enables checksums unless it gets `--no-data-checksums`. */
  checksumsByDefault: false,
  /** The builtin provider makes C.UTF-8 independent of the host. In 17, full text search still uses libc. */
  builtinLocale: false,
  publishesGeneratedColumns: false,
  /** The library of a function is searched in `dynamic_library_path` even if its name begins with `$libdir/`. */
  stripsLibdir: false,
  /** Creating a logical slot enables logical decoding under `wal_level = replica`. */
  decodesOnDemand: false,
  /** The offsets of multixact members have 32 bits. */
  membersWrapAround: true,
  allowsLineBreaks: true,
  /** The default of max_locks_per_transaction. It gives the same capacity in all versions. */
  defaultLocks: 64,
  discardableRecords: DISCARDABLE_15,
};

export type VersionTraits = Readonly<typeof V15>;

const V16: VersionTraits = {
  ...V15,
  major: 16,
  backrestRelease: 46,
  parameters: ["reserved_connections"],
  rewindsFromCheckpointTimeline: false,
  requireAuth: true,
  extendedHba: true,
  appliesAsOwner: true,
  initdbSetsParameters: true,
};

const V17: VersionTraits = {
  ...V16,
  major: 17,
  control: { ...V16.control, version: 1700 },
  backrestRelease: 53,
  // 2.53.0 reads only the WAL of a beta version.
  backrestPatch: 1,
  parameters: [
    ...V16.parameters,
    ...["allow_alter_system", "event_triggers", "summarize_wal", "transaction_timeout"],
    ...["sync_replication_slots", "synchronized_standby_slots"],
  ],
  failoverSlots: true,
  // Adds CHECKPOINT_REDO.
  discardableRecords: { ...DISCARDABLE_15, xlog: [...DISCARDABLE_15.xlog, 0xe0] },
};

const V18: VersionTraits = {
  ...V17,
  major: 18,
  control: { ...V17.control, version: 1800, crc: 292 },
  statsItemBytes: 16,
  backrestRelease: 55,
  backrestPatch: 0,
  parameters: [...V17.parameters, "idle_replication_slot_timeout", "max_active_replication_origins"],
  checksumsByDefault: true,
  builtinLocale: true,
  publishesGeneratedColumns: true,
  stripsLibdir: true,
};

const V19: VersionTraits = {
  ...V18,
  major: 19,
  // Offset 264 has the checksum version at the time of initdb.
  control: { version: 1905, minRecoveryLsn: 144, walLevel: 180, walSegmentBytes: 240, dataChecksums: 268, crc: 308 },
  recordsSlruSize: true,
  checkpointNextXid: 32,
  lsnDigits: 8,
  // 2.59.0 and 2.59.1 read only the WAL of beta versions.
  backrestRelease: 60,
  parameters: [...V18.parameters, "wal_sender_shutdown_timeout"],
  copyErrorsColumn: "sync_table_error_count",
  decodesOnDemand: true,
  membersWrapAround: false,
  allowsLineBreaks: false,
  defaultLocks: 128,
  // Pruning records have replaced VISIBLE.
  discardableRecords: { ...V18.discardableRecords, heap2: [0x10, 0x20, 0x30, 0x50, 0x60, 0x70] },
};

/** Oldest first. */
export const VERSIONS: readonly VersionTraits[] = [V15, V16, V17, V18, V19];

export const MAJOR_MIN = Math.min(...VERSIONS.map(({ major }) => major));
export const MAJOR_MAX = Math.max(...VERSIONS.map(({ major }) => major));
export const SUPPORTED_MAJORS = `${MAJOR_MIN} to ${MAJOR_MAX}`;

export function isSupported(major: number): boolean {
  return VERSIONS.some((version) => version.major === major);
}

/** @param location a directory with binaries or data. */
export function unsupportedText(location: string, version: string | number): string {
  return `${location} contains PostgreSQL ${version}, but only ${SUPPORTED_MAJORS} are supported`;
}

/** Null unless the path is named after an unsupported version. The directory may be on another host. */
export function unsupportedByPath(binDir: string): string | null {
  const version = /\/(?:postgres(?:ql)?|pgsql|pg)[-/@_]?((?:9|[12]\d)(?:\.\d+)*)\/bin\/?$/.exec(binDir)?.[1];
  return version === undefined || isSupported(Number.parseInt(version, 10)) ? null : unsupportedText(binDir, version);
}

/** A node runs only supported versions. Any other, such as that of psql, is treated like the nearest one. */
export function traitsOf(major: number): VersionTraits {
  return VERSIONS.findLast((version) => version.major <= major) ?? V15;
}

/** Omits the parameters that only other versions have, since PostgreSQL rejects an unknown one. */
export function parametersFor(major: number, values: Readonly<Record<string, string>>): Record<string, string> {
  const exists = (name: string) =>
    traitsOf(major).parameters.includes(name) || !VERSIONS.some(({ parameters }) => parameters.includes(name));
  return Object.fromEntries(Object.entries(values).filter(([name]) => exists(name)));
}
