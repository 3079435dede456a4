/**
 * Finds messages that advise deleting or replacing a node's data, which may be the last copy.
 * @module-tag wording
 */
import type * as ts from "typescript/ast";
import { isHelp, textOf } from "./host_advice.js";
import type { Source } from "./sources.js";
import { parse } from "./syntax_tree.js";

const DATA = "(data_dir|pgdata|(data|state) director(y|ies)|volumes?|pvc)";
const DESTRUCTIVE = new RegExp(
  [
    `(?<!not |never )\\b(delete|remove|wipe|erase|replace) ((the|this|that|its|their|all|each|node's|whole|entire) )*${DATA}\\b`,
    `\\bwith (an )?empty ${DATA}`,
    "\\bclone (it|X|(this|the) node) again",
    "\\brm -r",
    "\\bpvc/",
  ].join("|"),
  "i",
);

/** Files that give such advice only after a check. */
const CHECKED: ReadonlySet<string> = new Set([
  // The deletion rule has passed.
  "src/admin_client/node/reinit.ts",
  "src/commands/reinit.ts",
  // The node does not use the kept directories, and each hint names what to check first.
  "src/postgres/data_replacement/kept_data.ts",
  // Every data node reports an empty volume.
  "src/features/kubernetes/service/bootstrap_record.ts",
  // No advice: its script deletes the temporary directory that it has created.
  "src/features/installation/command/deploy.ts",
  // A new leader is established.
  "src/features/quorum_loss/command/force_removal.ts",
]);

export function findDestructiveAdvice(sources: readonly Source[]): readonly string[] {
  return sources.flatMap(({ path, text }) => {
    if (CHECKED.has(path)) return [];
    const violations: string[] = [];
    const visit = (node: ts.Node): void => {
      const advice = DESTRUCTIVE.exec(textOf(node) ?? "")?.[0];
      if (advice !== undefined && !isHelp(node)) violations.push(`${path}: ${advice}`);
      else node.forEachChild(visit);
    };
    visit(parse({ path, text }));
    return violations;
  });
}
