import { Script } from "./script.js";

/** Runs a script and returns its text with the actual trace after each block of commands. */
export function replay(text: string): string {
  return `${Array.from(replayBlocks(text), ({ actual }) => actual).join("\n\n")}\n`;
}

/** Runs a script block by block, and yields each block with its expected and its actual trace. */
export function* replayBlocks(text: string): Generator<{ readonly expected: string; readonly actual: string }> {
  const script = new Script();
  for (const expected of text.trimEnd().split(/\n{2,}/)) yield { expected, actual: replayBlock(script, expected) };
}

function replayBlock(script: Script, block: string): string {
  const [commands = ""] = block.split(/^----$/m);
  const isComment = commands.split("\n").every((line) => line.startsWith("#") || line === "");
  if (isComment) return block;
  const trace = script.run(commands.trimEnd());
  return `${commands.trimEnd()}\n----\n${trace === "" ? "(nothing)" : trace}`;
}
