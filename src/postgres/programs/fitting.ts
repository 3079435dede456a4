/**
 * The Postgres programs of one node. They have to be of the major version of its data, whichever versions are installed
 * beside it: no other one starts on it. This is known before anything that runs is ended.
 */
import { closeSync, constants, openSync, readlinkSync, readSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { explain, hasCode } from "../../platform/errors.js";
import { findPostmaster } from "../data_directory/postmaster_pid.js";
import { type Binaries, type FindBinariesOptions, findBinaries, isExecutable, versionOf } from "./binaries.js";

export interface Fitting {
  readonly binaries: Binaries;
  /** Why the configured programs, or the installed ones, do not serve this data; null: they do. */
  readonly trouble: Trouble | null;
}

export type FittingOptions = Omit<FindBinariesOptions, "major"> & { readonly dataDir: string };

const VERSION_BYTES = 16;

/** The major version of the data; null: there is none, or it cannot be read. */
export function majorOfData(dataDir: string): number | null {
  try {
    // A pipe that somebody put there would block the read for ever.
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
 * Finds the programs for data of this version. Where `postgres.bin_dir` names others, the right ones are looked for
 * all the same. Without any, a Postgres that runs goes on with the programs that it was started from.
 * @throws if no Postgres of this version is installed and none runs.
 */
export async function findFitting(options: FittingOptions, major: number | null): Promise<Fitting> {
  const { dataDir, ...where } = options;
  try {
    return { binaries: await findBinaries({ ...where, major }), trouble: null };
  } catch (refused) {
    // A new node has no data that would say which programs it needs, so nothing may replace the configured ones.
    if (major === null) throw refused;
    const found = where.configured ? await findBinaries({ ...where, configured: null, major }).catch(() => null) : null;
    if (found === null) return withRunning(options, major, refused);
    const next = `write postgres.bin_dir: ${found.binDir}, or leave it out; then restart the sidecar`;
    const text = `${explain(refused).split(";")[0]}; ${found.binDir} is used instead`;
    return { binaries: found, trouble: { code: "wrong_bin_dir", text, next } };
  }
}

async function withRunning(options: FittingOptions, major: number, error: unknown): Promise<Fitting> {
  const binaries = await runningOn(options);
  if (binaries?.major !== major) throw error;
  const text = `no programs of Postgres ${major} are installed here: its Postgres runs, and could not be started again`;
  const next = `install postgresql-${major} again before anything restarts it (${explain(error)})`;
  return { binaries, trouble: { code: "postgres_not_installed", text, next } };
}

/** The programs of the Postgres that runs on this data. They can be asked for their version even if they are deleted. */
async function runningOn({ dataDir, user }: FittingOptions): Promise<Binaries | null> {
  const postmaster = await findPostmaster(dataDir).catch(() => null);
  if (postmaster === null) return null;
  const program = `/proc/${postmaster.pid}/exe`;
  try {
    const binDir = dirname(readlinkSync(program).replace(/ \(deleted\)$/, ""));
    return { binDir, ...(await versionOf(program, user)), source: "running" };
  } catch {
    // Without /proc, or without the right to look, nothing is known.
    return null;
  }
}

/** The programs that this node uses now. Data of another version may come with a clone. */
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

  /** Takes the programs of this version; null: any will do. @throws if they are not installed. */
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
