/** docs/reference/log-events.md: the event names that the sources log, with the meanings in log_event_meanings.ts. */
import * as ts from "typescript/ast";
import type { Source } from "../lint/sources.js";
import { nodesOf, parse, pathOf } from "../lint/syntax_tree.js";
import { code, codeBlock, page, paragraph, requireNone, table } from "./markdown.js";

/** Section title, event name, meaning. */
export type Meanings = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** The levels at which each event is logged. */
export type LogEvents = ReadonlyMap<string, ReadonlySet<string>>;

const LEVELS = ["trace", "debug", "info", "warn", "error"];
const MAY_LOG = /\.logEvent\(|\bmark\b|\.(info|warn)\(|\bBlocked\b|\bblocked\(/;

function calleeOf({ expression }: ts.CallExpression): string {
  return (ts.isPropertyAccessExpression(expression) ? expression.name : expression).getText();
}

function stringsOf(node: ts.Node | undefined): readonly string[] {
  if (node !== undefined && ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].flatMap(stringsOf);
  return node !== undefined && ts.isStringLiteralLikeNode(node) ? [node.text] : [];
}

function propertiesOf(root: ts.Node, name: string): readonly ts.PropertyAssignment[] {
  return nodesOf(root)
    .filter(ts.isPropertyAssignment)
    .filter((property) => property.name.getText() === name);
}

function propertyValues(root: ts.Node, name: string): readonly string[] {
  return propertiesOf(root, name).flatMap(({ initializer }) => stringsOf(initializer));
}

function argumentValues(file: ts.SourceFile, callee: string, index: number): readonly string[] {
  const calls = nodesOf(file).filter(ts.isCallExpression);
  return calls.filter((call) => calleeOf(call) === callee).flatMap((call) => stringsOf(call.arguments[index]));
}

/** The codes of the reasons that block an election: those of `blocked(...)`, and of declarations with the type `Blocked`. */
function blockedCodes(files: readonly ts.SourceFile[]): readonly string[] {
  return files.flatMap((file) => {
    const declarations = nodesOf(file).filter(
      (node) => ts.isFunctionDeclaration(node) || ts.isVariableDeclaration(node),
    );
    const typed = declarations.filter(({ type }) => /^Blocked\b/.test(type?.getText() ?? ""));
    const calls = nodesOf(file)
      .filter(ts.isCallExpression)
      .filter((call) => calleeOf(call) === "blocked");
    return [
      ...argumentValues(file, "blocked", 0),
      ...[...typed, ...calls].flatMap((node) => propertyValues(node, "code")),
    ];
  });
}

/** The names that the second argument of `logEvent()` can have. A variable is resolved within its file. */
function namesOf(argument: ts.Expression, files: readonly ts.SourceFile[]): readonly string[] {
  if (ts.isTemplateExpression(argument) && argument.head.text === "blocked_")
    return blockedCodes(files).map((reason) => `blocked_${reason}`);
  if (!ts.isIdentifier(argument)) return stringsOf(argument);
  const file = argument.getSourceFile();
  const owner = ts.findAncestor(argument, ts.isFunctionDeclaration);
  const index = owner?.parameters.findIndex(({ name }) => name.getText() === argument.text) ?? -1;
  return index === -1 ? propertyValues(file, argument.text) : argumentValues(file, owner?.name?.text ?? "", index);
}

type Logged = readonly [name: string, level: string];

/** `ctx.logEvent(level, name, ...)` in the core, and `log.info(text, name)` in the pooler. */
function eventsOfCall(call: ts.CallExpression, files: readonly ts.SourceFile[]): readonly Logged[] {
  const [first, second] = call.arguments;
  const callee = calleeOf(call);
  if (second === undefined) return [];
  const path = pathOf(call);
  if (LEVELS.includes(callee) && path.startsWith("src/features/pooler/"))
    return stringsOf(second)
      .filter((name) => /^\w+$/.test(name))
      .map((name) => [name, callee]);
  if (callee !== "logEvent" || !path.startsWith("src/core/") || call.arguments.length < 3) return [];
  const [levels, names] = [stringsOf(first), namesOf(second, files)];
  if (levels.length === 0 || names.length === 0)
    throw new Error(`${path}: could not determine the log event ${second.getText()}`);
  return names.flatMap((name) => levels.map((level): Logged => [name, level]));
}

/** `{ mark: name }` with a `level` property, or passed to a logger directly or through a variable. */
function eventsOfFields({ initializer, parent: fields }: ts.PropertyAssignment): readonly Logged[] {
  const variable = ts.isVariableDeclaration(fields.parent) ? fields.parent.name.getText() : null;
  const scope = ts.findAncestor(fields, ts.isBlock) ?? fields.getSourceFile();
  const passes = ({ arguments: [first] }: ts.CallExpression) => first === fields || first?.getText() === variable;
  const callees = nodesOf(scope).filter(ts.isCallExpression).filter(passes).map(calleeOf);
  const levels = [...propertyValues(fields, "level"), ...callees].filter((level) => LEVELS.includes(level));
  return stringsOf(initializer).flatMap((name) => {
    if (levels.length === 0) throw new Error(`could not determine the level of the log event ${name}`);
    return levels.map((level): Logged => [name, level]);
  });
}

export function logEvents(sources: readonly Source[]): LogEvents {
  const files = sources.filter(({ text }) => MAY_LOG.test(text)).map(parse);
  const logged = files.flatMap((file) => [
    ...nodesOf(file)
      .filter(ts.isCallExpression)
      .flatMap((call) => eventsOfCall(call, files)),
    // In the core, `mark` is a field of the leader's state.
    ...(pathOf(file).startsWith("src/core/") ? [] : propertiesOf(file, "mark").flatMap(eventsOfFields)),
    // The fencing watchdog is a shell script that prints its own JSON.
    ...[...file.text.matchAll(/"level":"(\w+)".*"mark":"(\w+)"/g)].map(
      ([, level = "", name = ""]): Logged => [name, level],
    ),
  ]);
  const events = new Map<string, Set<string>>();
  for (const [name, level] of logged) events.set(name, (events.get(name) ?? new Set<string>()).add(level));
  return events;
}

export function logEventsPage(events: LogEvents, meanings: Meanings): string {
  const described = Object.values(meanings).flatMap((section) =>
    Object.keys(section).filter((name) => section[name] !== ""),
  );
  requireNone(
    "log events without a description",
    [...events.keys()].filter((name) => !described.includes(name)),
  );
  requireNone(
    "described log events that no longer exist",
    described.filter((name) => !events.has(name)),
  );
  const levelsOf = (name: string) => LEVELS.filter((level) => events.get(name)?.has(level)).join(", ");
  return page("Log events", "the log calls in src and tools/reference/log_event_meanings.ts", [
    paragraph(`The sidecar and \`quorate pooler\` write one JSON object per line to standard error. The key \`mark\` is the name
      of the log event. Event names are stable between versions, but the text in \`msg\` is not, so alerts and scripts should
      match \`mark\`. Some lines have no event name. The metric \`quorate_notes_total\` counts the events of the replication
      protocol by \`mark\` and \`level\`.`),
    codeBlock(`journalctl -u quorate -o cat | jq -R 'fromjson? | select(.mark == "stepped_down")'`, "sh"),
    paragraph(`A *ruleset* is the membership and the durability policy of the cluster. An *incarnation* identifies a node
      together with its data: a node that loses its \`data_dir\` returns as a new incarnation.`),
    ...Object.entries(meanings).flatMap(([title, section]) => [
      `## ${title}`,
      table(
        ["Event", "Level", "Meaning"],
        Object.entries(section).map(([name, meaning]) => [code(name), levelsOf(name), meaning]),
      ),
    ]),
  ]);
}
