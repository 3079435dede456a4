/**
 * Selects a node's PostgreSQL binaries. They must match the major version of its data, whichever other versions are
 * installed. This is checked before a running server is stopped.
 */
import { closeSync, constants, openSync, readlinkSync, readSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { explain, hasCode } from "../../platform/errors.js";
import { findPostmaster } from "../data_directory/postmaster_pid.js";
import {
  type Binaries,
  type FindBinariesOptions,
  findBinaries,
  InvalidBinDir,
  isExecutable,
  versionOf,
} from "./binaries.js";

export interface Fitting {
  readonly binaries: Binaries;
  /** Why the configured or installed binaries are unsuitable for this data, or null if they are suitable. */
  readonly trouble: Trouble | null;
}

export type FittingOptions = Omit<FindBinariesOptions, "major"> & { readonly dataDir: string };

const VERSION_BYTES = 16;

/** Returns the major version of the data, or null if there is no data or it is unreadable. */
export function majorOfData(dataDir: string): number | null {
  try {
    // Open without blocking, since a FIFO at this path would hang the read forever.
    const file = openSync(join(dataDir, "PG_VERSION"), constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const bytes = Buffer.alloc(VERSION_BYTES);
      const text = bytes.toString("latin1", 0, readSync(file, bytes, 0, VERSION_BYTES, 0));
      return /^\d+\s*$/.test(text) ? Number(text) : null;
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES", "EAGAIN", "ESPIPE")) return null;
    throw error;
  }
}

/**
 * Finds the binaries for data of this version. If `postgres.bin_dir` points to another version, the matching one is
 * searched for anyway. If none is installed, a running server continues with the binaries that it was started from.
 * @throws if this version is not installed and no server is running.
 */
export async function findFitting(options: FittingOptions, major: number | null): Promise<Fitting> {
  const { dataDir, ...where } = options;
  try {
    return { binaries: await findBinaries({ ...where, major }), trouble: null };
  } catch (refused) {
    // A new node has no data that determines the version, so the configured binaries must not be substituted.
    if (major === null) throw refused;
    const found = where.configured ? await findBinaries({ ...where, configured: null, major }).catch(() => null) : null;
    if (found === null) return withRunning(options, major, refused);
    const next = `set postgres.bin_dir to ${found.binDir} or remove it, then restart the sidecar`;
    const text = `${refused instanceof InvalidBinDir ? refused.detail : explain(refused)}; using ${found.binDir} instead`;
    return { binaries: found, trouble: { code: "wrong_bin_dir", text, next } };
  }
}

async function withRunning(options: FittingOptions, major: number, error: unknown): Promise<Fitting> {
  const binaries = await runningOn(options);
  if (binaries?.major !== major) throw error;
  const text = `PostgreSQL ${major} is no longer installed: the server is running but could not be restarted`;
  const next = `reinstall postgresql-${major} before the server is restarted (${explain(error)})`;
  return { binaries, trouble: { code: "postgres_not_installed", text, next } };
}

/**
 * Returns the binaries of the server running on this data. Through /proc, they can be run even after they have been
 * deleted.
 */
async function runningOn({ dataDir, user }: FittingOptions): Promise<Binaries | null> {
  const postmaster = await findPostmaster(dataDir).catch(() => null);
  if (postmaster === null) return null;
  const program = `/proc/${postmaster.pid}/exe`;
  try {
    const binDir = dirname(readlinkSync(program).replace(/ \(deleted\)$/, ""));
    return { binDir, ...(await versionOf(program, user)), source: "running" };
  } catch {
    // /proc is unavailable or access was denied.
    return null;
  }
}

/** The binaries that this node currently uses. A clone may bring data of another version. */
export class Programs {
  constructor(
    private readonly options: FittingOptions,
    private fitting: Fitting,
    private readonly troubles: (source: string, troubles: readonly Trouble[]) => void = () => undefined,
  ) {
    this.take(fitting);
  }

  get binaries(): Binaries {
    return this.fitting.binaries;
  }

  /** Switches to the binaries of this version. Null accepts any version. @throws if they are not installed. */
  async fit(major: number | null): Promise<void> {
    const { trouble, binaries } = this.fitting;
    if (major === null) return;
    if (binaries.major === major && trouble === null && (await isExecutable(join(binaries.binDir, "postgres")))) return;
    this.take(await findFitting(this.options, major));
  }

  private take(fitting: Fitting): void {
    this.fitting = fitting;
    this.troubles("programs", fitting.trouble === null ? [] : [fitting.trouble]);
  }
}
