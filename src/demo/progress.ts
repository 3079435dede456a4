import picocolors from "picocolors";
import type { Output } from "../admin/context.js";
import { formatSeconds } from "../platform/format.js";

const FIRST_MS = 2_000;
const AGAIN_MS = 5_000;

/** Prints the progress of the demo, with the time since its start. */
export class Progress {
  readonly #output: Output;
  readonly #paint: ReturnType<typeof picocolors.createColors>;
  readonly #startedAt = performance.now();
  #muted = false;

  constructor(output: Output, colours: boolean) {
    this.#output = output;
    this.#paint = picocolors.createColors(colours);
  }

  /** A new step, with its time. */
  step(text: string): void {
    const seconds = ((performance.now() - this.#startedAt) / 1000).toFixed(1).padStart(6);
    this.line(`${this.#paint.dim(`${seconds} s`)}  ${text}`);
  }

  /** Says what a long wait is for: a silent one looks like a hang. */
  async during<T>(wait: Promise<T>, waitsFor: () => string): Promise<T> {
    const say = (): void => {
      this.step(`still waiting: ${waitsFor()}`);
      timer = setTimeout(say, AGAIN_MS);
    };
    let timer = setTimeout(say, FIRST_MS);
    try {
      return await wait;
    } finally {
      clearTimeout(timer);
    }
  }

  /** More about the last step. */
  detail(text: string): void {
    this.line(`          ${this.#paint.dim(text)}`);
  }

  line(text = ""): void {
    if (!this.#muted) this.#output.write(`${text}\n`);
  }

  good(text: string): string {
    return this.#paint.green(text);
  }

  bad(text: string): string {
    return this.#paint.red(text);
  }

  strong(text: string): string {
    return this.#paint.bold(text);
  }

  /** After the terminal is closed, every line would be an error. */
  mute(): void {
    this.#muted = true;
  }
}

export function count(n: number): string {
  return n.toLocaleString("en-US");
}

/** Milliseconds without fractions, from ten seconds on in seconds. */
export function shortMs(ms: number): string {
  return ms < 10_000 ? `${count(Math.round(ms))} ms` : formatSeconds(ms);
}
