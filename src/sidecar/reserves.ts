/** The room that a node holds for the time when its disks are full. */

import { rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { MB } from "../platform/format.js";
import type { LocalPostgresOptions } from "../postgres/local_options.js";
import { Reserve, SLICE_BYTES } from "../store/reserve.js";

const OF_STATE = "quorate.reserve";
const OF_POSTGRES = "postgres.reserve";

/** Sixteen writes of the state file that find no room at all: elections that fail are rare by then. */
const STATE_BYTES = 4 * MB;
/** Beside the segment with which a new timeline begins: the files that a start and a promotion write. */
const SMALL_FILES_BYTES = 4 * MB;

/** For the state file and the lock. Of its own, since Postgres uses up whatever else becomes free. */
export function stateReserve(stateDir: string): Reserve {
  return new Reserve(join(stateDir, OF_STATE), STATE_BYTES);
}

/** For one start that stands still. */
const START_BYTES = MB;

interface Places {
  readonly stateDir: string;
  readonly dataDir: string;
  readonly state: Reserve;
  readonly segmentBytes: number;
  readonly warn: (text: string, cause: unknown) => void;
}

/** For the next start and promotion of Postgres, on the disk of its data. */
export function postgresReserve(places: Places): NonNullable<LocalPostgresOptions["reserve"]> {
  let made: ReturnType<typeof reserveAt> | null = null;
  let warned = false;
  const ours = () => {
    made ??= reserveAt(places);
    return made;
  };
  const hold = async () => {
    await places.state.hold();
    await (await ours()).reserve.hold();
  };
  return {
    hold: () =>
      void hold().catch((error: unknown) => {
        if (!warned) places.warn("no room could be held for the time when the disk is full", error);
        warned = true;
      }),
    free: async (all) => {
      const { reserve, apart } = await ours();
      // A start also writes beside the state file.
      if (apart && !all) await places.state.free(SLICE_BYTES);
      return reserve.free(all ? undefined : START_BYTES);
    },
  };
}

/** A node that leaves the cluster needs none. */
export async function dropReserves(stateDir: string, dataDir: string): Promise<void> {
  for (const path of [join(stateDir, OF_STATE), join(stateDir, OF_POSTGRES), besideData(dataDir)])
    await rm(path, { force: true });
}

/** Where the data has a disk of its own. */
function besideData(dataDir: string): string {
  return `${dataDir}.quorate.reserve`;
}

async function reserveAt({ stateDir, dataDir, segmentBytes }: Places) {
  const [state, data] = await Promise.all([stat(stateDir), stat(dirname(dataDir))]);
  const apart = state.dev !== data.dev;
  const path = apart ? besideData(dataDir) : join(stateDir, OF_POSTGRES);
  return { reserve: new Reserve(path, segmentBytes + SMALL_FILES_BYTES), apart };
}
