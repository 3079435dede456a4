import { expect, test } from "vitest";
import { sourcesBelow } from "../../../../tools/lint/sources.js";
import { stateWrites } from "../../../../tools/lint/state_writes.js";

/**
 * Each state field has one owner: the module that writes it. A new field needs an owner here. A second writer needs a
 * reason, because usually it can call the owner instead, or the field belongs to the other module.
 */
const OWNERS: Readonly<Record<string, string>> = {
  acceptor: `durable.divergence volatile.reportedRemoval durable.forceRemoved durable.moved durable.copied durable.conditionalVote durable.location durable.promise durable.promises durable.promotionStarted durable.restoreTerm volatile.catchUp volatile.following
    volatile.pending volatile.lastLoggedUnknownNode durable.removal volatile.restarted`,
  automation: "volatile.automaticActions",
  coordinator:
    "volatile.blocked volatile.lastLoggedBlock volatile.election volatile.phases volatile.possibleSinceMs volatile.nextOp",
  detector:
    "durable.moves durable.sawCluster volatile.suspendDetectionUntilMs volatile.leaderSeenMs volatile.forkProblems volatile.notMember volatile.peers volatile.suspicion volatile.reconnected volatile.leaderHost volatile.work volatile.advanced",
  standby: `durable.bootstrapping durable.hadData durable.joining durable.nonVoter durable.systemIdentifier volatile.rejoin
    postgres.NOT_STREAMING postgres.STOPPED postgres.restartFirst postgres.clone postgres.clonesFailed
    postgres.leaderWal postgres.data postgres.clientAccess
    postgres.failures postgres.fault postgres.finalPosition postgres.postmasterPid postgres.previousDataKept
    postgres.primaryGone postgres.process postgres.receiver postgres.rejoinOptions postgres.restartAtMs
    postgres.retryAtMs postgres.rewindTerm postgres.delay postgres.settings postgres.slotLostInTerm postgres.problems
    postgres.archiveTerm postgres.archived postgres.relay postgres.interlocks
    postgres.unmanaged postgres.findings postgres.room postgres.unreached postgres.tlsOffer postgres.walDamage
    postgres.sql postgres.listener postgres.diskFullSinceMs postgres.listenerRetries postgres.rejectsSinceMs
    postgres.clientPaths postgres.withoutHotStandby postgres.takeover postgres.tail durable.truncatedAt
    postgres.repository postgres.cloneWait postgres.rewindWait postgres.known durable.lostWal durable.discardedCommits
    postgres.clusterSettings postgres.guardModule durable.sortOrder`,
  leader: `volatile.progress leading.catchUpTargets leading.change leading.checkpoint leading.counted leading.displaced leading.establishedMs
    leading.firstRecord leading.lateProposal leading.recordFailure
    leading.flushLsn leading.followRefused leading.followSentMs leading.history leading.invited
    leading.liveIncarnations leading.decidedMarker leading.recalled leading.relays
    leading.number leading.promotedMs leading.quorumLsn leading.refusedSinceMs leading.replaceAtMs leading.effectiveRulesets
    leading.ruleset leading.senders leading.served leading.serving leading.stage leading.subterm leading.sweepAtMs
    leading.syncStandbyNames leading.systemIdentifier leading.voidWritten leading.suspension leading.awaitsPoll`,
  operations:
    "durable.adopting durable.pause durable.stoppedTerm volatile.leaderTransfer volatile.restart volatile.restore",
  retention: "durable.removedNodes durable.settledRestore",
  sidecar_restart: "volatile.backWithinMs volatile.stopping",
  state: "postgres.op volatile.postgres",
  status: "volatile.publishSoon volatile.published volatile.publishedMs",
  polling: "postgres.observing",
  // Event data that is recorded before any state machine runs.
  step: `volatile.lastContactMs volatile.jitter volatile.nowMs volatile.poolers postgres.flushLsn postgres.position postgres.replayLsn
    postgres.rulesets postgres.streaming postgres.receiverBusy postgres.walFrom`,
  term: "postgres.durableReads durable.discardedTerm durable.leaseMs durable.rewindsFrom volatile.leading volatile.lease volatile.stepDownReason volatile.hasLostLease volatile.hasRequestedFence",
};

/**
 * Existing exceptions: modules that write another module's field. Add no entries, and remove those that no longer
 * apply.
 */
const ALSO_WRITTEN_BY: Readonly<Record<string, string>> = {
  // The bootstrap node has data once its first record is written, which only the leader module knows.
  "durable.bootstrapping": "acceptor leader",
  // The recruitment that takes over an adopted server makes its data this node's own.
  "durable.hadData": "acceptor leader",
  "durable.systemIdentifier": "acceptor leader",
  "postgres.unmanaged": "acceptor",
  // Adoption ends with the first ruleset, which each node observes in a different way.
  "durable.adopting": "acceptor standby leader step",
  "durable.nonVoter": "acceptor",
  // Promotion, and reattaching after a sidecar restart, change the server's state without a report from the standby
  // manager.
  "postgres.data": "acceptor leader",
  "postgres.clientAccess": "leader sidecar_restart",
  "postgres.process": "leader sidecar_restart",
  "postgres.postmasterPid": "sidecar_restart step",
  "postgres.receiver": "sidecar_restart",
  "postgres.flushLsn": "standby sidecar_restart",
  "postgres.position": "standby sidecar_restart",
  "postgres.replayLsn": "standby",
  "postgres.walFrom": "standby",
  "postgres.rulesets": "standby leader sidecar_restart",
  "postgres.streaming": "standby sidecar_restart",
  // Stopped replication ends with the leadership, catch-up or restart that required it.
  "postgres.NOT_STREAMING": "operations term",
  "postgres.finalPosition": "acceptor term",
  "postgres.primaryGone": "term",
  "postgres.retryAtMs": "term",
  "postgres.clone": "acceptor",
  "postgres.op": "acceptor step",
  "postgres.failures": "step",
  "postgres.fault": "step",
  "volatile.election": "leader",
  "volatile.following": "sidecar_restart step term",
  "volatile.leaderSeenMs": "acceptor standby leader sidecar_restart",
  "volatile.leading": "standby leader sidecar_restart state",
  "volatile.lease": "leader sidecar_restart status",
  "volatile.nextOp": "state",
  "volatile.pending": "sidecar_restart step",
  "volatile.phases": "leader",
  "volatile.rejoin": "acceptor step",
  "volatile.stopping": "step",
};

test("each state field is written only by its owner and the listed exceptions", () => {
  const listed: Record<string, readonly string[]> = {};
  for (const [module, fields] of Object.entries(OWNERS))
    for (const field of fields.split(/\s+/))
      listed[field] = [module, ...(ALSO_WRITTEN_BY[field]?.split(" ") ?? [])].sort();
  const actual = Object.fromEntries(
    [...stateWrites(sourcesBelow("src/core"))].map(([k, modules]) => [k, [...modules].sort()]),
  );
  expect(actual).toEqual(listed);
});

test("detects a write by another module", () => {
  const planted = {
    path: "src/core/view/planted.ts",
    text: "ctx.set({ lease: null }); updateLeading(ctx, { decidedMarker });",
  };
  expect([...stateWrites([planted])]).toEqual([
    ["volatile.lease", new Set(["view"])],
    ["leading.decidedMarker", new Set(["view"])],
  ]);
});
