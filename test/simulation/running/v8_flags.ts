/** A run allocates many short-lived objects, so a larger young generation saves a fifth of the time. */
const NURSERY_MB = 64;
/**
 * V8's inlining budget per function, in bytes of bytecode. With the default of 920, V8 repeatedly recompiles the call
 * tree of a step as one large function, which takes a third of the CPU time of a worker's first 90 seeds.
 */
const INLINED_MAX = 200;

/** Node.js options for a process that runs many steps of the core. */
export const V8_FLAGS = [
  `--max-semi-space-size=${NURSERY_MB}`,
  `--max-inlined-bytecode-size-cumulative=${INLINED_MAX}`,
];
