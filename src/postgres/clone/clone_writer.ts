import { closeSync, mkdirSync, openSync, writeSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../../platform/errors.js";
import { WAL_LINK } from "../data_directory/external_dirs.js";
import type { TarSink } from "./tar.js";

const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;
/** The kernel merges concurrent syncs. Done sequentially, a thousand files take seconds. */
const SYNC_CONCURRENCY = 16;
/**
 * PostgreSQL creates the links listed in this file. The sidecar has already created them, so the file is left empty.
 */
const TABLESPACE_MAP = "tablespace_map";
const TABLESPACE_LINK = /^pg_tblspc\/\d+$/;

export interface CloneWriterOptions {
  /** The destination of this archive: the clone directory or a tablespace directory. */
  readonly root: string;
  /** The destination of WAL files if pg_wal is a link, otherwise null. */
  readonly walRoot: string | null;
  /** Collects the paths to sync at the end. */
  readonly written: Set<string>;
}

/** Unpacks one archive of a base backup. */
export class CloneWriter implements TarSink {
  readonly #options: CloneWriterOptions;
  #file: { readonly fd: number; readonly path: string; readonly isIgnored: boolean } | null = null;

  constructor(options: CloneWriterOptions) {
    this.#options = options;
    options.written.add(options.root);
  }

  directory(name: string): void {
    const path = this.#pathOf(name);
    mkdirSync(path, { recursive: true, mode: DIRECTORY_MODE });
    this.#options.written.add(path);
    this.#options.written.add(dirname(path));
  }

  /** Tablespace links already exist and point to this node's own locations. */
  link(name: string): void {
    if (!TABLESPACE_LINK.test(name))
      throw new Failure("TAR_DAMAGED", `base backup contains symbolic link ${name}, which is not a tablespace`);
  }

  fileStart(name: string): void {
    const path = this.#pathOf(name);
    this.#file = { fd: openSync(path, "wx", FILE_MODE), path, isIgnored: name === TABLESPACE_MAP };
    this.#options.written.add(path);
  }

  data(chunk: Buffer): void {
    if (this.#file === null) throw new Error("received file data before a file header");
    const { fd, path, isIgnored } = this.#file;
    if (isIgnored) return;
    try {
      for (let at = 0; at < chunk.length;) at += writeSync(fd, chunk, at);
    } catch (cause) {
      if (hasCode(cause, "ENOSPC"))
        throw new Failure("ENOSPC", `not enough disk space in ${dirname(path)}: ${"the disk is full"}`);
      throw cause;
    }
  }

  fileEnd(): void {
    if (this.#file !== null) closeSync(this.#file.fd);
    this.#file = null;
  }

  #pathOf(name: string): string {
    const { root, walRoot } = this.#options;
    if (walRoot === null || (name !== WAL_LINK && !name.startsWith(`${WAL_LINK}/`))) return join(root, name);
    return join(walRoot, name.slice(WAL_LINK.length));
  }
}

/** Syncs these files and directories to disk. */
export async function syncAll(paths: ReadonlySet<string>, onSynced?: () => void): Promise<void> {
  const queue = [...paths];
  const worker = async () => {
    for (let path = queue.pop(); path !== undefined; path = queue.pop()) {
      const handle = await open(path, "r");
      try {
        await handle.sync();
        onSynced?.();
      } finally {
        await handle.close();
      }
    }
  };
  await Promise.all(Array.from({ length: SYNC_CONCURRENCY }, worker));
}
