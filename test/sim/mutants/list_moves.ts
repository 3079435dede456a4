import type { Mutant } from "./mutant.js";

const COPIED = "src/core/acceptor/copied.ts";
const NODE = "moved_node.txt";
const BACK = "moved_back.txt";
const EARLY = "moved_early.txt";
const APART = "moved_apart.txt";

/** Guards between two copies of one node (docs/development/protocol.md#copied-nodes). */
export const MOVE_MUTANTS: readonly Mutant[] = [
  {
    name: "a-copy-votes-at-once",
    file: "src/core/view/self.ts",
    find: " && !isCopied(state)",
    replace: "",
    why: "A node in a new place votes once no election can succeed with another copy (docs/development/protocol.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "forgets-who-moved",
    file: "src/core/state/state.ts",
    find: "peers: peersOnDisk(durable, nowMs)",
    replace: "peers: {}",
    why: "A member remembers on disk that another one moved (docs/development/protocol.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "settles-alone",
    file: COPIED,
    find: "  if (!isKnownToHaveMoved(ctx.state())) return;\n",
    replace: "",
    why: "A copy waits until so many members know of its move that no election can succeed with another (docs/development/protocol.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "settles-beside-a-quorum",
    file: "src/core/view/copied.ts",
    find: "every((ruleset) => revokes(ruleset, aware))",
    replace: "every(() => aware.size > 1)",
    why: "A leader that has not heard of the move may complete commits with another copy (docs/development/protocol.md#copied-nodes)",
    script: APART,
  },
  {
    name: "an-old-copy-follows",
    file: "src/core/acceptor/acceptor.ts",
    find: "  if (isCopied(ctx)) {\n",
    replace: "  if (false) {\n",
    why: "A leader would count an old copy, and nodes that are away may elect without it (docs/development/protocol.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "an-old-copy-stays",
    file: "src/core/acceptor/restored.ts",
    find: "    ...(left ? { place: LEFT } : {}),\n",
    replace: "",
    why: "A copy that hears of a later move takes part in nothing before it has moved back (docs/development/protocol.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "votes-with-an-early-copy",
    file: COPIED,
    find: ", nonVoter: durable.nonVoter || (durable.hadData && isLed(ctx.state())) });",
    replace: " });",
    why: "Postgres may have gone on after its data was copied: the copy catches up before it votes (docs/development/protocol.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "asks-leaders-alone",
    file: "src/core/view/electability.ts",
    find: "(peer.status.established || peer.status.streaming)",
    replace: "peer.status.established",
    why: "A leader that this copy does not hear may count another one (docs/development/protocol.md#copied-nodes)",
    script: APART,
  },
  {
    name: "votes-where-it-tips",
    file: "src/core/acceptor/restored.ts",
    find: " && !mayTipElection(ctx.state())",
    replace: "",
    why: "A node that may lack what it acknowledged must not stand for a quorum (docs/development/protocol.md#restored-and-foreign-data)",
    script: EARLY,
  },
  {
    name: "settles-by-its-file",
    file: COPIED,
    find: "  if (durable.hadData && durable.adopting == null && rulesKnown(ctx.state()) === undefined) return;\n",
    replace: "",
    why: "The configuration of a copy may name fewer nodes than the rules in its log (docs/development/protocol.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "calls-an-old-copy-too-early",
    file: "src/core/leader/follow_calls.ts",
    find: "    if (isUnawareOfItsMove(ctx.state(), id)) continue;\n",
    replace: "",
    why: "An old copy may get an order to follow before it hears of the move (docs/development/protocol.md#copied-nodes)",
    script: BACK,
  },
];
