import { closeSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Connection, Submittable } from "pg";
import { Failure } from "../../core/failure.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { tablespaceLink, WAL_LINK } from "../data_directory/external_dirs.js";
import type { BackupRange } from "../data_replacement/clone_marker.js";
import type { CloneLocation } from "./clone_locations.js";
import { CloneWriter } from "./clone_writer.js";
import { TarReader } from "./tar.js";

/** One CopyData message of BASE_BACKUP. https://www.postgresql.org/docs/current/protocol-replication.html */
export type BackupMessage =
  | { readonly kind: "archive"; readonly name: string; readonly tablespacePath: string }
  | { readonly kind: "manifest" }
  /** A view into the parser's buffer, valid until the handler returns. */
  | { readonly kind: "data"; readonly bytes: Buffer }
  | { readonly kind: "progress"; readonly bytes: bigint };

const ARCHIVE = 0x6e;
const MANIFEST = 0x6d;
const DATA = 0x64;
const PROGRESS = 0x70;

export function parseBackupMessage(bytes: Buffer): BackupMessage {
  const body = bytes.subarray(1);
  switch (bytes[0]) {
    case ARCHIVE: {
      const nameEnd = body.indexOf(0);
      const pathEnd = body.indexOf(0, nameEnd + 1);
      if (nameEnd < 0 || pathEnd < 0)
        throw new Failure("TAR_DAMAGED", "base backup contains an archive without a name");
      return {
        kind: "archive",
        name: body.toString("utf8", 0, nameEnd),
        tablespacePath: body.toString("utf8", nameEnd + 1, pathEnd),
      };
    }
    case MANIFEST:
      return { kind: "manifest" };
    case DATA:
      return { kind: "data", bytes: body };
    case PROGRESS:
      if (body.length !== 8)
        throw new Failure("TAR_DAMAGED", `base backup progress message has invalid length ${body.length}`);
      return { kind: "progress", bytes: body.readBigInt64BE(0) };
    default:
      throw new Failure("TAR_DAMAGED", `base backup contains unknown message type ${bytes[0] ?? "(none)"}`);
  }
}

const BASE_ARCHIVE = "base.tar";
const TABLESPACE_ARCHIVE = /^(\d+)\.tar$/;
const KIB = 1024;

/** The source's data directory or one of its tablespaces. */
export interface BackupTablespace {
  /** Null for the data directory. */
  readonly oid: string | null;
  readonly path: string;
  /** The server's estimate. */
  readonly bytes: number;
}

export interface BackupQueryOptions {
  readonly command: string;
  readonly dir: string;
  /** Called before the first byte is written. Creates the clone's target directories, and rejects if one is unusable. */
  readonly onTablespaces: (announced: readonly BackupTablespace[]) => Promise<readonly CloneLocation[]>;
  readonly onBytes: (receivedBytes: number, totalBytes: number | null) => void;
}

/**
 * BASE_BACKUP as a `pg` query. The server sends two result sets (the start position, and the tablespaces with their
 * sizes), one COPY stream with all archives and the manifest, and a final result set (the end position).
 *
 * `pg` has no backpressure. The handler therefore writes synchronously, so that the socket is not read in the meantime.
 */
export class BackupQuery implements Submittable {
  readonly written = new Set<string>();
  readonly ends: Promise<BackupRange>;
  readonly #options: BackupQueryOptions;
  readonly #resultSets: (string | null)[][][] = [];
  #settle!: { readonly done: (ends: BackupRange) => void; readonly fail: (error: unknown) => void };
  #connection: Connection | null = null;
  #archive: TarReader | null = null;
  #locations: readonly CloneLocation[] | null = null;
  /** The messages that had been read when the socket was paused for `onTablespaces`. */
  readonly #held: Buffer[] = [];
  #manifestFd: number | null = null;
  #receivedBytes = 0;
  #failed = false;

  constructor(options: BackupQueryOptions) {
    this.#options = options;
    this.ends = new Promise((done, fail) => {
      this.#settle = { done, fail };
    });
  }

  submit(connection: Connection): void {
    this.#connection = connection;
    connection.query(this.#options.command);
  }

  handleRowDescription(): void {
    this.#resultSets.push([]);
  }

  handleDataRow(message: { readonly fields: (string | null)[] }): void {
    this.#resultSets.at(-1)?.push([...message.fields]);
  }

  handleCopyData(message: { readonly chunk: Buffer }): void {
    if (this.#failed) return;
    try {
      if (this.#locations !== null) this.#take(message.chunk);
      else if (this.#held.push(Buffer.from(message.chunk)) === 1) void this.#prepareLocations();
    } catch (error) {
      this.handleError(error);
    }
  }

  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}

  /** Any server, socket or local disk error aborts the backup. Later messages are ignored. */
  handleError(error: unknown): void {
    this.#failed = true;
    this.#settle.fail(error);
    this.#connection?.stream.destroy();
  }

  handleReadyForQuery(): void {
    if (this.#failed) return;
    try {
      if (this.#locations === null) throw new Failure("TAR_DAMAGED", "base backup ended before its first file");
      this.#endArchive();
      this.#settle.done(this.#readEnds());
    } catch (error) {
      this.handleError(error);
    }
  }

  async #prepareLocations(): Promise<void> {
    this.#connection?.stream.pause();
    try {
      this.#locations = await this.#options.onTablespaces(this.#announced());
    } catch (error) {
      return this.handleError(error);
    }
    for (const chunk of this.#held.splice(0)) this.handleCopyData({ chunk });
    this.#connection?.stream.resume();
  }

  #take(bytes: Buffer): void {
    const message = parseBackupMessage(bytes);
    switch (message.kind) {
      case "archive":
        this.#endArchive();
        this.#archive = new TarReader(this.#writerFor(message.name));
        return;
      case "manifest":
        this.#endArchive();
        this.#startManifest();
        return;
      case "data":
        this.#write(message.bytes);
        this.#receivedBytes += message.bytes.length;
        this.#options.onBytes(this.#receivedBytes, this.#totalBytes());
        return;
      case "progress":
        return;
    }
  }

  #writerFor(archive: string): CloneWriter {
    const { written } = this;
    const rootOf = (link: string) => this.#locations?.find((location) => location.link === link)?.root ?? null;
    const oid = tablespaceOf(archive);
    if (oid === null) return new CloneWriter({ root: this.#options.dir, walRoot: rootOf(WAL_LINK), written });
    const root = rootOf(tablespaceLink(oid));
    if (root === null) throw new Failure("TAR_DAMAGED", `base backup contains unexpected tablespace ${oid}`);
    return new CloneWriter({ root, walRoot: null, written });
  }

  #startManifest(): void {
    const path = join(this.#options.dir, "backup_manifest");
    this.#manifestFd = openSync(path, "wx", 0o600);
    this.written.add(path);
  }

  #write(bytes: Buffer): void {
    if (this.#manifestFd === null) this.#archive?.write(bytes);
    else for (let at = 0; at < bytes.length;) at += writeSync(this.#manifestFd, bytes, at);
  }

  #endArchive(): void {
    this.#archive?.end();
    this.#archive = null;
    if (this.#manifestFd !== null) closeSync(this.#manifestFd);
    this.#manifestFd = null;
  }

  /** The server reports sizes in KiB, excluding the WAL that follows. */
  #announced(): BackupTablespace[] {
    return (this.#resultSets[1] ?? []).map(([oid, path, size]) => ({
      oid: oid ?? null,
      path: path ?? "",
      bytes: Number(size ?? 0) * KIB,
    }));
  }

  #totalBytes(): number | null {
    const bytes = this.#announced().reduce((sum, announced) => sum + announced.bytes, 0);
    return bytes === 0 ? null : bytes;
  }

  #readEnds(): BackupRange {
    const start = this.#resultSets[0]?.[0];
    const end = this.#resultSets.at(-1)?.[0];
    if (this.#resultSets.length < 3 || !start?.[0] || !start[1] || !end?.[0] || !end[1]) {
      throw new Error("base backup ended without its start and end positions");
    }
    return {
      startLsn: parseLsn(start[0]),
      startTimeline: BigInt(start[1]),
      endLsn: parseLsn(end[0]),
      endTimeline: BigInt(end[1]),
    };
  }
}

function tablespaceOf(archive: string): string | null {
  if (archive === BASE_ARCHIVE) return null;
  const oid = TABLESPACE_ARCHIVE.exec(archive)?.[1];
  if (oid === undefined)
    throw new Failure("TAR_DAMAGED", `base backup contains unknown archive ${JSON.stringify(archive)}`);
  return oid;
}
