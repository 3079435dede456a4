import * as z from "zod";
import { decodeBigintJson, encodeBigintJson } from "../../core/bigint_json.js";
import { DIVERGENCE_KINDS } from "../../core/messages/forks.js";
import type { Relocation } from "../../core/messages/nodes.js";
import { type Renamed, renameKeys } from "../../core/rename_keys.js";
import type { Durable, PeerRelocation } from "../../core/state/durable.js";
import type { Position, Term } from "../../core/wal/position.js";
import { upgradeFormat } from "./migrate.js";
import type { StateCodec } from "./state_format.js";

/** Serializes a node's durable state. `decode` rejects anything that `encode` cannot have produced. */
export const durableCodec: StateCodec<Durable> = {
  encode: (durable) => encodeBigintJson(toFile(durable)),
  decode: (text, format) => {
    const value = upgradeFormat(decodeBigintJson(text), format);
    if (!isFileState(value)) throw new SyntaxError("payload is not a valid node state");
    return fromFile(value);
  },
};

const TO_FILE = Object.freeze({ bootstrapping: "founding", forceRemoved: "givenUp", location: "place" });
const FROM_FILE = Object.freeze({ founding: "bootstrapping", givenUp: "forceRemoved", place: "location" });

type Stored<T> = Renamed<T, typeof TO_FILE>;

/**
 * The durable state with the keys used in the file. These keys never change, because older and newer sidecars read
 * them.
 */
type FileState = Stored<
  Omit<Durable, "hadData" | "promises" | "rewindsFrom" | "conditionalVote" | "moved" | "moves">
> & {
  readonly moved?: Stored<Relocation>;
  readonly moves?: readonly Stored<PeerRelocation>[];
  readonly held: boolean;
  readonly promises: readonly {
    readonly term: Term;
    readonly boot: string;
    readonly rewindsFrom?: Position;
    readonly conditionalVote?: Pick<Durable, "nonVoter">;
  }[];
};

/**
 * `rewindsFrom` and `conditionalVote` are stored in the last promise, where a write by a version without them drops
 * them. It would preserve top-level keys, which would be outdated after the next upgrade. Such a version reads a node
 * with a conditional vote as a non-voter.
 */
function toFile({ hadData, promises, rewindsFrom, conditionalVote, ...rest }: Durable): FileState {
  const votes = {
    ...(rewindsFrom && { rewindsFrom }),
    ...(conditionalVote === true && { conditionalVote: { nonVoter: rest.nonVoter } }),
  };
  const stored = promises.map(({ term, sidecarStart: boot }, i) =>
    i === promises.length - 1 ? { term, boot, ...votes } : { term, boot },
  );
  const renamed: Omit<Stored<typeof rest>, "moved" | "moves"> = renameKeys(rest, TO_FILE);
  return {
    ...renamed,
    ...(rest.moved && { moved: renameKeys(rest.moved, TO_FILE) }),
    ...(rest.moves && { moves: rest.moves.map((move) => renameKeys(move, TO_FILE)) }),
    nonVoter: rest.nonVoter || conditionalVote === true,
    held: hadData,
    promises: stored,
  };
}

function fromFile({ held, promises, ...rest }: FileState): Durable {
  const { rewindsFrom, conditionalVote } = promises.at(-1) ?? {};
  const renamed: Omit<Durable, "hadData" | "promises" | "moved" | "moves"> = renameKeys(rest, FROM_FILE);
  return {
    ...renamed,
    ...(rest.moved && { moved: renameKeys(rest.moved, FROM_FILE) }),
    ...(rest.moves && { moves: rest.moves.map((move) => renameKeys(move, FROM_FILE)) }),
    hadData: held,
    promises: promises.map(({ term, boot }) => ({ term, sidecarStart: boot })),
    ...(rewindsFrom === undefined ? {} : { rewindsFrom }),
    ...(conditionalVote && { conditionalVote: true, nonVoter: conditionalVote.nonVoter }),
  };
}

const term = z.bigint();
const names = z.array(z.string());
const position = z.object({ timeline: z.bigint(), lsn: z.bigint() });
const relocation = z.object({ number: z.int(), place: z.string(), term, sidecarStart: z.string() });

const FILE_STATE = z.object({
  cluster: z.string(),
  node: z.string(),
  incarnation: z.string(),
  systemIdentifier: z.string().nullable(),
  promise: z.object({ term, attempt: z.object({ node: z.string(), nonce: z.string() }).nullable() }),
  promises: z.array(
    z.object({
      term,
      boot: z.string(),
      rewindsFrom: position.optional(),
      conditionalVote: z.object({ nonVoter: z.boolean() }).optional(),
    }),
  ),
  nonVoter: z.boolean(),
  promotionStarted: term,
  founding: term,
  joining: term,
  held: z.boolean(),
  leaseMs: z.number().optional(),
  sawCluster: z.boolean().optional(),
  adopting: z.object({ systemIdentifier: z.string() }).nullish(),
  place: z.string().optional(),
  moved: relocation.optional(),
  moves: z.array(relocation.extend({ node: z.string(), incarnation: z.string() })).optional(),
  givenUp: z.boolean().optional(),
  copied: z.boolean().optional(),
  restoreTerm: term.optional(),
  discardedTerm: term.optional(),
  stoppedTerm: term.optional(),
  settledRestore: term.optional(),
  lostWal: position.optional(),
  discardedCommits: position.optional(),
  truncatedAt: position.optional(),
  removedNodes: names.optional(),
  divergence: z.object({ term, kind: z.enum(DIVERGENCE_KINDS), branchPoint: position.nullable() }).optional(),
  removal: z.object({ term, nodes: names }).optional(),
  sortOrder: z.object({ differs: z.boolean(), leader: z.object({ matching: names, mismatched: names }) }).optional(),
  pause: z.object({ paused: z.boolean(), number: z.int(), by: z.string() }),
});

/** The caller uses `value` and not zod's copy, which would lack the keys that a newer version has stored. */
function isFileState(value: unknown): value is FileState {
  return FILE_STATE.safeParse(value, { jitless: true }).success;
}
