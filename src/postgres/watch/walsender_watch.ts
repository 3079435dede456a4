import { answersSignalZero } from "../../platform/proc_table.js";

/** Looking at a process costs a microsecond, and asking Postgres a hundred times that. */
const EVERY_MS = 5;

/** Tells as soon as a walsender is gone: its follower has closed the connection, and Postgres tells no client of that. */
export class WalsenderWatch {
  private timer: NodeJS.Timeout | null = null;

  constructor(private readonly gone: () => void) {}

  /** Watches these processes alone, until one of them is gone. One that is gone already was news before. */
  watch(pids: readonly number[]): void {
    this.stop();
    const running = pids.filter(answersSignalZero);
    if (running.length === 0) return;
    this.timer = setInterval(() => {
      if (running.every(answersSignalZero)) return;
      this.stop();
      this.gone();
    }, EVERY_MS);
  }

  stop(): void {
    if (this.timer !== null) clearInterval(this.timer);
    this.timer = null;
  }
}
