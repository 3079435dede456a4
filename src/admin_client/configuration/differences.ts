/** Compares the configuration that a sidecar has loaded with a file. Performs no I/O. */

import { redactForOperator, WITHHELD } from "../../config/redaction.js";
import { lookUp } from "../../core/lookup.js";

export type Difference = {
  /** Such as `nodes.n2.postgres.settings.max_connections`. */
  readonly path: string;
  /** The value as JSON, or null if absent. Whatever may be secret in it is replaced with `WITHHELD`. */
  readonly file: string | null;
  /** The value in effect in the running sidecar, in the same form. */
  readonly in_force: string | null;
};

/** A list rather than a dotted path, because node, parameter and label names may contain dots. */
type Keys = readonly string[];

interface KeyedDifference extends Omit<Difference, "path"> {
  readonly keys: Keys;
  /** The keys of the value, if the difference was merged from several nodes. */
  readonly origin?: Keys;
}

/** Both arguments have the form of `ClusterConfig`, without the file name. */
export function diffConfigs(file: unknown, running: unknown): Difference[] {
  const [fileValue, runningValue] = [byId(file), byId(running)];
  const diffs = diffValues(fileValue, runningValue, []).filter((diff, _, all) => !isImplied(diff, all));
  const shared = nodeIds(fileValue).filter((id) => nodeIds(runningValue).includes(id));
  const [fileShown, runningShown] = [file, running].map((values) => byId(redactForOperator(values)));
  return [...diffs.filter(isWholeNode), ...mergeSharedDifferences(diffs, shared.length)].map((diff) => {
    const show = (text: string | null, shown: unknown) =>
      text === null || isWholeNode(diff) ? text : JSON.stringify(valueAt(shown, diff.origin ?? diff.keys));
    return { path: diff.keys.join("."), file: show(diff.file, fileShown), in_force: show(diff.in_force, runningShown) };
  });
}

/** A withheld section has no keys, and withholds each of its values. */
function valueAt(shown: unknown, [key, ...rest]: Keys): unknown {
  if (key === undefined) return shown;
  if (!isObject(shown)) return WITHHELD;
  const isExact = key === "commit_guard" && Object.hasOwn(shown, EXACT_GUARD);
  return valueAt(lookUp(shown, isExact ? EXACT_GUARD : key), rest);
}

const isWholeNode = ({ keys }: Pick<KeyedDifference, "keys">) => keys.length === 2 && keys[0] === "nodes";

/** A node's `node_keys` are worth listing only if a key has moved between the blocks without changing its value. */
function isImplied({ keys }: KeyedDifference, all: readonly KeyedDifference[]): boolean {
  const isSibling = (other: Keys) => other !== keys && other[1] === keys[1] && other[2] === "postgres";
  return keys.length === 4 && keys[3] === "node_keys" && all.some((other) => isSibling(other.keys));
}

function diffValues(fileValue: unknown, runningValue: unknown, keys: Keys): KeyedDifference[] {
  // A policy is compared as a whole, because it can be a string on one side and a map on the other.
  if (isObject(fileValue) && isObject(runningValue) && keys[0] !== "policy") {
    const [fileEntries, runningEntries] = [new Map(Object.entries(fileValue)), new Map(Object.entries(runningValue))];
    // The exact value has its own field: see `reportedNode`.
    if (keys.at(-1) === "postgres" && fileEntries.has(EXACT_GUARD) && runningEntries.has(EXACT_GUARD))
      for (const entries of [fileEntries, runningEntries])
        entries.set("commit_guard", entries.get(EXACT_GUARD)).delete(EXACT_GUARD);
    // A built-in key that is missing on one side belongs to another Quorate version and is ignored. User-defined keys
    // are not.
    const isUserDefined =
      keys.length === 1 ? keys[0] === "nodes" : keys.length > 2 && USER_DEFINED_MAPS.has(keys.at(-1) ?? "");
    return [...new Set([...fileEntries.keys(), ...runningEntries.keys()])]
      .sort()
      .filter((key) => isUserDefined || (fileEntries.has(key) && runningEntries.has(key)))
      .flatMap((key) => diffValues(fileEntries.get(key), runningEntries.get(key), [...keys, key]));
  }
  // A node that is missing on one side is one difference, not one per key.
  const text = (value: unknown) =>
    value === undefined ? null : isWholeNode({ keys }) ? "named" : JSON.stringify(value);
  const [file, running] = [text(fileValue), text(runningValue)];
  return file === running ? [] : [{ keys, file, in_force: running }];
}

const EXACT_GUARD = "commit_guard_setting";
const USER_DEFINED_MAPS: ReadonlySet<string> = new Set(["settings", "labels", "options"]);

/** Merges a difference that all nodes share into one, since it comes from a top-level key. */
function mergeSharedDifferences(diffs: readonly KeyedDifference[], nodes: number): KeyedDifference[] {
  const same = new Map<string, KeyedDifference[]>();
  for (const diff of diffs.filter((each) => !isWholeNode(each))) {
    const key = JSON.stringify([
      diff.keys[0] === "nodes" ? { below: diff.keys.slice(2) } : diff.keys,
      diff.file,
      diff.in_force,
    ]);
    same.set(key, [...(same.get(key) ?? []), diff]);
  }
  return [...same.values()].flatMap((group) => {
    const [first] = group;
    const isShared = nodes > 1 && group.length === nodes && first !== undefined;
    return isShared ? [{ ...first, keys: first.keys.slice(2), origin: first.keys }] : group;
  });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function nodeIds(values: unknown): readonly string[] {
  return isObject(values) && isObject(values.nodes) ? Object.keys(values.nodes) : [];
}

/** Keys the nodes by name, so that their order in the list does not matter. */
function byId(values: unknown): unknown {
  if (!isObject(values) || !Array.isArray(values.nodes)) return values;
  const nodes = values.nodes.filter(isObject).map(({ id, ...node }) => [String(id), node] as const);
  return { ...values, nodes: Object.fromEntries(nodes) };
}
