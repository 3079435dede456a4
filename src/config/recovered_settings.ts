/**
 * Combines the configuration from a backup with the file of the nodes that restore it. What the operator has written
 * into the file wins. A value that the original's file also had does not, if cluster-wide settings had replaced it: an
 * old file must not bring back a revoked hba line.
 */
import { isDeepStrictEqual } from "node:util";
import { lookUp } from "../core/lookup.js";
import type { SettingsDocument } from "../core/messages/cluster_settings.js";
import { type ClusterConfig, membersOf } from "./cluster_config.js";
import { checkDocument, documentOf, isFileOnly } from "./cluster_settings.js";
import {
  effectiveBlockOf,
  ownBlockOf,
  type StoredBlock,
  type StoredConfiguration,
  type StoredVersion,
} from "./stored_configuration.js";

export interface RecoveryNote {
  readonly code: string;
  readonly text: string;
}

export type RecoveredSettings =
  | {
      readonly kind: "recovered";
      /** The cluster-wide settings of the restored cluster. Null if the file alone has the same effect. */
      readonly document: SettingsDocument | null;
      readonly notes: readonly RecoveryNote[];
    }
  | { readonly kind: "refused"; readonly code: string; readonly reason: string; readonly nextStep: string };

const NOTHING: StoredBlock = { settings: {}, hba: null, ident: null, withheld: [] };

/** @param inTable the newest cluster-wide version in the restored database. */
export function recoverSettings(
  config: ClusterConfig,
  stored: StoredConfiguration | null,
  inTable: StoredVersion | null,
): RecoveredSettings {
  const clusterWide = newerVersion(stored?.cluster_wide ?? null, inTable);
  const before = stored?.file ?? NOTHING;
  const original = effectiveBlockOf(before, clusterWide);
  const refusal = checkSuperuser(config, stored) ?? checkHbaIsKnown(config, stored, original);
  if (refusal !== null) return refusal;
  const notes: RecoveryNote[] = [];
  const merge = { config, before, original, notes };
  const document = {
    settings: mergeParameters(merge),
    hba: mergeLines("hba", merge),
    ident: mergeLines("ident", merge),
  };
  const isFileEnough =
    clusterWide === null && isDeepStrictEqual(document, { ...documentOf(config).document, hba: null, ident: null });
  if (!isFileEnough)
    notes.unshift({
      code: "settings_recovered",
      text: `the backup's parameters and rules become cluster-wide settings; quorate config show lists them`,
    });
  notes.push(...(stored === null ? [NOT_STORED] : [...nodeNotes(config, stored), ...rulesetNotes(config, stored)]));
  return { kind: "recovered", document: isFileEnough ? null : document, notes };
}

const NOT_STORED: RecoveryNote = {
  code: "configuration_not_stored",
  text: "the backup has no copy of the configuration file, so only cluster-wide settings are restored",
};

function newerVersion(a: StoredVersion | null, b: StoredVersion | null): StoredVersion | null {
  if (a === null || b === null) return a ?? b;
  // At the same version, `a` is from the end of the cluster's life, and may have been confirmed since.
  return (a.term - b.term || a.version - b.version) >= 0 ? a : b;
}

function dataNodesOf({ nodes }: ClusterConfig) {
  return nodes.filter(({ witness }) => !witness);
}

function checkSuperuser(config: ClusterConfig, stored: StoredConfiguration | null): RecoveredSettings | null {
  const other = dataNodesOf(config).find(({ postgres }) => postgres.superuser.user !== stored?.superuser);
  if (stored === null || other === undefined) return null;
  return {
    kind: "refused",
    code: "superuser_differs",
    reason: `the backup's superuser is ${stored.superuser}, but the configuration has ${other.postgres.superuser.user}`,
    nextStep: `set postgres.superuser.user to ${stored.superuser} on every node, and run quorate reload --all`,
  };
}

/** The default rule admits every host, so it applies only if the original used it or the file asks for it. */
function checkHbaIsKnown(
  config: ClusterConfig,
  stored: StoredConfiguration | null,
  original: StoredBlock,
): RecoveredSettings | null {
  const inFile = config.shared.hba !== null || dataNodesOf(config).every((node) => ownBlockOf(node).hba !== null);
  if (inFile || original.hba !== null) return null;
  const hasRules = ({ hba, withheld }: StoredBlock) => hba !== null || withheld.includes("hba");
  const why =
    stored === null
      ? "the backup has no copy of the configuration"
      : hasRules(original)
        ? "they contain a secret, and were not stored"
        : stored.nodes.some(({ postgres }) => hasRules(postgres))
          ? "they were set for each node; quorate backup config prints them"
          : null;
  if (why === null) return null;
  return {
    kind: "refused",
    code: "hba_unknown",
    reason: `could not restore the hba rules: ${why}`,
    nextStep:
      "set postgres.hba on every node, and run quorate reload --all. `hba: []` selects the default rule, which " +
      "admits every host with a password",
  };
}

interface Merge {
  readonly config: ClusterConfig;
  /** The original's file. */
  readonly before: StoredBlock;
  /** What was in effect in the original. */
  readonly original: StoredBlock;
  readonly notes: RecoveryNote[];
}

function mergeParameters({ config, before, original, notes }: Merge): Record<string, string> {
  const inFile = config.shared.settings;
  const allowed = documentOf(config).document.settings;
  const merged = new Map<string, string>();
  const skipped = original.withheld.filter((name) => name !== "hba" && lookUp(inFile, name) === undefined);
  for (const name of new Set([...Object.keys(inFile), ...Object.keys(original.settings)].sort())) {
    const [stated, backedUp] = [lookUp(inFile, name), lookUp(original.settings, name)];
    const isUsable = backedUp === undefined || isRestorable(config, name, backedUp);
    const staysInFile = stated !== undefined && (lookUp(allowed, name) === undefined || isFileOnly(name));
    const fileWins = stated !== undefined && (staysInFile || !isUsable || stated !== lookUp(before.settings, name));
    const value = fileWins ? lookUp(allowed, name) : isUsable ? backedUp : undefined;
    if (value !== undefined) merged.set(name, value);
    if (stated === undefined && !isUsable) skipped.push(`${name} = ${backedUp}`);
    else if (fileWins && backedUp !== undefined && backedUp !== stated)
      notes.push({ code: "file_overrides", text: `${name}: the file's value replaces ${backedUp} from the backup` });
    else if (!fileWins && stated !== undefined && backedUp !== stated)
      notes.push({
        code: "backup_overrides",
        text: `${name}: the file has ${stated}, which cluster-wide settings had replaced; ${backedUp ?? "the default"} applies`,
      });
  }
  if (skipped.length > 0)
    notes.push({ code: "not_applied", text: `not applied; add what you need to the file: ${skipped.join(", ")}` });
  return Object.fromEntries(merged);
}

/** Whoever can write to a repository must not be able to run a program on the nodes, even with allow_cluster_wide. */
function isRestorable(config: ClusterConfig, name: string, value: string): boolean {
  const document = { settings: { [name]: value }, hba: null, ident: null };
  const isAccepted = dataNodesOf(config).every(
    (node) => checkDocument(document, node, config.nodes.length).length === 0,
  );
  return isAccepted && !isFileOnly(name);
}

/** Returns null if the file's lines apply. */
function mergeLines(list: "hba" | "ident", { config, before, original, notes }: Merge): readonly string[] | null {
  const [stated, backedUp] = [config.shared[list], original[list]];
  const isStatedAsBefore = isDeepStrictEqual(stated, before[list]) && !before.withheld.includes(list);
  const fileWins = backedUp === null || isDeepStrictEqual(stated, backedUp) || (stated !== null && !isStatedAsBefore);
  const differs = stated !== null && backedUp !== null && !isDeepStrictEqual(stated, backedUp);
  if (differs && fileWins)
    notes.push({
      code: "file_overrides",
      text: `${list}: the file's lines replace those that quorate backup config prints`,
    });
  else if (differs)
    notes.push({
      code: "backup_overrides",
      text: `${list}: cluster-wide lines had replaced the file's, and apply again`,
    });
  const usesShared = dataNodesOf(config).some((node) => ownBlockOf(node).hba === null);
  if (list === "hba" && usesShared && ((fileWins ? stated : backedUp) ?? []).length === 0)
    notes.push({ code: "default_hba", text: "hba: the default rule applies, which admits every host with a password" });
  return fileWins ? null : backedUp;
}

function nodeNotes(config: ClusterConfig, stored: StoredConfiguration): RecoveryNote[] {
  return stored.nodes.flatMap(({ id, postgres }) => {
    const node = config.nodes.find((each) => each.id === id);
    const own = node === undefined ? NOTHING : ownBlockOf(node);
    const stated = keysOf({ ...own, withheld: [] });
    const missing = keysOf(postgres).filter((key) => !stated.includes(key));
    const text = `not applied, because they were set only for node ${id}: ${missing.join(", ")}`;
    return missing.length === 0 ? [] : [{ code: "not_applied", text }];
  });
}

function keysOf(block: StoredBlock): readonly string[] {
  const lists = (["hba", "ident"] as const).filter((list) => block[list] !== null);
  return [...Object.keys(block.settings), ...lists, ...block.withheld];
}

function rulesetNotes(config: ClusterConfig, stored: StoredConfiguration): RecoveryNote[] {
  const members = (nodes: readonly { readonly id: string }[]) => nodes.map(({ id }) => id).join(", ");
  const pairs = [
    ["policy", JSON.stringify(config.policy), JSON.stringify(stored.policy)],
    ["members", members(membersOf(config.nodes)), members(stored.nodes.filter(({ role }) => role !== "observer"))],
  ];
  return pairs
    .filter(([, stated, backedUp]) => stated !== backedUp)
    .map(([what, stated, backedUp]) => ({
      code: "file_overrides",
      text: `${what}: ${stated} from the file, instead of ${backedUp} from the backup`,
    }));
}
