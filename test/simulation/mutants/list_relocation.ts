import type { Mutant } from "./mutant.js";

const RELOCATION = "src/core/acceptor/relocation.ts";
const NODE = "relocated_node.txt";
const BACK = "relocated_back.txt";
const EARLY = "relocated_from_outdated_copy.txt";
const MOVED_STANDBY = "moved_standby.txt";
const MOVED_LEADER = "moved_leader.txt";
const SUPERVISION = "src/core/view/supervision.ts";
const ELECTED = "relocated_after_election.txt";
const APART = "relocated_during_partition.txt";

/** Guards against duplicate instances of one node (design/rejoining.md#copied-nodes). */
export const RELOCATION_MUTANTS: readonly Mutant[] = [
  {
    name: "relocated-node-votes-immediately",
    file: "src/core/view/self.ts",
    find: '.vote === "full"',
    replace: '.vote === "full" || standingOf(state) === "relocating"',
    why: "A relocated node votes only once no election can succeed with another instance (design/rejoining.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "relocation-not-persisted",
    file: "src/core/state/state.ts",
    find: "peers: peersOnDisk(durable, nowMs)",
    replace: "peers: {}",
    why: "A member persists the relocation of another member (design/rejoining.md#copied-nodes)",
    script: NODE,
  },
  {
    name: "relocation-completes-alone",
    file: RELOCATION,
    find: "  if (!isRelocationConfirmed(ctx.state())) return;\n",
    replace: "",
    why: "A relocated node waits until enough members have recorded it that no election can succeed with another instance (design/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "relocation-completes-without-revocation",
    file: "src/core/view/relocation.ts",
    find: "every((ruleset) => revokes(ruleset, confirmed))",
    replace: "every(() => confirmed.size > 1)",
    why: "A leader that has not learned of the relocation may complete commits with another instance (design/rejoining.md#copied-nodes)",
    script: APART,
  },
  {
    name: "stale-instance-follows",
    file: "src/core/acceptor/acceptor.ts",
    find: '  if (standing === "relocating") {\n',
    replace: "  if (false) {\n",
    why: "A leader would count the acks of a stale instance, and unreachable nodes may elect without it (design/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "stale-instance-stays-active",
    file: "src/core/acceptor/reverted_snapshot.ts",
    find: "    ...(isSuperseded ? { location: LOCATION_SUPERSEDED } : {}),\n",
    replace: "",
    why: "An instance that learns of a later relocation stays inactive until the node has relocated back (design/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "votes-with-outdated-copy",
    file: RELOCATION,
    find: ", conditionalVote: durable.hadData",
    replace: "",
    why: "PostgreSQL may have kept running after its data was copied, so the vote of the copy is conditional (design/rejoining.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "casts-deciding-vote",
    file: "src/core/acceptor/reverted_snapshot.ts",
    find: " && !isVoteUnsafe(ctx.state())",
    replace: "",
    why: "A node that may lack WAL that it acknowledged must not represent a quorum (design/rejoining.md#restored-and-foreign-data)",
    script: "restored_streams_and_lags.txt",
  },
  {
    name: "relocation-uses-configured-nodes",
    file: RELOCATION,
    find: "  if (durable.hadData && durable.adopting == null && newestTrustedRulesets(ctx.state()) === undefined) return;\n",
    replace: "",
    why: "The configuration of a copy may list fewer nodes than the ruleset in its WAL (design/rejoining.md#copied-nodes)",
    script: EARLY,
  },
  {
    name: "follow-sent-to-stale-instance",
    file: "src/core/leader/follow_calls.ts",
    find: "    if (isStaleInstance(ctx.state(), id)) continue;\n",
    replace: "",
    why: "A stale instance may receive Follow before it learns of the relocation (design/rejoining.md#copied-nodes)",
    script: BACK,
  },
  {
    name: "former-server-shares-the-slot",
    file: "src/core/acceptor/start_relocation.ts",
    find: "hasOwnSlot: true",
    replace: "hasOwnSlot: false",
    also: [
      {
        file: "src/core/view/slot_owners.ts",
        find: "leaseAsk?.replicationMs === undefined",
        replace: "leaseAsk !== undefined",
      },
    ],
    why: "The former server of a moved node could take the slot back, and acknowledge commits while the copy votes (design/rejoining.md#copied-nodes)",
    script: MOVED_STANDBY,
  },
  {
    name: "copy-forgets-promises",
    file: RELOCATION,
    find: "  promiseHighestTerm(ctx);\n",
    replace: "",
    why: "The original may have helped to elect a later leader (design/rejoining.md#copied-nodes)",
    script: ELECTED,
  },
  {
    name: "copies-confirm-each-other",
    file: "src/core/view/relocation.ts",
    find: "status.copied !== true",
    replace: "status.copied !== false",
    why: "The originals of two copies may have elected a leader with a third node (design/rejoining.md#copied-nodes)",
    script: ELECTED,
  },
  {
    name: "copy-of-running-leader-votes",
    file: "src/core/proposal/conditional_votes.ts",
    find: "copy.id === writer &&",
    replace: "copy.id === writer && Boolean(0) &&",
    also: [{ file: "src/core/proposal/committed.ts", find: "ruleset.members.length === 1", replace: "Boolean(1)" }],
    why: "A primary that has outlived its copy may have committed with former servers alone (design/rejoining.md#conditional-votes)",
    script: "relocated_outdated_leader.txt",
  },
  {
    name: "copy-grants-ignored",
    file: "src/core/view/peers.ts",
    find: "!reportsVote(peer.status)",
    replace: "!peer.status.voter",
    why: "A leader whose followers are all copies needs their grants until they have caught up (design/rejoining.md#conditional-votes)",
    script: "relocated_standbys_keep_leader.txt",
  },
  {
    name: "copy-never-coordinates",
    file: "src/core/view/self.ts",
    find: ' || rightsOf(standingOf(state)).vote === "conditional"',
    replace: "",
    why: "A moved leader may be the only possible candidate (design/rejoining.md#conditional-votes)",
    script: "relocated_leader_during_pause.txt",
  },
  {
    name: "any-reply-ends-the-lease",
    file: "src/core/coordinator/leases_to_await.ts",
    find: "reply.fencedUntil >= term",
    replace: "term >= TERM_NONE",
    why: "A copy replies under the leader's name while the primary is still running (design/leases.md#leases)",
    script: MOVED_LEADER,
  },
  {
    name: "copy-supervises-the-former-primary",
    file: SUPERVISION,
    find: "state.durable.copied === true || isRelocating(state)",
    replace: "isRelocating(state) && Boolean(0)",
    also: [
      {
        file: SUPERVISION,
        find: "copied === true || (moved !== undefined && !voter)",
        replace: "copied === true && moved !== undefined && !voter",
      },
    ],
    why: "Only the incarnation and location that led can report that a primary has stopped (design/leases.md#leases)",
    script: MOVED_LEADER,
  },
  {
    name: "former-server-keeps-the-name",
    file: "src/core/leader/slots.ts",
    find: " && !mayDisplace(ctx, leading, id)",
    replace: " && !(mayDisplace(ctx, leading, id) && Boolean(0))",
    why: "A server without a sidecar would keep a new incarnation out forever (design/rejoining.md#copied-nodes)",
    script: "moved_without_data.txt",
  },
  {
    name: "former-server-counts-for-new-incarnation",
    file: "src/core/leader/slots.ts",
    find: " !== undefined) displaceServer(ctx, id);",
    replace: " === undefined) displaceServer(ctx, id);",
    why: "The position of the former server would make an empty node a member (design/invariants.md#h8)",
    script: "moved_without_data.txt",
  },
];
