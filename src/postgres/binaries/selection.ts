/**
 * Selects a node's PostgreSQL binaries. They must match the major version of its data, whichever other versions are
 * installed. This is checked before a running server is stopped.
 */
import { closeSync, constants, openSync, readlinkSync, readSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { findPostmaster } from "../data_directory/postmaster_pid.js";
import { isSupported, MAJOR_MIN, unsupportedText } from "../versions.js";
import {
  type Binaries,
  type FindBinariesOptions,
  findBinaries,
  InvalidBinDir,
  installedVersion,
  isExecutable,
  NoBinaries,
  versionOf,
} from "./binaries.js";

export interface BinarySelection {
  readonly binaries: Binaries;
  /** Why the configured or installed binaries are unsuitable for this data, or null if they are suitable. */
  readonly problem: Problem | null;
}

export type BinarySelectionOptions = Omit<FindBinariesOptions, "major"> & {
  readonly dataDir: string;
  /** `postgres.upgrade_bin_dir`. It is used for data of its major version. */
  readonly upgraded?: string | undefined;
};

const VERSION_BYTES = 16;

/** Opens without blocking, since a FIFO at this path would hang the read forever. */
const VERSION_FLAGS = constants.O_RDONLY | constants.O_NONBLOCK;

/** Returns the major version of the data, or null if there is no data or it is unreadable. */
export async function readDataMajorVersion(dataDir: string): Promise<number | null> {
  try {
    await using file = await open(join(dataDir, "PG_VERSION"), VERSION_FLAGS);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(VERSION_BYTES), 0, VERSION_BYTES, 0);
    return parseMajorVersion(buffer.subarray(0, bytesRead));
  } catch (error) {
    return nullIfUnreadable(error);
  }
}

/** For commands and the start of a sidecar, which may read as another user. */
export function readDataMajorVersionSync(dataDir: string): number | null {
  try {
    const file = openSync(join(dataDir, "PG_VERSION"), VERSION_FLAGS);
    try {
      const bytes = Buffer.alloc(VERSION_BYTES);
      return parseMajorVersion(bytes.subarray(0, readSync(file, bytes, 0, VERSION_BYTES, 0)));
    } finally {
      closeSync(file);
    }
  } catch (error) {
    return nullIfUnreadable(error);
  }
}

function parseMajorVersion(bytes: Buffer): number | null {
  const text = bytes.toString("latin1");
  return /^\d+\s*$/.test(text) ? Number(text) : null;
}

function nullIfUnreadable(error: unknown): null {
  if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES", "EAGAIN", "ESPIPE")) return null;
  throw error;
}

/**
 * Finds the binaries for data of this version. If `postgres.bin_dir` points to another version, the matching one is
 * searched for anyway. If none is installed, a running server continues with the binaries that it was started from.
 * @throws if this version is not installed and no server is running.
 */
export async function selectBinariesFor(
  options: BinarySelectionOptions,
  major: number | null,
): Promise<BinarySelection> {
  const { dataDir, upgraded, ...searchOptions } = options;
  if (major !== null && !isSupported(major)) {
    const hint = major < MAJOR_MIN ? "upgrade PostgreSQL first" : "upgrade Quorate";
    throw new NoBinaries("postgres_not_installed", unsupportedText(dataDir, major), true, hint);
  }
  if (upgraded != null && major !== null) {
    const binaries = await findBinaries({ ...searchOptions, configured: upgraded, major }).catch((error: unknown) => {
      if (!(error instanceof InvalidBinDir)) throw error;
    });
    if (binaries !== undefined) return { binaries, problem: null };
  }
  try {
    return { binaries: await findBinaries({ ...searchOptions, major }), problem: null };
  } catch (error) {
    // A new node has no data that determines the version, so the configured binaries must not be substituted.
    if (major === null) throw error;
    const fallback = searchOptions.configured
      ? await findBinaries({ ...searchOptions, configured: null, major }).catch(() => null)
      : null;
    if (fallback === null) return fallBackToRunning(options, major, error);
    const next = `set postgres.bin_dir to ${fallback.binDir} or remove it, then restart the sidecar`;
    const text = `${error instanceof InvalidBinDir ? error.detail : errorMessage(error)}; using ${fallback.binDir} instead`;
    return { binaries: fallback, problem: { code: "wrong_bin_dir", text, next } };
  }
}

async function fallBackToRunning(
  options: BinarySelectionOptions,
  major: number,
  error: unknown,
): Promise<BinarySelection> {
  const binaries = await runningBinaries(options);
  if (binaries?.major !== major) throw error;
  const text = `PostgreSQL ${major} is no longer installed: the server is running but could not be restarted`;
  const next = `reinstall postgresql-${major} before the server is restarted (${errorMessage(error)})`;
  return { binaries, problem: { code: "postgres_not_installed", text, next } };
}

/**
 * Returns the binaries of the server running on this data. Through /proc, they can be run even after they have been
 * deleted.
 */
async function runningBinaries({ dataDir, user }: BinarySelectionOptions): Promise<Binaries | null> {
  const postmaster = await findPostmaster(dataDir).catch(() => null);
  if (postmaster === null) return null;
  const binary = `/proc/${postmaster.pid}/exe`;
  try {
    const binDir = dirname(readlinkSync(binary).replace(/ \(deleted\)$/, ""));
    return { binDir, ...(await versionOf(binary, user)), source: "running" };
  } catch {
    // /proc is unavailable or access was denied.
    return null;
  }
}

/** The binaries that this node currently uses. A clone may bring data of another version. */
export class BinarySelector {
  constructor(
    private readonly options: BinarySelectionOptions,
    private selection: BinarySelection,
    private readonly reportProblems: ReportProblems = () => undefined,
  ) {
    this.apply(selection);
  }

  get binaries(): Binaries {
    return this.selection.binaries;
  }

  /** Switches to the binaries of this version. Null accepts any version. @throws if they are not installed. */
  async select(major: number | null): Promise<void> {
    const { problem, binaries } = this.selection;
    if (major === null) return;
    if (binaries.major === major && problem === null && (await this.isInstalled(binaries))) return;
    this.apply(await selectBinariesFor(this.options, major));
  }

  /**
   * False after a minor upgrade too. Otherwise a restarted server would be recorded with the old version, and the next
   * sidecar would restart it again.
   */
  private async isInstalled({ binDir, version }: Binaries): Promise<boolean> {
    const binary = join(binDir, "postgres");
    if (!(await isExecutable(binary))) return false;
    try {
      return (await installedVersion(binary, this.options.user)) === version;
    } catch {
      // An overloaded host is no reason to discard the binaries. The next call checks again.
      return true;
    }
  }

  private apply(selection: BinarySelection): void {
    this.selection = selection;
    this.reportProblems("postgres_binaries", selection.problem === null ? [] : [selection.problem]);
  }
}
