import type { State } from "./state.js";

/** Caches the last result of a pure function of the state, which several calls of a step need. */
export function memoizeByState<T>(compute: (state: State) => T): (state: State) => T {
  let last: (State & { readonly value: T }) | null = null;
  return (state) => {
    // The parts are compared, not `state`: it may be a `StepContext`, whose parts are replaced during the step.
    const { config, durable, volatile } = state;
    if (last?.volatile !== volatile || last.durable !== durable || last.config !== config)
      last = { config, durable, volatile, value: compute(state) };
    return last.value;
  };
}
