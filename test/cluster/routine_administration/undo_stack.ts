import { within } from "../harness/waiting.js";

const DEADLINE_MS = 240_000;

/** The steps that undo a scenario. */
export class UndoStack {
  readonly #steps: (() => Promise<unknown>)[] = [];

  add(undo: () => Promise<unknown>): void {
    this.#steps.push(undo);
  }

  /** Runs each step once, in reverse order. */
  async run(): Promise<void> {
    for (let undo = this.#steps.pop(); undo !== undefined; undo = this.#steps.pop())
      await within("the scenario to be undone", DEADLINE_MS, undo());
  }
}
