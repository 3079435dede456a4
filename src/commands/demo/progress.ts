import type { Output } from "../../admin_client/context.js";
import type { Paint } from "../../cli/output/terminal.js";
import { formatSeconds } from "../../platform/format.js";

const FIRST_NOTICE_MS = 2_000;
const NOTICE_INTERVAL_MS = 5_000;

/** Prints the progress of the demo, with the elapsed time. */
export class Progress {
  readonly #output: Output;
  readonly #paint: Paint;
  readonly #startedAt = performance.now();
  #muted = false;

  constructor(output: Output, paint: Paint) {
    this.#output = output;
    this.#paint = paint;
  }

  /** Prints a step with the elapsed time. */
  step(text: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(1).padStart(6);
    this.line(`${this.#paint("dim", `${seconds} s`)}  ${text}`);
  }

  /** Periodically reports what a long wait is for, so that it does not look like a hang. */
  async during<T>(wait: Promise<T>, waitsFor: () => string): Promise<T> {
    const printNotice = (): void => {
      this.step(`still waiting: ${waitsFor()}`);
      timer = setTimeout(printNotice, NOTICE_INTERVAL_MS);
    };
    let timer = setTimeout(printNotice, FIRST_NOTICE_MS);
    try {
      return await wait;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Prints a detail of the last step. */
  detail(text: string): void {
    this.line(`          ${this.#paint("dim", text)}`);
  }

  line(text = ""): void {
    if (!this.#muted) this.#output.write(`${text}\n`);
  }

  good(text: string): string {
    return this.#paint("green", text);
  }

  bad(text: string): string {
    return this.#paint("red", text);
  }

  strong(text: string): string {
    return this.#paint("bold", text);
  }

  /** Suppresses all output, which would fail once the terminal is closed. */
  mute(): void {
    this.#muted = true;
  }
}

export function formatCount(n: number): string {
  return n.toLocaleString("en-US");
}

/** Formats whole milliseconds, or seconds from 10 s on. */
export function formatElapsed(ms: number): string {
  return ms < 10_000 ? `${formatCount(Math.round(ms))} ms` : formatSeconds(ms);
}
