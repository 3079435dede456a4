import type { NodeConfig } from "./cluster_config.js";
import { resolveNode } from "./resolve.js";
import type { FileConfig } from "./schema.js";
import type { ConfigSource, Path } from "./source.js";

/** The input of every check: the file's values, minus those already rejected, and their source locations. */
export interface CheckInput {
  readonly source: ConfigSource;
  readonly file: FileConfig;
  readonly nodes: readonly NodeConfig[];
  /** The paths of rejected values. Checks must not evaluate the defaults that replace them. */
  readonly refused: readonly Path[];
}

export function checkInput(source: ConfigSource, file: FileConfig, refused: readonly Path[]): CheckInput {
  const ids = Object.keys(file.nodes ?? {});
  return { source, file, nodes: ids.map((id) => resolveNode(source.file, file, id, new Map())), refused };
}

/** Whether the value at `path`, one of its children or one of its ancestors was rejected. */
export function isRejected({ refused }: Pick<CheckInput, "refused">, path: Path): boolean {
  return refused.some((other) => {
    const [short, long] = other.length < path.length ? [other, path] : [path, other];
    return short.every((step, i) => String(step) === String(long[i]));
  });
}

/** Like `isRejected`, for a node's key, which can be set inside the node or at the top level. */
export function isNodeKeyRejected(input: Pick<CheckInput, "refused">, id: string, key: Path): boolean {
  return isRejected(input, key) || isRejected(input, ["nodes", id, ...key]);
}
