/**
 * Finds failed reads of relations in the server log. ZFS and btrfs return EIO for a corrupt block, so PostgreSQL counts no
 * checksum failure. Any client can put such a line into the log, so it is only a reason to read those pages.
 */

import { currentLogFile, readLogPart } from "../server/collector_log.js";
import { serverPaths } from "../server/start_options.js";

const BYTES_PER_POLL = 2 ** 20;
const ERRORS_PER_POLL = 16;
/** A range since PostgreSQL 17. csvlog and jsonlog escape the quotes, and musl has the shorter text. */
const READ_ERROR =
  /could not read blocks? (\d{1,10})(?:\.\.(\d{1,10}))? in file [\\"]?"((?:global|base\/\d{1,10}|pg_tblspc\/\d{1,10}\/PG_\w{1,20}\/\d{1,10})\/\d{1,10}(?:_fsm|_vm|_init)?(?:\.\d{1,10})?)[\\"]?": (?:Input\/output|I\/O) error/g;

export interface ReadError {
  /** Relative to the data directory. */
  readonly file: string;
  /** Within the relation. */
  readonly block: number;
  readonly count: number;
}

export class ReadErrors {
  private offsets = new Map<string, number>();

  constructor(private readonly dirs: { readonly dataDir: string; readonly stateDir: string }) {}

  /** Returns the last new error of each file. The first call includes those from before the sidecar started. */
  async poll(): Promise<ReadError[]> {
    const collected = await currentLogFile(this.dirs.dataDir);
    const errors = new Map<string, ReadError>();
    const offsets = new Map<string, number>();
    for (const path of [serverPaths(this.dirs.stateDir).logFile, ...(collected === null ? [] : [collected.path])]) {
      let from = this.offsets.get(path) ?? 0;
      const bytes = await readLogPart(path, BYTES_PER_POLL, (size) => {
        from = Math.max(size < from ? 0 : from, size - BYTES_PER_POLL);
        return from;
      });
      offsets.set(path, from + bytes.lastIndexOf("\n") + 1);
      for (const [, first, last = first, file = ""] of bytes.toString("latin1").matchAll(READ_ERROR))
        errors.set(file, { file, block: Number(first), count: Number(last) - Number(first) + 1 });
    }
    this.offsets = offsets;
    return [...errors.values()].slice(-ERRORS_PER_POLL);
  }
}
