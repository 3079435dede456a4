/** The names that differ between the core and its recordings. Empty both lists when `RECORD_FORMAT` is incremented. */

interface Name {
  readonly core: string;
  readonly recorded: string;
  /** Recognizes the types concerned by their other keys, because further types use the same name. */
  readonly isIn: (value: object) => boolean;
}

const KEYS: readonly Name[] = [
  { core: "members", recorded: "cohort", isIn: (v) => ("policy" in v && !("dryRun" in v)) || "waitsFor" in v },
  { core: "forceRemoved", recorded: "givenUp", isIn: (v) => "ruleset" in v || "hadData" in v },
  { core: "bootstrapping", recorded: "founding", isIn: (v) => "recruited" in v || "hadData" in v },
  { core: "location", recorded: "place", isIn: (v) => "sidecarStart" in v || "hadData" in v },
  { core: "unmanaged", recorded: "unadopted", isIn: (v) => "rulesets" in v },
  { core: "problems", recorded: "troubles", isIn: (v) => "rulesets" in v },
  { core: "stepDownReason", recorded: "leftWhy", isIn: (v) => "rulesets" in v },
];

/** Values of the key `kind`. */
const KINDS: readonly Name[] = [
  { core: "detach", recorded: "leave", isIn: (v) => "backWithinMs" in v },
  { core: "reattach", recorded: "adopt", isIn: (v) => "followers" in v },
];

/** Translates in either direction. It is its own inverse, so a label or node with one of these names survives too. */
export function swapRecordedNames(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(swapRecordedNames);
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      swap(KEYS, key, value),
      key === "kind" && typeof item === "string" ? swap(KINDS, item, value) : swapRecordedNames(item),
    ]),
  );
}

function swap(names: readonly Name[], name: string, owner: object): string {
  const found = names.find(({ core, recorded }) => name === core || name === recorded);
  if (found === undefined || !found.isIn(owner)) return name;
  return name === found.core ? found.recorded : found.core;
}
