import type { Shape } from "./cycle_b.js";
import { second } from "./cycle_b.js";

/** Planted for tools/lint: a runtime cycle that passes a type import as well. */
export const first = (shape: Shape): number => second(shape);
