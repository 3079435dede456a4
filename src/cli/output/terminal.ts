import { styleText } from "node:util";
import type { Output } from "../../admin_client/context.js";

/** The terminal operations that `quorate watch` needs. Tests inject their own. */
export interface Terminal {
  readonly isTty: boolean;
  size(): { readonly columns: number; readonly rows: number };
  /** False while earlier output is still unread. `watch` then skips a frame instead of queueing it. */
  ready(): boolean;
  /** Returns a function that unsubscribes. */
  onResize(callback: () => void): () => void;
  /** Calls back on a signal, or when the output is closed. Returns a function that unsubscribes. */
  onStop(callback: (reason: StopReason) => void): () => void;
}

export type StopReason = "SIGINT" | "SIGTERM" | "SIGHUP" | "closed";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The fallback for a terminal that does not report its size. */
const DEFAULT_SIZE = { columns: 80, rows: 24 };

export function processTerminal(): Terminal {
  const { stdout } = process;
  return {
    isTty: stdout.isTTY === true,
    size: () => ({ columns: stdout.columns || DEFAULT_SIZE.columns, rows: stdout.rows || DEFAULT_SIZE.rows }),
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
/** Matches color escape sequences, which have no width. */
const COLOURS = new RegExp(`(${ESC}\\[[0-9;]*m)`);

/** Switches to the alternate screen and hides the cursor. `LEAVE_ALTERNATE_SCREEN` reverses this. */
export const ENTER_ALTERNATE_SCREEN = `${ESC}[?1049h${ESC}[?25l`;
export const LEAVE_ALTERNATE_SCREEN = `${ESC}[?25h${ESC}[?1049l`;

/** Overwrites the screen without clearing it first, to avoid flicker. */
export function overwriteScreen(lines: readonly string[]): string {
  return `${ESC}[H${lines.map((line) => `${line}${ESC}[K`).join("\n")}${ESC}[J`;
}

/**
 * Truncates the text to the screen size, because a wrapped line would displace the others. The last column stays empty,
 * because terminals differ in what they clear after a full line.
 */
export function fitLines(
  text: string,
  { columns, rows }: { readonly columns: number; readonly rows: number },
): string[] {
  return text
    .split("\n")
    .slice(0, rows)
    .map((line) => truncate(line, columns - 1));
}

function truncate(line: string, columns: number): string {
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

export type Paint = (style: "bold" | "dim" | "green" | "red" | "yellow", text: string) => string;

/** Enables colors only on a terminal, and only if NO_COLOR is not set (https://no-color.org). */
export function paintFor(env: Readonly<Record<string, string | undefined>>, isTty: boolean): Paint {
  const hasColours = isTty && (env.NO_COLOR ?? "") === "" && env.TERM !== "dumb";
  return (style, text) => (hasColours ? styleText(style, text, { validateStream: false }) : text);
}

/** Matches bidirectional text controls, and control characters other than newlines, tabs and color sequences. */
const CONTROL_CHARACTERS = new RegExp(
  `${ESC}(?!\\[[0-9;]*m)|[^\\P{Cc}\\n\\t${ESC}]|[\\u202a-\\u202e\\u2066-\\u2069]`,
  "gu",
);

/** Escapes control characters, so that text from another node cannot control the terminal. */
export function printable(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

export function printableOutput(output: Output): Output {
  return { write: (text) => output.write(printable(text)), flushed: output.flushed };
}
