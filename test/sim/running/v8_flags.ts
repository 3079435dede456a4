/** A run makes much short-lived garbage: a larger nursery saves a fifth of the time. */
const NURSERY_MB = 64;
/**
 * How much V8 inlines into one function, in bytes of bytecode; its default is 920. A step is a tree of many calls. With the
 * default, V8 compiles it again and again as one large function: a third of the CPU time of a worker's first 90 seeds.
 */
const INLINED_MAX = 200;

/** Options of Node for a process that runs many steps of the core. */
export const V8_FLAGS = [
  `--max-semi-space-size=${NURSERY_MB}`,
  `--max-inlined-bytecode-size-cumulative=${INLINED_MAX}`,
];
