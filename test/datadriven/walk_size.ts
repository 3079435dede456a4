import { byDepth } from "../depth.js";

/** Options of fast-check for a random walk. WALKS sets the number of walks, WALKS_MS the time for all of them. */
export const WALK_SIZE = {
  numRuns: Number(process.env.WALKS ?? byDepth(10, 60)),
  interruptAfterTimeLimit: Number(process.env.WALKS_MS ?? 12_000),
};
