import picocolors from "picocolors";
import type { Output } from "../../admin/context.js";

/** All that `quorate watch` needs of its terminal. A test hands in its own. */
export interface Terminal {
  readonly isTty: boolean;
  size(): { readonly columns: number; readonly rows: number };
  /** False while earlier output waits to be read. `watch` then skips a picture instead of queueing it. */
  ready(): boolean;
  /** Returns a function that unsubscribes. */
  onResize(callback: () => void): () => void;
  /** Calls back at a signal, or when the output is closed. Returns a function that unsubscribes. */
  onStop(callback: (reason: StopReason) => void): () => void;
}

export type StopReason = "SIGINT" | "SIGTERM" | "SIGHUP" | "closed";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** For a terminal that does not report its size. */
const SIZE = { columns: 80, rows: 24 };

export function processTerminal(): Terminal {
  const { stdout } = process;
  return {
    isTty: stdout.isTTY === true,
    size: () => ({ columns: stdout.columns || SIZE.columns, rows: stdout.rows || SIZE.rows }),
    ready: () => !stdout.writableNeedDrain,
    onResize: (callback) => {
      stdout.on("resize", callback);
      return () => stdout.off("resize", callback);
    },
    onStop: (callback) => {
      const closed = () => callback("closed");
      const handlers = SIGNALS.map((signal) => [signal, () => callback(signal)] as const);
      for (const [signal, handler] of handlers) process.on(signal, handler);
      stdout.on("error", closed);
      stdout.on("close", closed);
      return () => {
        for (const [signal, handler] of handlers) process.off(signal, handler);
        stdout.off("error", closed);
        stdout.off("close", closed);
      };
    },
  };
}

const ESC = String.fromCharCode(27);
/** Colour sequences: they take no room on the screen. */
const COLOURS = new RegExp(`(${ESC}\\[[0-9;]*m)`);

/** Switches to the terminal's alternate screen and hides the cursor. LEAVE brings the normal screen back. */
export const ENTER = `${ESC}[?1049h${ESC}[?25l`;
export const LEAVE = `${ESC}[?25h${ESC}[?1049l`;

/** Draws over what is there: no line is ever blank in between, so nothing flickers. */
export function frameOver(lines: readonly string[]): string {
  return `${ESC}[H${lines.map((line) => `${line}${ESC}[K`).join("\n")}${ESC}[J`;
}

/**
 * Cuts the text to the size of the screen: a line that wraps would push the others away. The last column stays empty,
 * because terminals differ in what they clear after a full line.
 */
export function fitLines(
  text: string,
  { columns, rows }: { readonly columns: number; readonly rows: number },
): string[] {
  return text
    .split("\n")
    .slice(0, rows)
    .map((line) => cut(line, columns - 1));
}

function cut(line: string, columns: number): string {
  let left = columns;
  let coloured = false;
  const kept = line.split(COLOURS).map((part, i) => {
    if (i % 2 === 1) {
      coloured = true;
      return part;
    }
    const piece = [...part].slice(0, Math.max(0, left)).join("");
    left -= [...part].length;
    return piece;
  });
  return left < 0 && coloured ? `${kept.join("")}${ESC}[0m` : kept.join("");
}

export type Paint = ReturnType<typeof picocolors.createColors>;

/** Colours only on a terminal, and not if NO_COLOR is set (https://no-color.org). */
export function paintFor(env: Readonly<Record<string, string | undefined>>, isTty: boolean): Paint {
  return picocolors.createColors(isTty && (env.NO_COLOR ?? "") === "" && env.TERM !== "dumb");
}

/** Control characters but for line ends, tabs and colours; and those that turn the direction of a text. */
const HIDDEN = new RegExp(`${ESC}(?!\\[[0-9;]*m)|[^\\P{Cc}\\n\\t${ESC}]|[\\u202a-\\u202e\\u2066-\\u2069]`, "gu");

/** Shows control characters instead of sending them: a name or reason of another node must not steer the terminal. */
export function printable(text: string): string {
  return text.replace(HIDDEN, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

export function printableOutput(output: Output): Output {
  return { write: (text) => output.write(printable(text)) };
}
