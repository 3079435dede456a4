/** How the configuration that a sidecar has read differs from a file: no I/O. */

export type Difference = {
  /** Such as `nodes.n2.postgres.settings.max_connections`. */
  readonly path: string;
  /** As JSON writes it; null: it is not there. */
  readonly file: string | null;
  readonly in_force: string | null;
};

/** A list, since the names of nodes, settings and labels may have dots. */
type Keys = readonly string[];

interface Found extends Omit<Difference, "path"> {
  readonly keys: Keys;
}

/** @param values both as `ClusterConfig` has them, without the file's name. */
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
  // A policy may be a word here and a map there.
  if (isObject(here) && isObject(there) && keys[0] !== "policy") {
    const [mine, theirs] = [new Map(Object.entries(here)), new Map(Object.entries(there))];
    // Of keys that no user has chosen, one side lacks those of another version.
    const isChosen = keys.length === 1 ? keys[0] === "nodes" : keys.length > 2 && CHOSEN_BELOW.has(keys.at(-1) ?? "");
    return [...new Set([...mine.keys(), ...theirs.keys()])]
      .sort()
      .filter((key) => isChosen || (mine.has(key) && theirs.has(key)))
      .flatMap((key) => foundIn(mine.get(key), theirs.get(key), [...keys, key]));
  }
  // A node that one side lacks is one difference, and not one for each of its values.
  const text = (value: unknown) =>
    value === undefined ? null : isWholeNode({ keys }) ? "named" : JSON.stringify(value);
  const [file, in_force] = [text(here), text(there)];
  return file === in_force ? [] : [{ keys, file, in_force }];
}

const CHOSEN_BELOW: ReadonlySet<string> = new Set(["settings", "labels"]);

/** What the top of a file says holds for every node, and is one difference. */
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

/** Nodes are told apart by their names, and not by their places in a list. */
function byId(values: unknown): unknown {
  if (!isObject(values) || !Array.isArray(values.nodes)) return values;
  const nodes = values.nodes.filter(isObject).map(({ id, ...node }) => [String(id), node] as const);
  return { ...values, nodes: Object.fromEntries(nodes) };
}
