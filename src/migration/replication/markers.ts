/** A row that is committed on one side, and seen on the other one: all before it has arrived. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { CutoverRequest } from "../api.js";
import { MigrationRefused } from "../error.js";
import type { MigratedDatabase } from "../state.js";
import { hasMarker, writeMarker } from "./publication.js";

/** A mark that passes as quickly shows that every worker runs and that none is behind. */
const READY_MS = 300;
const READY_WITHIN_MS = 60_000;
const PATIENCE_MS = 15_000;
const SAY_EVERY_MS = 2_000;
const LOOK_EVERY_MS = 2;

export interface Pair {
  readonly database: MigratedDatabase;
  readonly from: Client;
  readonly to: Client;
  /** Of the definitions, before they were compared. */
  readonly trace: string;
}

/** Under a heavy load the workers are always a little behind. Then writes wait that much longer. */
export async function awaitLowLag(pairs: readonly Pair[], { deadlineMs, report: say }: CutoverRequest): Promise<void> {
  const startedMs = performance.now();
  let saidMs = startedMs;
  for (;;) {
    const atMs = performance.now();
    const late = await passMarkers(pairs, startedMs + READY_WITHIN_MS);
    const tookMs = performance.now() - atMs;
    if (tookMs < READY_MS) return;
    if (late.length === 0 && atMs - startedMs > PATIENCE_MS && tookMs < deadlineMs / 4) return;
    if (late.length > 0 || performance.now() - startedMs > READY_WITHIN_MS)
      throw new MigrationRefused(
        `changes arrive ${Math.round(tookMs)} ms late, which is too much for a deadline of ${deadlineMs / 1000} s`,
        "see quorate move status for errors; try again when less is written, or allow more by --deadline",
      );
    if (performance.now() - saidMs < SAY_EVERY_MS) continue;
    saidMs = performance.now();
    say(`the other side is ${Math.round(tookMs)} ms behind: waits until it is close`);
  }
}

/** @returns the databases whose mark did not arrive in time. */
export async function passMarkers(pairs: readonly Pair[], untilMs: number): Promise<readonly string[]> {
  const late = await Promise.all(
    pairs.map(async ({ database, from, to }) => {
      const n = await writeMarker(from);
      while (!(await hasMarker(to, n))) {
        if (performance.now() > untilMs) return [database.name];
        await sleep(LOOK_EVERY_MS);
      }
      return [];
    }),
  );
  return late.flat();
}
