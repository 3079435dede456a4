/**
 * Selects the size of a test: `full` with QUORATE_TEST_DEPTH=full, which `npm run test:all` sets, otherwise `usual`.
 */
export function byDepth<T>(usual: T, full: T): T {
  return process.env.QUORATE_TEST_DEPTH === "full" ? full : usual;
}

/** Returns every `nth` case, or all cases at full depth. */
export function sampled<T>(cases: readonly T[], nth: number): readonly T[] {
  return cases.filter((_, i) => i % byDepth(nth, 1) === 0);
}
