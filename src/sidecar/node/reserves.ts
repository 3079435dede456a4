/** Disk space that a node reserves for use when its disks are full. */

import { rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { withHint } from "../../core/failure.js";
import { MB } from "../../platform/format.js";
import type { LocalPostgresOptions } from "../../postgres/local_options.js";
import { inodeReservePath, Reserve, SLICE_BYTES } from "../state_files/reserve.js";

const STATE_RESERVE_FILE = "quorate.reserve";
const POSTGRES_RESERVE_FILE = "postgres.reserve";

/** Enough for 16 writes of the state file on a full disk. Few elections need more attempts. */
const STATE_BYTES = 4 * MB;
/** For the files written by a start and a promotion, in addition to the first segment of the new timeline. */
const SMALL_FILES_BYTES = 4 * MB;

/** For the state file and the lock. Kept separate, because PostgreSQL consumes any other space that is freed. */
export function stateReserve(stateDir: string): Reserve {
  return new Reserve(join(stateDir, STATE_RESERVE_FILE), STATE_BYTES);
}

/** For one start with replication stopped. */
const START_BYTES = MB;

interface ReserveOptions {
  readonly stateDir: string;
  readonly dataDir: string;
  readonly state: Reserve;
  readonly segmentBytes: number;
  readonly warn: (text: string, cause: unknown) => void;
}

/** For the next start and promotion of PostgreSQL, on the disk of the data directory. */
export function postgresReserve(options: ReserveOptions): NonNullable<LocalPostgresOptions["reserve"]> {
  let cached: ReturnType<typeof locateReserve> | null = null;
  let warned = false;
  const getReserve = () => {
    cached ??= locateReserve(options);
    return cached;
  };
  const hold = async () => {
    await options.state.hold();
    await (await getReserve()).reserve.hold();
  };
  return {
    hold: () =>
      void hold().catch((error: unknown) => {
        if (!warned)
          options.warn(
            withHint(
              "could not reserve emergency disk space; if the disk fills up, this node may be unable to vote in a " +
                "leader election or to start PostgreSQL",
              "check the free space and permissions of data_dir",
            ),
            error,
          );
        warned = true;
      }),
    free: async (all) => {
      const { reserve, isSeparateDisk } = await getReserve();
      // A start also writes to the state directory.
      if (isSeparateDisk && !all) await options.state.free(SLICE_BYTES);
      return reserve.free(all ? undefined : START_BYTES);
    },
  };
}

/** Removes the reserve files of a node that leaves the cluster. */
export async function dropReserves(stateDir: string, dataDir: string): Promise<void> {
  for (const path of [
    join(stateDir, STATE_RESERVE_FILE),
    join(stateDir, POSTGRES_RESERVE_FILE),
    dataDiskReservePath(dataDir),
  ]) {
    await rm(path, { force: true });
    await rm(inodeReservePath(path), { force: true, recursive: true });
  }
}

/** The path of the reserve file if the data directory is on a separate disk. */
function dataDiskReservePath(dataDir: string): string {
  return `${dataDir}.quorate.reserve`;
}

async function locateReserve({ stateDir, dataDir, segmentBytes }: ReserveOptions) {
  const [state, data] = await Promise.all([stat(stateDir), stat(dirname(dataDir))]);
  const isSeparateDisk = state.dev !== data.dev;
  const path = isSeparateDisk ? dataDiskReservePath(dataDir) : join(stateDir, POSTGRES_RESERVE_FILE);
  return { reserve: new Reserve(path, segmentBytes + SMALL_FILES_BYTES), isSeparateDisk };
}
