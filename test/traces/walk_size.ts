import * as fc from "fast-check";
import { byDepth } from "../support/depth.js";

/** fast-check options for a random walk. WALKS sets the number of walks, and WALKS_MS their total time limit. */
export const WALK_SIZE = {
  numRuns: Number(process.env.WALKS ?? byDepth(10, 60)),
  plugins: [fc.interruptAfterTimeLimit(Number(process.env.WALKS_MS ?? 12_000))],
};
