import { first } from "./cycle_a.js";

export interface Shape {
  readonly depth: number;
}

export const second = (shape: Shape): number => (shape.depth === 0 ? 0 : first({ depth: shape.depth - 1 }));
