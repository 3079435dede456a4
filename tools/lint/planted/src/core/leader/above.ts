/** Planted for tools/lint: `log` must not be able to import this. */
export const above = 1;
