/** Compares and merges documents of cluster-wide settings. Performs no I/O. */

import { lookUp } from "../../core/lookup.js";
import type { SettingsDocument } from "../../core/messages/cluster_settings.js";
import type { SettingsChangesJson } from "../../json_output/settings.js";

export const LINE_KEYS = ["hba", "ident"] as const;

export function diffDocuments(from: SettingsDocument, to: SettingsDocument): SettingsChangesJson {
  const settings = [...new Set([...Object.keys(from.settings), ...Object.keys(to.settings)])]
    .sort()
    .map((name) => ({ name, from: lookUp(from.settings, name) ?? null, to: lookUp(to.settings, name) ?? null }))
    .filter((change) => change.from !== change.to);
  const [hba = null, ident = null] = LINE_KEYS.map((key) =>
    JSON.stringify(from[key]) === JSON.stringify(to[key]) ? null : { from: copy(from[key]), to: copy(to[key]) },
  );
  return { settings, hba, ident };
}

const copy = (lines: readonly string[] | null) => (lines === null ? null : [...lines]);

export function documentJson({ settings, hba, ident }: SettingsDocument) {
  return { settings: { ...settings }, hba: copy(hba), ident: copy(ident) };
}

/** The parameters that differ, and `hba` and `ident` if they do. */
export function changedNames(from: SettingsDocument, to: SettingsDocument): string[] {
  const changes = diffDocuments(from, to);
  return [...changes.settings.map(({ name }) => name), ...LINE_KEYS.filter((key) => changes[key] !== null)];
}

export function isSameDocument(a: SettingsDocument, b: SettingsDocument): boolean {
  return changedNames(a, b).length === 0;
}

/** @param values null removes a parameter. */
export function withSettings(
  document: SettingsDocument,
  values: Iterable<readonly [string, string | null]>,
): SettingsDocument {
  const settings = new Map(Object.entries(document.settings));
  for (const [name, value] of values) {
    if (value === null) settings.delete(name);
    else settings.set(name, value);
  }
  return { ...document, settings: Object.fromEntries(settings) };
}

/**
 * Repeats the change from `base` to `mine` on `theirs`. `conflicts` names what both have changed to different values.
 * Lines are never merged, because their order determines their meaning.
 */
export function mergeDocuments(
  base: SettingsDocument,
  mine: SettingsDocument,
  theirs: SettingsDocument,
): { readonly document: SettingsDocument; readonly conflicts: readonly string[] } {
  const changes = diffDocuments(base, mine);
  const { settings } = withSettings(
    theirs,
    changes.settings.map(({ name, to }) => [name, to]),
  );
  const document = {
    settings,
    hba: changes.hba === null ? theirs.hba : mine.hba,
    ident: changes.ident === null ? theirs.ident : mine.ident,
  };
  const changedByThem = new Set(changedNames(base, theirs));
  return { document, conflicts: changedNames(theirs, document).filter((name) => changedByThem.has(name)) };
}
