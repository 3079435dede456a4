import type { Mutant } from "./mutant.js";

const RELOCATION = "src/core/acceptor/relocation.ts";
const NODE = "relocated_node.txt";
const BACK = "relocated_back.txt";
const EARLY = "relocated_from_outdated_copy.txt";
const APART = "relocated_during_partition.txt";

/** Guards against duplicate instances of one node (docs/development/rejoining.md#copied-nodes). */
export const RELOCATION_MUTANTS: readonly Mutant[] = [
  {
    name: "relocated-node-votes-immediately",
    file: "src/core/view/self.ts",
    find: '.vote === "full"',
    replace: '.vote === "full" || standingOf(state) === "relocating"',
    why: "A relocated node votes only once no election can succeed with another instance (docs/development/rejoining.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "relocation-not-persisted",
    file: "src/core/state/state.ts",
    find: "peers: peersOnDisk(durable, nowMs)",
    replace: "peers: {}",
    why: "A member persists the relocation of another member (docs/development/rejoining.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "relocation-completes-alone",
    file: RELOCATION,
    find: "  if (!isRelocationConfirmed(ctx.state())) return;\n",
    replace: "",
    why: "A relocated node waits until enough members have recorded it that no election can succeed with another instance (docs/development/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "relocation-completes-without-revocation",
    file: "src/core/view/relocation.ts",
    find: "every((ruleset) => revokes(ruleset, confirmed))",
    replace: "every(() => confirmed.size > 1)",
    why: "A leader that has not learned of the relocation may complete commits with another instance (docs/development/rejoining.md#copied-nodes)",
    script: APART,
  },
  {
    name: "stale-instance-follows",
    file: "src/core/acceptor/acceptor.ts",
    find: '  if (standing === "relocating") {\n',
    replace: "  if (false) {\n",
    why: "A leader would count the acks of a stale instance, and unreachable nodes may elect without it (docs/development/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "stale-instance-stays-active",
    file: "src/core/acceptor/reverted_snapshot.ts",
    find: "    ...(isSuperseded ? { location: LOCATION_SUPERSEDED } : {}),\n",
    replace: "",
    why: "An instance that learns of a later relocation stays inactive until the node has relocated back (docs/development/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "votes-with-outdated-copy",
    file: RELOCATION,
    find: "nonVoter: durable.nonVoter || (durable.hadData && peersHaveLeader(ctx.state())),",
    replace: "",
    why: "PostgreSQL may have kept running after its data was copied, so the copy catches up before it votes (docs/development/rejoining.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "checks-only-leaders",
    file: "src/core/view/electability.ts",
    find: "(peer.status.established || peer.status.streaming)",
    replace: "peer.status.established",
    why: "A leader that this instance cannot reach may count another instance (docs/development/rejoining.md#copied-nodes)",
    script: APART,
  },
  {
    name: "casts-deciding-vote",
    file: "src/core/acceptor/reverted_snapshot.ts",
    find: " && !isVoteUnsafe(ctx.state())",
    replace: "",
    why: "A node that may lack WAL that it acknowledged must not represent a quorum (docs/development/rejoining.md#restored-and-foreign-data)",
    script: EARLY,
  },
  {
    name: "relocation-uses-configured-nodes",
    file: RELOCATION,
    find: "  if (durable.hadData && durable.adopting == null && newestTrustedRulesets(ctx.state()) === undefined) return;\n",
    replace: "",
    why: "The configuration of a copy may list fewer nodes than the ruleset in its WAL (docs/development/rejoining.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "follow-sent-to-stale-instance",
    file: "src/core/leader/follow_calls.ts",
    find: "    if (isStaleInstance(ctx.state(), id)) continue;\n",
    replace: "",
    why: "A stale instance may receive Follow before it learns of the relocation (docs/development/rejoining.md#copied-nodes)",
    script: BACK,
  },
];
