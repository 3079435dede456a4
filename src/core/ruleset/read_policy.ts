/** Parses a policy from a configuration file, message or WAL record, and expands presets. */

import { lookUp } from "../lookup.js";
import { nearestWord } from "../nearest_word.js";
import { isNodeName, NODE_NAME_HINT } from "./node_names.js";
import type { Path, Policy, Rule, Selector } from "./policy.js";
import { withSecondCopy } from "./policy.js";
import { type PolicySuggestion, suggestForKey, suggestForWord } from "./policy_suggestions.js";

export type PolicyParseResult =
  | { readonly ok: true; readonly policy: Policy }
  /** `path` locates the error. `message` consists of the error, a semicolon and a hint. */
  | { readonly ok: false; readonly path: Path; readonly message: string };

const PRESETS: Readonly<Record<string, Rule>> = {
  majority: "majority",
  all: "all",
  semi_sync: { at_least: 2 },
  other_zone: { at_least: 1, of: { other: "zone" } },
};

export const PRESET_NAMES = Object.keys(PRESETS);
const KEYS = ["at_least", "zones", "spread", "label", "weight", "all", "any", "leaders"];
const POLICY_HINT = `use ${PRESET_NAMES.join(", ")}, { at_least: N } or { zones: N }, or a combination of these`;

/** Matches the command-line form `at_least:2`, and `at_least: 2` in quotes or braces. */
const SHORTHAND = /^\{?\s*(at_least|zones)\s*[:= ]\s*([\w.-]+)\s*\}?$/i;

/** More than any readable policy needs, and small enough to bound the cost of validating a message. */
const PARTS_MAX = 64;
const LEVELS_MAX = 6;
const LISTED_NODES_MAX = 64;
const NUMBER_MAX = 1_000_000;
const LABEL = /^[^\p{Cc}]{1,255}$/u;

class PolicySyntaxError extends Error {
  constructor(
    readonly path: Path,
    message: string,
  ) {
    super(message);
  }
}

export function readPolicy(value: unknown): PolicyParseResult {
  const parts = { left: PARTS_MAX };
  try {
    if (!isMap(value) || !Object.hasOwn(value, "leaders")) return { ok: true, policy: parseRule([], value, parts) };
    rejectUnknownKeys([], value, ["leaders"]);
    const leaders = parseEntries(["leaders"], value.leaders, "{ n1: { at_least: 1, of: [n2, n3] } }").map(
      ([id, rule]) => [parseNodeName(["leaders", id], id), parseRule(["leaders", id], rule, parts)],
    );
    return { ok: true, policy: { leaders: Object.fromEntries(leaders) } };
  } catch (error) {
    if (!(error instanceof PolicySyntaxError)) throw error;
    return { ok: false, path: error.path, message: error.message };
  }
}

/** Maps a path in the expanded policy to the corresponding path in the original input. */
export function pathAsWritten(value: unknown, path: Path): Path {
  const [step, ...rest] = path;
  const map = expandShorthand(value);
  if (step === undefined || (!isMap(map) && !Array.isArray(map))) return [];
  if (!Array.isArray(map) && !Object.hasOwn(map, step)) {
    if (step === "at_least" && Object.hasOwn(map, "zones")) return ["zones"];
    if (step === "spread" && Object.hasOwn(map, "label")) return ["label"];
    const { at_least: inner } = map as Readonly<Record<string, unknown>>;
    return step === "of" && isMap(inner) ? ["at_least", step, ...pathAsWritten(inner.of, rest)] : [];
  }
  const inner = lookUp(map as Readonly<Record<string | number, unknown>>, step);
  return step === "at_least" && isMap(inner) ? [step, "copies"] : [step, ...pathAsWritten(inner, rest)];
}

function expandShorthand(value: unknown): unknown {
  const [, key, number] = typeof value === "string" ? (SHORTHAND.exec(value.trim()) ?? []) : [];
  return key === undefined ? value : { [key.toLowerCase()]: number };
}

function parseRule(path: Path, input: unknown, parts: { left: number }): Rule {
  parts.left--;
  if (parts.left < 0) throw new PolicySyntaxError(path, `policy has more than ${PARTS_MAX} parts; simplify it`);
  if (path.length > 2 * LEVELS_MAX)
    throw new PolicySyntaxError(path, `all and any are nested more than ${LEVELS_MAX} levels deep; use fewer levels`);
  const value = expandShorthand(input);
  if (typeof value === "string") return parsePreset(path, value);
  if (!isMap(value)) throw new PolicySyntaxError(path, describeInvalidPolicy(value));
  for (const key of ["all", "any"] as const) {
    if (!Object.hasOwn(value, key)) continue;
    const list = value[key];
    const number = typeof list === "number" ? suggestForKey(key, list) : undefined;
    if (number !== undefined) throw new PolicySyntaxError([...path, key], formatSuggestion(number));
    rejectUnknownKeys(path, value, [key]);
    if (!Array.isArray(list) || list.length === 0)
      throw new PolicySyntaxError(
        [...path, key],
        `${formatValue(list)} is not a list of policies; use a list such as ${key}: [majority, { zones: 2 }]`,
      );
    if (areNodes(list)) throw new PolicySyntaxError([...path, key], describeNodeList(list, key));
    const rules = list.map((part, i) => parseRule([...path, key, i], part, parts));
    return key === "all" ? { all: rules } : { any: rules };
  }
  if (Object.hasOwn(value, "zones")) {
    rejectUnknownKeys(path, value, ["zones"]);
    return { spread: "zone", at_least: parseThreshold([...path, "zones"], value.zones) };
  }
  if (Object.hasOwn(value, "weight")) {
    rejectUnknownKeys(path, value, ["weight", "at_least"]);
    const weight = parseEntries([...path, "weight"], value.weight, "{ n1: 2, n2: 1, n3: 1 }").map(([id, n]) => [
      parseNodeName([...path, "weight", id], id),
      parseWeight([...path, "weight", id], n),
    ]);
    return { weight: Object.fromEntries(weight), at_least: parseThreshold([...path, "at_least"], value.at_least) };
  }
  const spread = Object.hasOwn(value, "label") ? "label" : "spread";
  if (Object.hasOwn(value, spread)) {
    rejectUnknownKeys(path, value, [spread, "at_least"]);
    return {
      spread: parseLabel([...path, spread], value[spread]),
      at_least: parseThreshold([...path, "at_least"], value.at_least),
    };
  }
  return parseAtLeast(path, value);
}

function parsePreset(path: Path, value: string): Rule {
  const word = value.trim().toLowerCase();
  const preset = lookUp(PRESETS, word);
  if (preset !== undefined) return preset;
  const equivalent = suggestForWord(value);
  if (equivalent !== undefined) throw new PolicySyntaxError(path, formatSuggestion(equivalent));
  const suggestion = nearestWord(word, PRESET_NAMES);
  throw new PolicySyntaxError(
    path,
    `unknown policy ${JSON.stringify(value)}; ${suggestion === undefined ? POLICY_HINT : `did you mean ${suggestion}?`}`,
  );
}

function formatSuggestion({ cause, write }: PolicySuggestion): string {
  return `${cause}; use ${write}`;
}

/** The error message for a value that is neither a string nor a map. */
function describeInvalidPolicy(value: unknown): string {
  const suggestion = typeof value === "number" || typeof value === "boolean" ? suggestForWord(value) : undefined;
  if (suggestion !== undefined) return formatSuggestion(suggestion);
  if (!Array.isArray(value) || value.length === 0) return `${formatValue(value)} is not a policy; ${POLICY_HINT}`;
  return areNodes(value)
    ? describeNodeList(value, "any")
    : `${formatValue(value)} is not a policy; combine policies with { all: [...] } or { any: [...] }`;
}

/** Whether a list contains node names instead of policies. */
function areNodes(list: readonly unknown[]): boolean {
  const isNode = (part: unknown) =>
    typeof part === "string" &&
    isNodeName(part) &&
    lookUp(PRESETS, part.toLowerCase()) === undefined &&
    suggestForWord(part) === undefined &&
    nearestWord(part, PRESET_NAMES) === undefined;
  return list.length > 0 && list.every(isNode);
}

function describeNodeList(list: readonly unknown[], key: "all" | "any"): string {
  const ids = list.map(String);
  const [copies, where] = key === "all" ? [ids.length, "each"] : [1, "one"];
  return (
    `${formatValue(ids)} is a list of nodes, not a policy; use ${withSecondCopy(ids, copies)} to require a copy on ` +
    `${where} of them`
  );
}

/** `{ at_least: 2 }`, `{ at_least: 1, of: … }` or `{ at_least: { copies: 1, of: … } }`. */
function parseAtLeast(path: Path, value: Readonly<Record<string, unknown>>): Rule {
  if (!Object.hasOwn(value, "at_least")) {
    const [[unknownKey, unknownValue] = []] = Object.entries(value);
    if (unknownKey === undefined) throw new PolicySyntaxError(path, `policy is empty; ${POLICY_HINT}`);
    if (unknownKey === "leaders")
      throw new PolicySyntaxError(
        [...path, unknownKey],
        "leaders is not allowed inside a rule; use it only at the top level",
      );
    const suggestion = nearestWord(unknownKey, KEYS);
    const preset = [unknownKey, unknownValue].find((word) => typeof word === "string" && Object.hasOwn(PRESETS, word));
    const known = Object.entries(value).flatMap(([key, part]) => suggestForKey(key, part) ?? []);
    const equivalent = suggestion === undefined && preset === undefined ? known[0] : undefined;
    if (equivalent !== undefined) throw new PolicySyntaxError([...path, unknownKey], formatSuggestion(equivalent));
    const word = preset === undefined ? POLICY_HINT : `use ${String(preset)} as a plain value`;
    throw new PolicySyntaxError(
      [...path, unknownKey],
      `unknown policy ${JSON.stringify(unknownKey)}; ${suggestion === undefined ? word : `did you mean ${suggestion}?`}`,
    );
  }
  const inner = value.at_least;
  if (isMap(inner)) {
    rejectUnknownKeys(path, value, ["at_least"]);
    const at = [...path, "at_least"];
    rejectUnknownKeys(at, inner, ["copies", "of"]);
    return withSelector([...at, "copies"], inner.copies, inner.of);
  }
  rejectUnknownKeys(path, value, ["at_least", "of"]);
  return withSelector([...path, "at_least"], inner, value.of);
}

/** @param path the path of the number. The selector is its sibling. */
function withSelector(path: Path, input: unknown, of: unknown): Rule {
  if (of === undefined) return { at_least: parseThreshold(path, input) };
  const selector = parseSelector([...path.slice(0, -1), "of"], of);
  return { at_least: parseThreshold(path, input, `use ${withSecondCopy(selector)}`), of: selector };
}

const SELECTOR_HINT =
  "use a list of nodes such as [n1, n2], or one label such as { zone: b }, { same: zone } or { other: zone }";

function parseSelector(path: Path, value: unknown): Selector {
  if (Array.isArray(value)) {
    if (value.length === 0 || value.length > LISTED_NODES_MAX)
      throw new PolicySyntaxError(path, `invalid number of nodes: ${value.length}; ${SELECTOR_HINT}`);
    return [...new Set(value.map((id: unknown, i) => parseNodeName([...path, i], id)))].sort();
  }
  const [[key, label] = [], ...more] = isMap(value) ? Object.entries(value) : [];
  if (key === undefined || more.length > 0)
    throw new PolicySyntaxError(path, `${formatValue(value)} is not a valid node selector; ${SELECTOR_HINT}`);
  return { [parseLabel(path, key)]: parseLabel([...path, key], label) };
}

function parseNodeName(path: Path, id: unknown): string {
  if (typeof id === "string" && isNodeName(id)) return id;
  throw new PolicySyntaxError(path, `${formatValue(id)} is not a valid node name; ${NODE_NAME_HINT}`);
}

function parseLabel(path: Path, value: unknown): string {
  if (typeof value === "string" && LABEL.test(value)) return value;
  throw new PolicySyntaxError(path, `${formatValue(value)} is not a valid label; use a string, as in { zone: b }`);
}

function parseThreshold(path: Path, value: unknown, hint = "use 2 or more"): number {
  const number = parseInteger(path, value);
  if (number < 1) throw new PolicySyntaxError(path, `${number} provides no durability; ${hint}`);
  return number;
}

function parseWeight(path: Path, value: unknown): number {
  const weight = parseInteger(path, value);
  if (weight >= 0) return weight;
  const example = "{ weight: { n1: 0, n2: 1, n3: 1 }, at_least: 2 }";
  throw new PolicySyntaxError(
    path,
    `weight ${weight} is negative; use 0 for a node that does not count, as in ${example}`,
  );
}

function parseInteger(path: Path, value: unknown): number {
  const number = typeof value === "string" && /^\s*\d{1,7}\s*$/.test(value) ? Number(value) : value;
  if (typeof number !== "number" || !Number.isInteger(number))
    throw new PolicySyntaxError(
      path,
      `${formatValue(value)} is not an integer; use an integer, as in ${String(path.at(-1))}: 2`,
    );
  if (number > NUMBER_MAX) throw new PolicySyntaxError(path, `${number} is too large; use ${NUMBER_MAX} or less`);
  return number;
}

function parseEntries(path: Path, value: unknown, form: string): [string, unknown][] {
  const entries = isMap(value) ? Object.entries(value) : [];
  if (entries.length > 0 && entries.length <= LISTED_NODES_MAX) return entries;
  throw new PolicySyntaxError(
    path,
    `invalid map of nodes: ${entries.length > 0 ? `${entries.length} entries` : formatValue(value)}; use a map such as ` +
      `${form}`,
  );
}

function rejectUnknownKeys(path: Path, value: object, known: readonly string[]): void {
  const unknownKey = Object.keys(value).find((key) => !known.includes(key));
  if (unknownKey === undefined) return;
  const suggestion = nearestWord(unknownKey, known);
  const advice =
    suggestion === undefined ? "combine policies with { all: [...] } or { any: [...] }" : `did you mean ${suggestion}?`;
  throw new PolicySyntaxError(
    [...path, unknownKey],
    `${unknownKey} is not allowed together with ${known.join(" and ")}; ${advice}`,
  );
}

function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function formatValue(value: unknown): string {
  const text = value === null ? "an empty value" : (JSON.stringify(value) ?? "an empty value");
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
