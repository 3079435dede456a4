/** Persists `KnownPositions` in the background, so that neither a commit nor the main loop waits for it. */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import * as z from "zod";
import { decodeBigintJson, encodeBigintJson } from "../core/bigint_json.js";
import type { Durable } from "../core/state/durable.js";
import { type KnownPositions, NO_KNOWN_POSITIONS } from "../core/wal/known_positions.js";
import { writeFileDurably } from "../platform/durable_files.js";
import { errorMessage, hasCode } from "../platform/errors.js";
import type { OsUser } from "../platform/os_user.js";

export const KNOWN_POSITIONS_FILE = "positions.json";
const WRITE_INTERVAL_MS = 1_000;

const POSITION = z.object({ timeline: z.bigint(), lsn: z.bigint() }).nullable();
const SCHEMA = z.object({
  format: z.literal(1),
  incarnation: z.string(),
  systemIdentifier: z.string().nullable(),
  flushed: POSITION,
  committed: POSITION,
});

type Owner = Pick<Durable, "incarnation" | "systemIdentifier">;

/** Versions before 0.3.0 wrote no such file, so a node starts without it. */
export async function readKnownPositions(stateDir: string, owner: Owner): Promise<KnownPositions> {
  try {
    const text = await readFile(join(stateDir, KNOWN_POSITIONS_FILE), "utf8");
    const { flushed, committed, ...file } = SCHEMA.parse(decodeBigintJson(text));
    if (file.incarnation === owner.incarnation && file.systemIdentifier === owner.systemIdentifier)
      return { flushed, committed };
  } catch (error) {
    if (!hasCode(error, "ENOENT")) throw error;
  }
  return NO_KNOWN_POSITIONS;
}

export class KnownPositionsFile {
  private readonly path: string;
  private stored = NO_KNOWN_POSITIONS;
  private writing: Promise<void> | null = null;
  private isFailing = false;

  constructor(
    private readonly node: { readonly stateDir: string; readonly user: OsUser; readonly durable: Owner },
    private readonly warn: (text: string) => void,
  ) {
    this.path = join(node.stateDir, KNOWN_POSITIONS_FILE);
  }

  async read(): Promise<KnownPositions> {
    try {
      this.stored = await readKnownPositions(this.node.stateDir, this.node.durable);
    } catch (error) {
      this.warn(`could not read ${this.path}: ${errorMessage(error)}. This node cannot check for lost WAL.`);
    }
    return this.stored;
  }

  /** @returns a function that writes once more and stops. A hung disk delays it only briefly. */
  keepCurrent(current: () => readonly [Owner, KnownPositions]): () => Promise<void> {
    const write = () => {
      this.writing ??= this.write(...current()).finally(() => {
        this.writing = null;
      });
      return this.writing;
    };
    const timer = setInterval(write, WRITE_INTERVAL_MS).unref();
    return () => {
      clearInterval(timer);
      return Promise.race([write(), delay(WRITE_INTERVAL_MS, undefined, { ref: false })]);
    };
  }

  private async write({ incarnation, systemIdentifier }: Owner, known: KnownPositions): Promise<void> {
    if (known === this.stored) return;
    const file: z.infer<typeof SCHEMA> = { format: 1, incarnation, systemIdentifier, ...known };
    try {
      await writeFileDurably({ path: this.path, content: `${encodeBigintJson(file)}\n`, user: this.node.user });
      [this.stored, this.isFailing] = [known, false];
    } catch (error) {
      if (!this.isFailing) this.warn(`could not write ${this.path}: ${errorMessage(error)}; retrying`);
      this.isFailing = true;
    }
  }
}
