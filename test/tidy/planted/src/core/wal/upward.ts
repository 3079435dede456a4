import { above } from "../leader/above.js";

/** Planted for test/tidy: a lower room of the core imports a higher one. */
export const upward = above;
