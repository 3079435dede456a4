/** Decides which edits of the file have no effect under cluster-wide settings. */

import { HOT_STANDBY_SETTINGS } from "../../../core/messages/postgres_facts.js";

/** Digests by key, since a value in the file may be a secret. */
export type Values = ReadonlyMap<string, string>;

/**
 * Returns the keys that were edited without effect, and the next baseline.
 *
 * Example: the file has work_mem 4MB, and `quorate config set` makes it 8MB. The file still equals its baseline, so
 * nothing is reported. An edit of the file to 16MB is reported, and one to 8MB becomes the new baseline.
 */
export function compareWithBaseline({
  file,
  baseline,
  fromFile,
  inEffect,
}: Record<"file" | "baseline" | "fromFile" | "inEffect", Values>) {
  const keys = [...new Set([...file.keys(), ...baseline.keys()])].sort();
  const isApplied = (key: string) =>
    fromFile.get(key) === inEffect.get(key) ||
    // `config apply` replaces such a parameter with its default instead of removing it.
    (HOT_STANDBY_SETTINGS.has(key) && !file.has(key) && inEffect.get(key) !== baseline.get(key));
  const ignored = keys.filter((key) => file.get(key) !== baseline.get(key) && !isApplied(key));
  const next = keys.flatMap((key) => {
    const value = (ignored.includes(key) ? baseline : file).get(key);
    return value === undefined ? [] : [[key, value]];
  });
  return { ignored, next };
}
