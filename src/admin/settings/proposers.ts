/** How `config set`, `config apply` and `config rollback` derive the new document. */

import { lookUp } from "../../core/lookup.js";
import type { SettingsDocument } from "../../core/messages/cluster_settings.js";
import type { Proposer } from "./change.js";
import { withSettings } from "./changes.js";
import { readVersion, type Session, SettingsRefused } from "./session.js";

/** @param values null removes a parameter. */
export function setParameters({ warn }: Session, values: ReadonlyMap<string, string | null>): Proposer {
  return {
    merges: true,
    states: (name) => values.has(name),
    propose: async ({ document, files }) => {
      const isSet = (name: string) =>
        lookUp(document.settings, name) !== undefined || files?.differences.some((each) => each.name === name);
      const absent = [...values.keys()].filter((name) => values.get(name) === null && !isSet(name));
      for (const name of absent)
        warn(`${name} is not a cluster-wide setting; a value from a file or from ALTER SYSTEM stays in effect`);
      return absent.length === values.size ? null : { document: withSettings(document, values) };
    },
  };
}

export function replaceDocument(document: SettingsDocument): Proposer {
  return { merges: false, states: () => true, propose: async () => ({ document }) };
}

/** @param requested null selects the version before the current one. */
export function restoreVersion(session: Session, requested: number | null): Proposer {
  return {
    merges: false,
    states: () => true,
    propose: async ({ version: current, stored }) => {
      const target = requested ?? current - 1;
      const reason = `rollback to version ${target}`;
      if (target === current - 1 && stored?.previous !== undefined) return { document: stored.previous, reason };
      const found = target < 1 ? null : (await readVersion(session, target)).version;
      if (found?.version !== target) throw unknownVersion(requested, current);
      // An operator who is just too late to roll back must not restore what the automatic rollback has removed.
      if (requested === null && found.confirmBy !== null)
        throw new SettingsRefused(
          "already_rolled_back",
          `version ${target} was never confirmed, and version ${current} has already rolled it back`,
          `to restore it nevertheless, run quorate config rollback ${target}`,
        );
      return { document: found.document, reason };
    },
  };
}

export function unknownVersion(requested: number | null, current: number): SettingsRefused {
  const what = requested === null ? `a version before ${current}` : `version ${requested}`;
  const reason = current === 0 ? "the cluster has no cluster-wide settings" : `could not find ${what}`;
  return new SettingsRefused("unknown_version", reason, "quorate config history lists the versions");
}
