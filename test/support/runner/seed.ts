import * as fc from "fast-check";

/**
 * A fixed seed, so that results depend on the code and not on chance. Long random walks (`WALKS=...`) and `FC_SEED=N`
 * use other seeds. A failure prints its seed.
 */
const DEFAULT_SEED = 20_261_122;
const seedOverride = process.env.FC_SEED;

if (seedOverride !== undefined) fc.configureGlobal({ seed: Number(seedOverride) });
else if (process.env.WALKS === undefined) fc.configureGlobal({ seed: DEFAULT_SEED });
