import { Failure } from "../../core/failure.js";

/** The error of a step of a clone that waits for the repository. */
export function cloneStalled(step: string): (limitMs: number) => Error {
  return (limitMs) => new Failure("clone_stalled", `${step} made no progress for ${Math.round(limitMs / 1000)} s`);
}
