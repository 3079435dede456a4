import { lookUp } from "../core/lookup.js";
import type { CheckInput } from "./check_input.js";
import { type ClusterConfig, membersOf, type NodeConfig } from "./cluster_config.js";
import type { Problem } from "./problems.js";
import type { FileNode } from "./schema.js";
import type { Path } from "./source.js";

/** Keys that do not apply to a node without PostgreSQL. */
const POSTGRES_ONLY_KEYS: readonly (readonly [Path, (node: FileNode) => unknown])[] = [
  [["priority"], ({ priority }) => priority],
  [["postgres", "settings"], ({ postgres }) => postgres?.settings],
  [["postgres", "hba"], ({ postgres }) => postgres?.hba],
  [["postgres", "ident"], ({ postgres }) => postgres?.ident],
  [["postgres", "commit_guard"], ({ postgres }) => postgres?.commit_guard],
  [["postgres", "socket_dirs"], ({ postgres }) => postgres?.socket_dirs],
  [["postgres", "bin_dir"], ({ postgres }) => postgres?.bin_dir],
  [["postgres", "upgrade_bin_dir"], ({ postgres }) => postgres?.upgrade_bin_dir],
  [["postgres", "data_dir"], ({ postgres }) => postgres?.data_dir],
];

export function checkWitnesses({ source, file, nodes }: CheckInput): readonly Problem[] {
  const witnesses = nodes.filter(({ witness }) => witness);
  if (witnesses.length === 0) return [];
  const problems = witnesses.flatMap(({ id }) => {
    const fileNode = lookUp(file.nodes, id) ?? {};
    const at = (path: Path) => ["nodes", id, ...path];
    const nodeProblems = POSTGRES_ONLY_KEYS.filter(([, of]) => of(fileNode) !== undefined).map(([path]) =>
      source.problem(at(path), `${id} is a witness and does not run PostgreSQL; remove this key`),
    );
    if (fileNode.lead === true)
      nodeProblems.push(source.problem(at(["lead"]), `${id} is a witness and cannot become leader; remove this key`));
    if (fileNode.observer === true)
      nodeProblems.push(
        source.problem(at(["observer"]), `${id} cannot be both a witness and an observer; remove one of the two keys`),
      );
    return nodeProblems;
  });
  const leaders = membersOf(nodes).filter(({ lead }) => lead);
  if (leaders.length < 2)
    problems.push(
      source.problem(
        ["nodes"],
        `${joinIds(witnesses)} cannot become leader; list at least 2 nodes that run PostgreSQL and may become ` +
          `leader, in addition to ${witnesses.length === 1 ? "the witness" : "the witnesses"}`,
      ),
    );
  return problems;
}

export function witnessWarnings({ source, nodes }: Pick<CheckInput, "source" | "nodes">): readonly Problem[] {
  const message = remoteApplyWarning(nodes, ({ postgres }) => postgres.settings);
  return message === null ? [] : [source.problem(["postgres", "settings"], message)];
}

/** Only `quorate config check` reports this. The warnings of a configuration are printed by every command. */
export function witnessBackupWarnings({ file, nodes }: Pick<ClusterConfig, "file" | "nodes">): readonly Problem[] {
  if (!nodes.some(({ witness }) => witness) || nodes.some(({ backup }) => backup !== undefined)) return [];
  const message =
    "the cluster has a witness but no backups. If the primary is destroyed while the other data nodes have " +
    "diverged, the commits on the witness cannot be recovered; configure `backup`";
  return [{ file, line: 1, column: 1, path: "backup", message }];
}

/** With remote_apply a commit waits for replay on a standby, so it blocks as long as only witnesses are available. */
export function remoteApplyWarning(
  nodes: readonly NodeConfig[],
  settingsOf: (node: NodeConfig) => Readonly<Record<string, string>>,
): string | null {
  const usesRemoteApply = (node: NodeConfig) =>
    Object.entries(settingsOf(node)).some(
      ([name, value]) => name.toLowerCase() === "synchronous_commit" && value.toLowerCase() === "remote_apply",
    );
  if (!nodes.some(({ witness }) => witness) || !nodes.some(usesRemoteApply)) return null;
  return (
    "synchronous_commit is remote_apply, but a witness does not apply WAL, so commits block while no standby is " +
    "available; use `on`"
  );
}

function joinIds(nodes: readonly NodeConfig[]): string {
  return nodes.map(({ id }) => id).join(" and ");
}
