import { withDeadline } from "./deadline.js";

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
      await withDeadline(DEADLINE_MS, "the scenario to be undone", undo());
  }
}
