/**
 * Finds the messages that name a command, and compares them with the command line and with the tests that follow them.
 * @module-tag wording
 */
import * as ts from "typescript/ast";
import type { CommandEntry } from "../../src/cli/output/command_tree.js";
import { isHelp, textOf } from "./host_advice.js";
import type { Source } from "./sources.js";
import { parse } from "./syntax_tree.js";

export interface Advice {
  /** Relative to src. */
  readonly path: string;
  /** Such as "config set". */
  readonly command: string;
  /** What the command line would reject, or no longer documents. */
  readonly unknown: readonly string[];
}

/** In the text of a string, X stands for an expression. */
const QUORATE = /(?<lead>\b(?:run|sudo):? `?)?(?<![\w./-])quorate (?=(?<words>[a-z][\w -]*))/g;
const OTHER_PROGRAM =
  /\b(systemctl|kubectl|helm) (?:X )?(start|stop|restart|reload|disable|mask|unmask|edit|delete|upgrade|scale|rollout)\b/g;
const SQL_HINT = /^(psqlCommand|runOnServer)$/;

/** These change nothing, so they cannot repair a fault. */
const READ_ONLY =
  /^(status|explain|history|watch|uri|version|support-bundle|config (check|show|diff|get|history)|backup list|migrate (status|check)|policy (show|check))$/;
/** Reference texts, the demo, and pointers for mistyped commands report no fault. */
const NO_HINTS = /schemas?(\.ts|\/)|^(commands\/demo|local_cluster|cli)\//;
const DEFINES_HELP = /\.(description|option|argument|addHelpText|describe)$/;

/** A test declares the hints that it follows in comments such as "Follows core/view/standing.ts: reinit". */
const DECLARATION = /^\s*\/\/ Follows (\S+\.ts): (.+)$/gm;

export function findCommandAdvice(sources: readonly Source[], root: CommandEntry): readonly Advice[] {
  return sources.flatMap(({ path, text }) => {
    const found: Omit<Advice, "path">[] = [];
    const visit = (node: ts.Node, isInText: boolean): void => {
      if (ts.isCallExpression(node)) {
        if (DEFINES_HELP.test(node.expression.getText())) return visit(node.expression, false);
        if (SQL_HINT.test(node.expression.getText())) found.push({ command: "psql", unknown: [] });
      }
      const words = textOf(node);
      if (words !== null && !isInText && !isHelp(node) && !words.includes("Examples:\n"))
        found.push(...commandsIn(words, root));
      node.forEachChild((child) => visit(child, words !== null && ts.isBinaryExpression(node)));
    };
    visit(parse({ path, text }), false);
    return found.map((each) => ({ path: path.replace(/^src\//, ""), ...each }));
  });
}

function commandsIn(text: string, root: CommandEntry): Omit<Advice, "path">[] {
  const own = [...text.matchAll(QUORATE)].flatMap(({ groups }) => {
    const words = (groups?.words ?? "").split(/ (?:--|quorate|and|or|with|without) /)[0]?.split(" ") ?? [];
    const child = (parent: CommandEntry, word = "") => parent.children.find(({ path }) => path.endsWith(` ${word}`));
    const group = child(root, words[0]);
    // Otherwise the word is prose, as in "schema quorate is missing".
    if (group === undefined) return groups?.lead === undefined ? [] : { command: "", unknown: words.slice(0, 1) };
    const entry = child(group, words[1]) ?? group;
    const options = [group, entry, ...entry.children].flatMap((each) => each.options.flatMap((option) => option.words));
    const unknown = words.filter((word) => /^--[a-z-]+$/.test(word) && !options.includes(word));
    return { command: entry.path.slice(root.path.length + 1), unknown };
  });
  const others = [...text.matchAll(OTHER_PROGRAM)].map(([, program, verb]) => `${program} ${verb}`);
  return [...own, ...others.map((command) => ({ command, unknown: [] }))];
}

/** One line per file, with a command for each mention that no test follows. @throws if a test declares another. */
export function listUnfollowed(advice: readonly Advice[], tests: readonly Source[]): string {
  const byFile = new Map<string, string[]>();
  for (const { path, command } of advice)
    if (!NO_HINTS.test(path) && !READ_ONLY.test(command)) byFile.set(path, [...(byFile.get(path) ?? []), command]);
  for (const test of tests)
    for (const [, path = "", commands = ""] of test.text.matchAll(DECLARATION))
      for (const command of commands.split(", ")) {
        const left = byFile.get(path) ?? [];
        if (!left.includes(command)) throw new Error(`${test.path}: ${path} has no further hint with "${command}"`);
        left.splice(left.indexOf(command), 1);
      }
  const lines = [...byFile].flatMap(([path, left]) =>
    left.length === 0 ? [] : `${path}: ${left.sort().join(", ")}\n`,
  );
  return lines.sort().join("");
}
