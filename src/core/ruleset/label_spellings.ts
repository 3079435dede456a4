/** Labels are compared exactly, so two spellings of one zone would count as two failure domains. */

import type { NodeId } from "./ruleset.js";

interface Labeled {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>>;
}

interface Label {
  readonly node: NodeId;
  readonly key: string;
  readonly value: string;
}

export interface SpellingConflict {
  /** The label that differs from an earlier one. */
  readonly label: Label;
  readonly reason: string;
}

export const SPELLING_HINT = "use one spelling on all nodes, or names that differ in a letter or a number";

/** Its value is a Boolean, which has several spellings. */
const NO_LOCATION = "noloadbalance";

/**
 * The text without case, spacing, punctuation, invisible characters, Unicode form and leading zeros. Numbers stay apart,
 * because the racks `1-11` and `11-1` are different.
 */
function essenceOf(text: string): string {
  const folded = text
    .normalize("NFKC")
    .replace(/\p{Default_Ignorable_Code_Point}/gu, "")
    .toUpperCase()
    .toLowerCase();
  const numbered = folded.replace(/\d+/g, (digits) => `\u{e000}${digits.replace(/^0+(?=\d)/, "")}`);
  return numbered.replace(/[\p{P}\p{Z}\p{Cc}\p{Sk}\u2212]/gu, "").normalize("NFC");
}

/** Shows what a terminal would not distinguish. */
function quote(text: string): string {
  return JSON.stringify(text).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function labelsOf(nodes: readonly Labeled[]): Label[] {
  return nodes.flatMap(({ id, labels }) =>
    Object.entries(labels).flatMap(([key, value]) => (key === NO_LOCATION ? [] : [{ node: id, key, value }])),
  );
}

/**
 * The first two label names, or values of one label, that differ only in spelling.
 * @param tolerated nodes whose spellings may remain, so that a cluster which has a conflict can still be changed.
 */
export function findSpellingConflict(
  nodes: readonly Labeled[],
  tolerated: readonly Labeled[] = [],
): SpellingConflict | null {
  const [labels, known] = [labelsOf(nodes), labelsOf(tolerated)];
  const formsOf = ({ key, value }: Label) => [
    { group: JSON.stringify([essenceOf(key)]), spelling: key },
    { group: JSON.stringify([key, essenceOf(value)]), spelling: value },
  ];
  const old = new Set(known.flatMap(formsOf).map(({ group, spelling }) => group + spelling));
  const groups = new Map<string, Map<string, Label>>();
  for (const label of labels)
    for (const { group, spelling } of formsOf(label)) {
      const spellings = groups.get(group) ?? new Map<string, Label>();
      for (const [other, earlier] of spellings)
        if (other !== spelling && !(old.has(group + other) && old.has(group + spelling)))
          return { label, reason: `the labels ${describe(earlier)} and ${describe(label)} differ only in spelling` };
      if (!spellings.has(spelling)) groups.set(group, spellings.set(spelling, label));
    }
  return null;
}

function describe({ node, key, value }: Label): string {
  return `${quote(key).slice(1, -1)}: ${quote(value)} of ${node}`;
}
