/** Planted for tools/lint: the core must not be able to import this. */
export const wanted = 1;
