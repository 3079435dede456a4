import { above } from "../leader/above.js";

/** Planted for test/tidy: a lower module of the core imports a higher one. */
export const upward = above;
