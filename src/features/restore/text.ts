/** The text output of `quorate restore` for restored copies, and their lines in `quorate status`. */

import { renderFields } from "../../cli/output/render.js";
import type { RestoredCopyJson, RestoreJson } from "../../json_output/restore.js";
import { type CommitJson, type CopyJson, describeTarget } from "../../json_output/restored_copy.js";
import { describePreparation } from "./text/progress.js";

type Field = [string, string];

/** Groups the nodes that have the same text. */
function byText(nodes: readonly RestoredCopyJson[], textOf: (node: RestoredCopyJson) => string | null) {
  const groups = new Map<string, { readonly ids: string[]; readonly first: RestoredCopyJson }>();
  for (const node of nodes) {
    const text = textOf(node);
    if (text === null) continue;
    const group = groups.get(text) ?? { ids: [], first: node };
    group.ids.push(node.node);
    groups.set(text, group);
  }
  return [...groups].map(([text, { ids, first }]) => ({ text, on: ids.join(", "), first }));
}

function preparationFields(nodes: readonly RestoredCopyJson[]): Field[] {
  return byText(
    nodes,
    ({ preparation }) => preparation && `to ${describeTarget(preparation.target)}: ${describePreparation(preparation)}`,
  ).map(({ text, on }) => ["restore", `on ${on} ${text}`]);
}

export function restoredCopyFields(nodes: readonly RestoredCopyJson[] = []): Field[] {
  const copies = byText(nodes, ({ copy }) => copy && describeTarget(copy.target));
  return [
    ...copies.map(({ text, on }): Field => ["restored copy", `on ${on} at ${text}; see quorate restore --status`]),
    ...preparationFields(nodes),
  ];
}

function describeCommit(commit: CommitJson | null): string {
  return commit === null ? "none nearby" : `${commit.xid}, committed at ${commit.time}, LSN ${commit.lsn}`;
}

function renderCopy(copy: CopyJson, on: string): string {
  const mayBeMarker = copy.target.kind === "latest" && copy.first_omitted_commit !== null;
  const remark = mayBeMarker ? " (normally the leader's own transaction, which marks the recovery target)" : "";
  return renderFields([
    [
      "restored copy",
      `on ${on}, ${copy.readable ? "read-only" : "not readable at this position"}, from backup ${copy.backup}`,
    ],
    ["recovery target", describeTarget(copy.target)],
    ["position", `timeline ${copy.timeline}, LSN ${copy.lsn}`],
    ["last transaction", describeCommit(copy.last_commit)],
    ["first one left out", describeCommit(copy.first_omitted_commit) + remark],
  ]);
}

function renderCopies(nodes: readonly RestoredCopyJson[]): string[] {
  return byText(nodes, ({ copy }) => copy && `${copy.id} ${copy.lsn}`).flatMap(({ on, first: { copy } }) =>
    copy === null ? [] : [renderCopy(copy, on)],
  );
}

export const NEXT_STEP =
  "next: inspect the copy with quorate psql --restored, then run quorate restore --commit, or --discard";

/** Errors and warnings are not included. */
export function renderRestore({ action, dry_run, nodes, plan, ok }: RestoreJson): string {
  const ids = (has: (node: RestoreJson["nodes"][number]) => boolean) =>
    nodes.flatMap((node) => (node.error === null && has(node) ? [node.node] : [])).join(", ");
  if (action === "discard") {
    const on = ids(({ copy, preparation }) => copy !== null || preparation !== null);
    if (on === "") return ok ? "no node has a restored copy" : "";
    return `${dry_run ? "dry run: would discard" : "discarded"} the restored copy on ${on}`;
  }
  if (action === "prepare" && dry_run) return ok ? `dry run: would prepare a restored copy on ${ids(() => true)}` : "";
  if (action === "prepare") return renderCopies(nodes.filter(({ copy }) => copy?.id === plan?.id)).join("\n\n");
  if (!ok) return "";
  const unknown = nodes.flatMap(({ node, error }): Field[] => (error === null ? [] : [[node, error.message]]));
  const parts = [...renderCopies(nodes), renderFields(preparationFields(nodes))].filter((part) => part !== "");
  const none = unknown.length === 0 ? "no node has a restored copy" : `no restored copy on ${ids(() => true)}`;
  return [...(parts.length === 0 ? [none] : parts), renderFields(unknown)].join("\n\n").trimEnd();
}
