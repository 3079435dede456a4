/** The policy to suggest for a durability setting that is written in another system's syntax. */

export interface PolicySuggestion {
  /** Why the input is not a valid policy. */
  readonly cause: string;
  /** The policy to use instead. */
  readonly write: string;
}

const LEADER_ONLY = "would keep commits only on the leader, so its failure would lose them";
const NO_NUMBER = "does not specify how many copies are required";
const SYNCHRONOUS_COMMIT_VALUE =
  "is a value of synchronous_commit, which specifies when a copy counts, not how many are required";
/** PostgreSQL and other HA managers count standbys only. */
const COUNTS_STANDBYS = "counts standbys only, but a policy also counts the leader";

const atLeast = (copies: number) => `{ at_least: ${Math.max(2, copies)} }`;

const WORDS: ReadonlyMap<string, readonly [cause: string, write: string]> = new Map([
  ...each("async asynchronous none no off false local leader primary single", LEADER_ONLY, atLeast(2)),
  ...each("sync synchronous yes on true strict quorum", NO_NUMBER, "majority"),
  ...each("remote_apply remote_write", SYNCHRONOUS_COMMIT_VALUE, "majority"),
  ...each("raft paxos", "is a consensus protocol that uses a majority quorum", "majority"),
  ...each("cross_cell other_cell multi_cell cross_zone multi_zone", "is called other_zone in Quorate", "other_zone"),
]);

function each(words: string, cause: string, write: string): [string, readonly [string, string]][] {
  return words.split(" ").map((word) => [word, [cause, write]]);
}

/** Patterns that contain a number, and the equivalent policy. */
const PATTERNS: readonly (readonly [form: RegExp, cause: string, write: (number: number) => string])[] = [
  [/^(?:any|first)[\s:=_]*(\d{1,6})\s*(?:\(.*\))?$/, COUNTS_STANDBYS, (n) => atLeast(n + 1)],
  [/^(\d{1,6})\s*\(.*\)$/, COUNTS_STANDBYS, (n) => atLeast(n + 1)],
  [/^multi_cell_at_least_(\d{1,6})$/, "is called zones in Quorate", (n) => `{ zones: ${Math.max(2, n)} }`],
  [/^at_least_(\d{1,6})$/, "requires a colon before the number", atLeast],
  [/^(?:at_least[\s:]+)?(\d{1,6}) of \d+$/, "must not include the total number of nodes", atLeast],
];

/** Keys that take a number. */
const COPY_COUNT_KEYS = ["copies", "nodes", "quorum"];
const STANDBY_COUNT_KEYS = [
  ...["any", "first", "number", "replicas", "standbys", "followers"],
  ...["synchronous_node_count", "number_sync_standbys", "minsyncreplicas"],
];

/** Returns undefined if the word is not recognized. */
export function suggestForWord(input: string | number | boolean): PolicySuggestion | undefined {
  const text = String(input).trim();
  const word = text.toLowerCase();
  if (/^[+-]?\d+(\.\d+)?$/.test(word)) return suggestForNumber(text);
  const quoted = JSON.stringify(input);
  if (word === "*") return { cause: `${quoted} ${COUNTS_STANDBYS}`, write: atLeast(2) };
  const [cause, write] = WORDS.get(word.replace(/[-\s]/g, "_")) ?? [];
  if (cause !== undefined && write !== undefined) return { cause: `${quoted} ${cause}`, write };
  for (const [pattern, reason, policyFor] of PATTERNS) {
    const number = pattern.exec(word)?.[1];
    if (number !== undefined) return { cause: `${quoted} ${reason}`, write: policyFor(Number(number)) };
  }
  const [, key, number] = /^([A-Za-z][\w-]*)\s*[:=]\s*(\d{1,6})$/.exec(text) ?? [];
  return key === undefined ? undefined : suggestForKey(key, Number(number));
}

function suggestForNumber(text: string): PolicySuggestion {
  const copies = Number(text);
  if (!Number.isInteger(copies) || copies < 0)
    return { cause: `${text} is not a valid number of copies`, write: atLeast(2) };
  return {
    cause: copies < 2 ? `${text} ${LEADER_ONLY}` : `${text} does not specify what is counted`,
    write: atLeast(copies),
  };
}

/** Like `suggestForWord`, for an unknown policy key. */
export function suggestForKey(key: string, value: unknown): PolicySuggestion | undefined {
  const number = typeof value === "string" && /^\s*\d{1,6}\s*$/.test(value) ? Number(value) : value;
  if (typeof number !== "number" || !Number.isInteger(number) || number < 0)
    return (
      suggestForWord(key) ??
      (typeof value === "string" || typeof value === "boolean" ? suggestForWord(value) : undefined)
    );
  if (COPY_COUNT_KEYS.includes(key.toLowerCase()))
    return { cause: `${key} is called at_least in Quorate`, write: atLeast(number) };
  if (STANDBY_COUNT_KEYS.includes(key.toLowerCase()))
    return { cause: `${key} ${COUNTS_STANDBYS}`, write: atLeast(number + 1) };
  const word = suggestForWord(key);
  if (word !== undefined || number < 2) return word;
  return {
    cause: `unknown policy ${JSON.stringify(key)}, unless it is a label`,
    write: `{ label: ${key}, at_least: ${number} }`,
  };
}
