import { within } from "./deadline.js";

const DEADLINE_MS = 240_000;

/** The steps that undo a scenario. */
export class Undos {
  readonly #left: (() => Promise<unknown>)[] = [];

  add(undo: () => Promise<unknown>): void {
    this.#left.push(undo);
  }

  /** Runs each step once, in reverse order. */
  async run(): Promise<void> {
    for (let undo = this.#left.pop(); undo !== undefined; undo = this.#left.pop())
      await within(DEADLINE_MS, "the scenario to be undone", undo());
  }
}
