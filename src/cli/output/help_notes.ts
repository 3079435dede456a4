/** Wraps the text that follows the options in `--help`. */

const INDENT = "  ";
const GAP = 2;
/** Consecutive indented lines, or consecutive lines of prose. The exit codes always begin a line. */
const BLOCK = /^ .*(?:\n .*)*|^\S.*(?:\n(?!Exit codes:)\S.*)*/gm;
/** Quoted strings stay in one piece, and so does an option with its value. */
const SHELL_WORD = /(?:--\S+ (?!-))?(?:'[^']*'|"[^"]*"|\S)+/g;

/**
 * Unindented lines are prose. An indented line is an example. Its explanation follows after two or more spaces, and may
 * continue on lines that are indented further.
 */
export function wrapNotes(text: string, width: number): string {
  return text.replace(BLOCK, (block) =>
    (block.startsWith(" ") ? wrapExamples(block, width) : fill(wordsOf(block), width)).join("\n"),
  );
}

function wrapExamples(block: string, width: number): string[] {
  const rows = block.split(/\n(?= {2}\S)/).map((row) => {
    const [example = "", ...rest] = row.trim().split(/\s{2,}/);
    return { example, explanation: wordsOf(rest.join(" ")) };
  });
  const widthOf = (example: string) => INDENT.length + example.length + GAP;
  const widths = rows.filter(({ explanation }) => explanation.length > 0).map(({ example }) => widthOf(example));
  const short = widths.filter((each) => each <= width * 0.55);
  const column = short.length > 0 ? Math.max(...short) : 3 * INDENT.length;
  return rows.flatMap(({ example, explanation }) => {
    const lines = fill(explanation, width - column);
    const below = lines.map((line) => " ".repeat(column) + line);
    return lines.length > 0 && widthOf(example) <= column
      ? [(INDENT + example).padEnd(column) + lines[0], ...below.slice(1)]
      : [wrapCommand(example, width), ...below];
  });
}

/** The result can still be pasted into a shell. */
function wrapCommand(command: string, width: number): string {
  if (INDENT.length + command.length <= width) return INDENT + command;
  const continuation = ` \\\n${INDENT}${INDENT}`;
  return INDENT + fill(command.match(SHELL_WORD) ?? [], width - continuation.length).join(continuation);
}

function wordsOf(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

function fill(words: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    lines.push(last !== undefined && last.length + 1 + word.length <= width ? `${lines.pop()} ${word}` : word);
  }
  return lines;
}
