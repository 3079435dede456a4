import { above } from "../leader/above.js";

/** Planted for tools/lint: a lower module of the core imports a higher one. */
export const upward = above;
