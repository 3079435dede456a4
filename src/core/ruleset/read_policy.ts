/** Parses a policy from a configuration file, message or WAL record, and expands presets. */

import { lookUp } from "../look_up.js";
import { nearestWord } from "../nearest_word.js";
import { isNodeName, NAME_RULE } from "./node_names.js";
import { type Meant, meantByKey, meantByWord } from "./policies_elsewhere.js";
import type { Path, Policy, Rule, Selector } from "./policy.js";
import { withSecondCopy } from "./policy.js";

export type PolicyRead =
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
const FORMS = `use ${PRESET_NAMES.join(", ")}, { at_least: N } or { zones: N }, or a combination of these`;

/** Matches the command-line form `at_least:2`, and `at_least: 2` in quotes or braces. */
const IN_ONE_WORD = /^\{?\s*(at_least|zones)\s*[:= ]\s*([\w.-]+)\s*\}?$/i;

/** More than any readable policy needs, and small enough to bound the cost of validating a message. */
const PARTS_MAX = 64;
const LEVELS_MAX = 6;
const NAMED_MAX = 64;
const NUMBER_MAX = 1_000_000;
const LABEL = /^[^\p{Cc}]{1,255}$/u;

class Fault extends Error {
  constructor(
    readonly path: Path,
    message: string,
  ) {
    super(message);
  }
}

export function readPolicy(value: unknown): PolicyRead {
  const parts = { left: PARTS_MAX };
  try {
    if (!isMap(value) || !Object.hasOwn(value, "leaders")) return { ok: true, policy: ruleAt([], value, parts) };
    onlyKeys([], value, ["leaders"]);
    const leaders = entriesAt(["leaders"], value.leaders, "{ n1: { at_least: 1, of: [n2, n3] } }").map(([id, rule]) => [
      nodeAt(["leaders", id], id),
      ruleAt(["leaders", id], rule, parts),
    ]);
    return { ok: true, policy: { leaders: Object.fromEntries(leaders) } };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return { ok: false, path: error.path, message: error.message };
  }
}

/** Maps a path in the expanded policy to the corresponding path in the original input. */
export function pathAsWritten(value: unknown, path: Path): Path {
  const [step, ...rest] = path;
  const map = unfolded(value);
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

function unfolded(value: unknown): unknown {
  const [, key, number] = typeof value === "string" ? (IN_ONE_WORD.exec(value.trim()) ?? []) : [];
  return key === undefined ? value : { [key.toLowerCase()]: number };
}

function ruleAt(path: Path, written: unknown, parts: { left: number }): Rule {
  parts.left--;
  if (parts.left < 0) throw new Fault(path, `policy has more than ${PARTS_MAX} parts; simplify it`);
  if (path.length > 2 * LEVELS_MAX)
    throw new Fault(path, `all and any are nested more than ${LEVELS_MAX} levels deep; use fewer levels`);
  const value = unfolded(written);
  if (typeof value === "string") return presetAt(path, value);
  if (!isMap(value)) throw new Fault(path, whyNoPolicy(value));
  for (const key of ["all", "any"] as const) {
    if (!Object.hasOwn(value, key)) continue;
    const list = value[key];
    const number = typeof list === "number" ? meantByKey(key, list) : undefined;
    if (number !== undefined) throw new Fault([...path, key], told(number));
    onlyKeys(path, value, [key]);
    if (!Array.isArray(list) || list.length === 0)
      throw new Fault(
        [...path, key],
        `${shown(list)} is not a list of policies; use a list such as ${key}: [majority, { zones: 2 }]`,
      );
    if (areNodes(list)) throw new Fault([...path, key], nodesAlone(list, key));
    const rules = list.map((part, i) => ruleAt([...path, key, i], part, parts));
    return key === "all" ? { all: rules } : { any: rules };
  }
  if (Object.hasOwn(value, "zones")) {
    onlyKeys(path, value, ["zones"]);
    return { spread: "zone", at_least: numberAt([...path, "zones"], value.zones) };
  }
  if (Object.hasOwn(value, "weight")) {
    onlyKeys(path, value, ["weight", "at_least"]);
    const weight = entriesAt([...path, "weight"], value.weight, "{ n1: 2, n2: 1, n3: 1 }").map(([id, n]) => [
      nodeAt([...path, "weight", id], id),
      weightAt([...path, "weight", id], n),
    ]);
    return { weight: Object.fromEntries(weight), at_least: numberAt([...path, "at_least"], value.at_least) };
  }
  const spread = Object.hasOwn(value, "label") ? "label" : "spread";
  if (Object.hasOwn(value, spread)) {
    onlyKeys(path, value, [spread, "at_least"]);
    return {
      spread: labelAt([...path, spread], value[spread]),
      at_least: numberAt([...path, "at_least"], value.at_least),
    };
  }
  return copiesAt(path, value);
}

function presetAt(path: Path, value: string): Rule {
  const word = value.trim().toLowerCase();
  const preset = lookUp(PRESETS, word);
  if (preset !== undefined) return preset;
  const elsewhere = meantByWord(value);
  if (elsewhere !== undefined) throw new Fault(path, told(elsewhere));
  const meant = nearestWord(word, PRESET_NAMES);
  throw new Fault(
    path,
    `unknown policy ${JSON.stringify(value)}; ${meant === undefined ? FORMS : `did you mean ${meant}?`}`,
  );
}

function told({ cause, write }: Meant): string {
  return `${cause}; use ${write}`;
}

/** The error message for a value that is neither a string nor a map. */
function whyNoPolicy(value: unknown): string {
  const meant = typeof value === "number" || typeof value === "boolean" ? meantByWord(value) : undefined;
  if (meant !== undefined) return told(meant);
  if (!Array.isArray(value) || value.length === 0) return `${shown(value)} is not a policy; ${FORMS}`;
  return areNodes(value)
    ? nodesAlone(value, "any")
    : `${shown(value)} is not a policy; combine policies with { all: [...] } or { any: [...] }`;
}

/** Whether a list contains node names instead of policies. */
function areNodes(list: readonly unknown[]): boolean {
  const isNode = (part: unknown) =>
    typeof part === "string" &&
    isNodeName(part) &&
    lookUp(PRESETS, part.toLowerCase()) === undefined &&
    meantByWord(part) === undefined &&
    nearestWord(part, PRESET_NAMES) === undefined;
  return list.length > 0 && list.every(isNode);
}

function nodesAlone(list: readonly unknown[], key: "all" | "any"): string {
  const ids = list.map(String);
  const [copies, where] = key === "all" ? [ids.length, "each"] : [1, "one"];
  return (
    `${shown(ids)} is a list of nodes, not a policy; use ${withSecondCopy(ids, copies)} to require a copy on ` +
    `${where} of them`
  );
}

/** `{ at_least: 2 }`, `{ at_least: 1, of: … }` or `{ at_least: { copies: 1, of: … } }`. */
function copiesAt(path: Path, value: Readonly<Record<string, unknown>>): Rule {
  if (!Object.hasOwn(value, "at_least")) {
    const [[foreign, its] = []] = Object.entries(value);
    if (foreign === undefined) throw new Fault(path, `policy is empty; ${FORMS}`);
    if (foreign === "leaders")
      throw new Fault([...path, foreign], "leaders is not allowed inside a rule; use it only at the top level");
    const meant = nearestWord(foreign, KEYS);
    const preset = [foreign, its].find((word) => typeof word === "string" && Object.hasOwn(PRESETS, word));
    const known = Object.entries(value).flatMap(([key, part]) => meantByKey(key, part) ?? []);
    const elsewhere = meant === undefined && preset === undefined ? known[0] : undefined;
    if (elsewhere !== undefined) throw new Fault([...path, foreign], told(elsewhere));
    const word = preset === undefined ? FORMS : `use ${String(preset)} as a plain value`;
    throw new Fault(
      [...path, foreign],
      `unknown policy ${JSON.stringify(foreign)}; ${meant === undefined ? word : `did you mean ${meant}?`}`,
    );
  }
  const inner = value.at_least;
  if (isMap(inner)) {
    onlyKeys(path, value, ["at_least"]);
    const at = [...path, "at_least"];
    onlyKeys(at, inner, ["copies", "of"]);
    return withSelector([...at, "copies"], inner.copies, inner.of);
  }
  onlyKeys(path, value, ["at_least", "of"]);
  return withSelector([...path, "at_least"], inner, value.of);
}

/** @param path the path of the number. The selector is its sibling. */
function withSelector(path: Path, written: unknown, of: unknown): Rule {
  if (of === undefined) return { at_least: numberAt(path, written) };
  const selector = selectorAt([...path.slice(0, -1), "of"], of);
  return { at_least: numberAt(path, written, `use ${withSecondCopy(selector)}`), of: selector };
}

const SELECTORS =
  "use a list of nodes such as [n1, n2], or one label such as { zone: b }, { same: zone } or { other: zone }";

function selectorAt(path: Path, value: unknown): Selector {
  if (Array.isArray(value)) {
    if (value.length === 0 || value.length > NAMED_MAX)
      throw new Fault(path, `invalid number of nodes: ${value.length}; ${SELECTORS}`);
    return [...new Set(value.map((id: unknown, i) => nodeAt([...path, i], id)))].sort();
  }
  const [[key, label] = [], ...more] = isMap(value) ? Object.entries(value) : [];
  if (key === undefined || more.length > 0)
    throw new Fault(path, `${shown(value)} is not a valid node selector; ${SELECTORS}`);
  return { [labelAt(path, key)]: labelAt([...path, key], label) };
}

function nodeAt(path: Path, id: unknown): string {
  if (typeof id === "string" && isNodeName(id)) return id;
  throw new Fault(path, `${shown(id)} is not a valid node name; ${NAME_RULE}`);
}

function labelAt(path: Path, value: unknown): string {
  if (typeof value === "string" && LABEL.test(value)) return value;
  throw new Fault(path, `${shown(value)} is not a valid label; use a string, as in { zone: b }`);
}

function numberAt(path: Path, value: unknown, insteadOfNone = "use 2 or more"): number {
  const number = wholeAt(path, value);
  if (number < 1) throw new Fault(path, `${number} provides no durability; ${insteadOfNone}`);
  return number;
}

function weightAt(path: Path, value: unknown): number {
  const weight = wholeAt(path, value);
  if (weight >= 0) return weight;
  const example = "{ weight: { n1: 0, n2: 1, n3: 1 }, at_least: 2 }";
  throw new Fault(path, `weight ${weight} is negative; use 0 for a node that does not count, as in ${example}`);
}

function wholeAt(path: Path, value: unknown): number {
  const number = typeof value === "string" && /^\s*\d{1,7}\s*$/.test(value) ? Number(value) : value;
  if (typeof number !== "number" || !Number.isInteger(number))
    throw new Fault(path, `${shown(value)} is not an integer; use an integer, as in ${String(path.at(-1))}: 2`);
  if (number > NUMBER_MAX) throw new Fault(path, `${number} is too large; use ${NUMBER_MAX} or less`);
  return number;
}

function entriesAt(path: Path, value: unknown, form: string): [string, unknown][] {
  const entries = isMap(value) ? Object.entries(value) : [];
  if (entries.length > 0 && entries.length <= NAMED_MAX) return entries;
  throw new Fault(
    path,
    `invalid map of nodes: ${entries.length > 0 ? `${entries.length} entries` : shown(value)}; use a map such as ` +
      `${form}`,
  );
}

function onlyKeys(path: Path, value: object, known: readonly string[]): void {
  const foreign = Object.keys(value).find((key) => !known.includes(key));
  if (foreign === undefined) return;
  const meant = nearestWord(foreign, known);
  const advice =
    meant === undefined ? "combine policies with { all: [...] } or { any: [...] }" : `did you mean ${meant}?`;
  throw new Fault([...path, foreign], `${foreign} is not allowed together with ${known.join(" and ")}; ${advice}`);
}

function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function shown(value: unknown): string {
  const text = value === null ? "nothing" : (JSON.stringify(value) ?? "nothing");
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
