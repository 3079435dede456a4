/** Translates the resolved configuration that a sidecar reports back into the keys of quorate.yaml. */

import type { MaskingFile } from "../../config/cluster_config.js";
import { redactForOperator, WITHHELD } from "../../config/redaction.js";
import { type ConfigSource, nodeKeyPath } from "../../config/source.js";
import { formatKilobytes } from "../../config/units.js";
import { lookUp } from "../../core/lookup.js";
import type { Policy } from "../../core/ruleset/policy.js";
import { formatPolicyYaml } from "../../core/status/config_drift.js";
import { redactText } from "../../platform/telemetry/redact.js";

type Values = Readonly<Record<string, unknown>>;
type Leaf = { readonly path: readonly string[]; readonly text: string };

/** Fields that follow from other keys. */
const DERIVED =
  /^(id|shared|declaredNew|postgres\.(node_keys|commit_guard)|timings\.(?!detect_|suspend_limit_).*|(backup(\.second)?|restore_from)\.(owner|repo))$/;
/** The parts of a field's name that its key does not have. */
const SUFFIX = /_(kb_per_s|kb|ms|setting)$/;
const NULL_MEANS = { max_rate: "unlimited", prewarm_rate: "disabled", full: "off", incremental: "off" };

/** @param source the file that the node has loaded, if the command has a copy. It distinguishes keys from defaults. */
export function changedKeys(id: string, before: Values, after: Values, source: ConfigSource | null) {
  const [was, is] = [leavesOf(before, id), leavesOf(after, id)];
  const [wasShown, isShown] = [before, after].map((each) => leavesOf(redactForOperator(each) as Values, id));
  const differs = (key: string) => was.get(key)?.text !== is.get(key)?.text;
  const show = (key: string, leaf?: Leaf, shown?: Map<string, Leaf>) =>
    leaf === undefined ? null : (shown?.get(key)?.text ?? WITHHELD);
  return [...new Set([...is.keys(), ...was.keys()])].filter(differs).flatMap((key) => {
    const [old, now] = [was.get(key), is.get(key)];
    const [top, other, ...rest] = (now ?? old)?.path ?? [];
    const hasNode = (leaves: typeof was) => leaves.has(`nodes.${other}.host`);
    // An added or removed node is one line. A change that this node shares comes from a top-level key.
    const own = rest.join(".");
    const isShared = was.get(own)?.text === old?.text && is.get(own)?.text === now?.text;
    if (top === "nodes" && (hasNode(was) && hasNode(is) ? isShared : own !== "host")) return [];
    const path = source && now && (top === "nodes" ? now.path : nodeKeyPath(source, id, now.path));
    const isImplied = old === undefined || (key === "timings.suspend_limit" && differs("timings.detect"));
    if (path && isImplied && top !== "nodes" && !source.has(path)) return [];
    const to = show(key, now, isShown);
    const written = path && to === now.text ? source.sourceText(path) : undefined;
    return [{ key, from: show(key, old, wasShown), to: written === undefined ? to : redactText(written) }];
  });
}

/** The keys of the node `self` have no prefix. */
function leavesOf({ nodes, ...cluster }: Values, self: string): Map<string, Leaf> {
  const ofNodes = ((nodes ?? []) as readonly Values[]).flatMap((node) =>
    flatten(node, []).map(({ path, text }) => {
      const isTopLevel = node.id === self || ["backup", "restore_from", "masking"].includes(path[0] ?? "");
      return { path: isTopLevel ? path : ["nodes", String(node.id), ...path], text };
    }),
  );
  return new Map([...flatten(cluster, []), ...ofNodes].map((leaf) => [leaf.path.join("."), leaf]));
}

function flatten(value: unknown, path: readonly string[]): Leaf[] {
  const [parent, field = ""] = [path.at(-2), path.at(-1)];
  if (DERIVED.test(path.join("."))) return [];
  if (parent === "settings" || parent === "labels" || parent === "options") return [{ path, text: String(value) }];
  const name = field === "wal_segment_kb" ? "wal_segment_size" : field.replace(SUFFIX, "");
  const leaf = (text?: string) => (text === undefined ? [] : [{ path: [...path.slice(0, -1), name], text }]);
  if (value == null) return leaf(parent === "retention" ? undefined : lookUp<string>(NULL_MEANS, name));
  if (field === "policy") return leaf(formatPolicyYaml(value as Policy));
  if (field === "masking")
    return leaf(
      (value as MaskingFile[])
        .map(({ database, role, file }) => `${role === null ? "" : `${role}@`}${database}: ${file}`)
        .join(", "),
    );
  if (Array.isArray(value)) return leaf(value.length === 0 ? undefined : `[${value.join(", ")}]`);
  if (typeof value !== "object") return leaf(withUnit(field, value));
  const { kind, ...fields } = value as Values;
  if (field !== "repository") return Object.entries(value).flatMap(([key, item]) => flatten(item, [...path, key]));
  if (kind === "config_file") return flatten(fields.path, [...path.slice(0, -1), kind]);
  const base = kind === "commands" ? [...path.slice(0, -1), kind] : kind === "s3" ? [...path, kind] : path;
  return Object.entries(fields).flatMap(([key, item]) => flatten(item, [...base, key]));
}

function withUnit(field: string, value: unknown): string {
  if (typeof value !== "number") return String(value);
  if (field.endsWith("_ms")) return value % 1000 === 0 ? `${value / 1000}s` : `${value}ms`;
  return field.includes("_kb") ? formatKilobytes(value) : String(value);
}
