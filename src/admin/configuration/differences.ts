/** Compares the configuration that a sidecar has loaded with a file. Performs no I/O. */

export type Difference = {
  /** Such as `nodes.n2.postgres.settings.max_connections`. */
  readonly path: string;
  /** The value as JSON, or null if absent. */
  readonly file: string | null;
  readonly in_force: string | null;
};

/** A list rather than a dotted path, because node, parameter and label names may contain dots. */
type Keys = readonly string[];

interface Found extends Omit<Difference, "path"> {
  readonly keys: Keys;
}

/** Both arguments have the form of `ClusterConfig`, without the file name. */
export function differencesOf(file: unknown, inForce: unknown): Difference[] {
  const [here, there] = [byId(file), byId(inForce)];
  const found = foundIn(here, there, []);
  const shared = nodesOf(here).filter((id) => nodesOf(there).includes(id));
  return [...found.filter(isWholeNode), ...ofAllNodes(found, shared.length)].map(({ keys, ...values }) => ({
    path: keys.join("."),
    ...values,
  }));
}

const isWholeNode = ({ keys }: Pick<Found, "keys">) => keys.length === 2 && keys[0] === "nodes";

function foundIn(here: unknown, there: unknown, keys: Keys): Found[] {
  // A policy is compared as a whole, because it can be a string on one side and a map on the other.
  if (isObject(here) && isObject(there) && keys[0] !== "policy") {
    const [mine, theirs] = [new Map(Object.entries(here)), new Map(Object.entries(there))];
    // A built-in key that is missing on one side belongs to another Quorate version and is ignored. User-defined keys
    // are not.
    const isChosen = keys.length === 1 ? keys[0] === "nodes" : keys.length > 2 && CHOSEN_BELOW.has(keys.at(-1) ?? "");
    return [...new Set([...mine.keys(), ...theirs.keys()])]
      .sort()
      .filter((key) => isChosen || (mine.has(key) && theirs.has(key)))
      .flatMap((key) => foundIn(mine.get(key), theirs.get(key), [...keys, key]));
  }
  // A node that is missing on one side is one difference, not one per key.
  const text = (value: unknown) =>
    value === undefined ? null : isWholeNode({ keys }) ? "named" : JSON.stringify(value);
  const [file, in_force] = [text(here), text(there)];
  return file === in_force ? [] : [{ keys, file, in_force }];
}

const CHOSEN_BELOW: ReadonlySet<string> = new Set(["settings", "labels"]);

/** Merges a difference that all nodes share into one, since it comes from a top-level key. */
function ofAllNodes(found: readonly Found[], nodes: number): Found[] {
  const same = new Map<string, Found[]>();
  for (const one of found.filter((each) => !isWholeNode(each))) {
    const key = JSON.stringify([
      one.keys[0] === "nodes" ? { below: one.keys.slice(2) } : one.keys,
      one.file,
      one.in_force,
    ]);
    same.set(key, [...(same.get(key) ?? []), one]);
  }
  return [...same.values()].flatMap((alike) => {
    const [first] = alike;
    const isOfAll = nodes > 1 && alike.length === nodes && first !== undefined;
    return isOfAll ? [{ ...first, keys: first.keys.slice(2) }] : alike;
  });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function nodesOf(values: unknown): readonly string[] {
  return isObject(values) && isObject(values.nodes) ? Object.keys(values.nodes) : [];
}

/** Keys the nodes by name, so that their order in the list does not matter. */
function byId(values: unknown): unknown {
  if (!isObject(values) || !Array.isArray(values.nodes)) return values;
  const nodes = values.nodes.filter(isObject).map(({ id, ...node }) => [String(id), node] as const);
  return { ...values, nodes: Object.fromEntries(nodes) };
}
