/**
 * The record of a base backup that the user's commands took. It is stored in the WAL archive, as
 * `SEGMENT.LABEL.REVISION.json`. Its name sorts with the first segment that the backup needs, so both expire together.
 * An archived file never changes: new annotations make a new revision.
 */
import * as z from "zod";
import { formatLsn, parseLsn } from "../../../core/wal/lsn.js";
import type { Position } from "../../../core/wal/position.js";
import type { BaseBackup } from "../repository.js";

export interface Manifest {
  readonly backup: BaseBackup;
  readonly firstSegment: string;
  readonly revision: number;
  readonly systemIdentifier: string;
  readonly major: number;
  readonly hasTablespaces: boolean;
}

export const MANIFEST_NAME = /^([0-9A-F]{24})\.(\d{8}T\d{6}Z)\.(\d{6})\.json/;

/** Labels sort by time. */
export function labelAt(atMs: number): string {
  return new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, "");
}

export function manifestName({ firstSegment, backup, revision }: Manifest): string {
  return `${firstSegment}.${backup.label}.${String(revision).padStart(6, "0")}.json`;
}

const position = z
  .object({ timeline: z.int().positive(), lsn: z.string() })
  .transform(({ timeline, lsn }): Position => ({ timeline: BigInt(timeline), lsn: parseLsn(lsn) }));

const schema = z.object({
  format: z.literal(1),
  system_identifier: z.string(),
  major: z.int(),
  started_at_ms: z.number(),
  stopped_at_ms: z.number(),
  start: position,
  stop: position,
  bytes: z.number(),
  has_tablespaces: z.boolean(),
  annotations: z.record(z.string(), z.string()),
});

export function formatManifest({ backup, systemIdentifier, major, hasTablespaces }: Manifest): string {
  const stored = ({ timeline, lsn }: Position) => ({ timeline: Number(timeline), lsn: formatLsn(lsn) });
  const json: z.input<typeof schema> = {
    format: 1,
    system_identifier: systemIdentifier,
    major,
    started_at_ms: backup.startedAtMs,
    stopped_at_ms: backup.stoppedAtMs,
    start: stored(backup.start),
    stop: stored(backup.stop),
    bytes: backup.databaseBytes,
    has_tablespaces: hasTablespaces,
    annotations: backup.annotations,
  };
  return `${JSON.stringify(json)}\n`;
}

/** @throws if the contents are not a manifest. */
export function parseManifest(name: string, text: string): Manifest {
  const [, firstSegment = "", label = "", revision] = MANIFEST_NAME.exec(name) ?? [];
  const json = schema.parse(JSON.parse(text), { jitless: true });
  const { start, stop, bytes, annotations } = json;
  const times = { startedAtMs: json.started_at_ms, stoppedAtMs: json.stopped_at_ms };
  return {
    backup: { label, type: "full", ...times, start, stop, databaseBytes: bytes, storedBytes: bytes, annotations },
    firstSegment,
    revision: Number(revision),
    systemIdentifier: json.system_identifier,
    major: json.major,
    hasTablespaces: json.has_tablespaces,
  };
}
