import fc from "fast-check";

/**
 * A fixed seed, so that results depend on the code and not on chance. Long random walks (`WALKS=...`) and `FC_SEED=N`
 * use other seeds. A failure prints its seed.
 */
const SEED_OF_EVERY_CHANGE = 20_261_122;
const asked = process.env.FC_SEED;

if (asked !== undefined) fc.configureGlobal({ seed: Number(asked) });
else if (process.env.WALKS === undefined) fc.configureGlobal({ seed: SEED_OF_EVERY_CHANGE });
