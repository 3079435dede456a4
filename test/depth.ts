/** The size of a test: `usual`, or `full` with QUORATE_TEST_DEPTH=full, which `npm run test:all` sets. */
export function byDepth<T>(usual: T, full: T): T {
  return process.env.QUORATE_TEST_DEPTH === "full" ? full : usual;
}

/** Every `nth` of these cases, or all of them at full depth. */
export function sampled<T>(cases: readonly T[], nth: number): readonly T[] {
  return cases.filter((_, i) => i % byDepth(nth, 1) === 0);
}
