import { expect, test } from "vitest";
import { sourcesBelow } from "./sources.js";
import { stateWrites } from "./state_writes.js";

/**
 * Each part of the state has one owner, the room that writes it. A new field needs an owner here. A second writer needs a
 * reason: the owner can mostly be asked to do it, or the field belongs to the other room.
 */
const OWNERS: Readonly<Record<string, string>> = {
  acceptor: `durable.givenUp durable.moved durable.place durable.promise durable.promises durable.promotionStarted volatile.catchUp volatile.following
    volatile.pending volatile.strangerNoted`,
  coordinator:
    "volatile.blocked volatile.blockedNoted volatile.election volatile.phases volatile.possibleSinceMs volatile.nextOp",
  detector:
    "durable.moves durable.sawCluster volatile.deafUntilMs volatile.leaderSeenMs volatile.notInCohort volatile.peers volatile.suspicion",
  keeper: `durable.founding durable.hadData durable.joining durable.nonVoter durable.systemIdentifier volatile.rejoin
    postgres.NOT_STREAMING postgres.STOPPED postgres.afresh postgres.clone postgres.clonesFailed postgres.data postgres.door
    postgres.failures postgres.fault postgres.finalPosition postgres.postmasterPid postgres.previousDataKept
    postgres.primaryGone postgres.process postgres.receiver postgres.rejoinOptions postgres.restartAtMs
    postgres.retryAtMs postgres.rewindTerm postgres.settings postgres.slotLostInTerm postgres.troubles
    postgres.unadopted postgres.findings postgres.room postgres.unreached postgres.walDamage`,
  leader: `volatile.progress leading.catchUpTargets leading.change leading.checkpoint leading.counted leading.establishedMs
    leading.firstRecord leading.flushLsn leading.followRefused leading.followSentMs leading.history leading.invited
    leading.liveIncarnations leading.mark
    leading.number leading.promotedMs leading.quorumLsn leading.refusedSinceMs leading.replaceAtMs leading.rulesInForce
    leading.ruleset leading.senders leading.served leading.serving leading.stage leading.subterm leading.sweepAtMs
    leading.syncStandbyNames leading.systemIdentifier leading.voidWritten`,
  orders: "durable.adopting durable.pause volatile.leaderTransfer volatile.restart",
  sidecar_restart: "volatile.backWithinMs volatile.stopping",
  state: "postgres.op volatile.postgres",
  status: "volatile.publishSoon volatile.published volatile.publishedMs",
  observe_pace: "postgres.observing",
  // What an event brings, noted before any machine runs.
  step: `volatile.heardMs volatile.jitter volatile.nowMs volatile.poolers postgres.flushLsn postgres.position postgres.replayLsn
    postgres.rulesets postgres.streaming postgres.receiverBusy postgres.walFrom`,
  term: "durable.leaseMs volatile.leading volatile.lease volatile.leftWhy",
};

/** Rooms that write what another room owns, as it is today. None may come to it; one that has ended is taken out. */
const ALSO_WRITTEN_BY: Readonly<Record<string, string>> = {
  // The founder of a cluster has data as soon as its first record is written, which only the leader knows.
  "durable.founding": "acceptor leader",
  // The recruitment that takes an adopted Postgres over makes its data this node's own.
  "durable.hadData": "acceptor leader",
  "durable.systemIdentifier": "acceptor leader",
  "postgres.unadopted": "acceptor",
  // An adoption ends with the first ruleset, which each node sees in another way.
  "durable.adopting": "acceptor keeper leader step",
  "durable.nonVoter": "acceptor",
  // A promotion, and a Postgres that a restarted sidecar goes on with, change what runs without a report of the keeper.
  "postgres.data": "acceptor leader",
  "postgres.door": "leader sidecar_restart",
  "postgres.process": "leader sidecar_restart",
  "postgres.postmasterPid": "sidecar_restart step",
  "postgres.receiver": "sidecar_restart",
  "postgres.flushLsn": "keeper sidecar_restart",
  "postgres.position": "keeper sidecar_restart",
  "postgres.replayLsn": "keeper",
  "postgres.walFrom": "keeper",
  "postgres.rulesets": "keeper leader sidecar_restart",
  "postgres.streaming": "keeper sidecar_restart",
  // A standstill ends with the office, the catch-up or the restart that needed it.
  "postgres.NOT_STREAMING": "orders term",
  "postgres.finalPosition": "acceptor term",
  "postgres.primaryGone": "term",
  "postgres.retryAtMs": "term",
  "postgres.clone": "acceptor",
  "postgres.op": "acceptor step",
  "postgres.failures": "step",
  "postgres.fault": "step",
  "volatile.election": "leader",
  "volatile.following": "sidecar_restart step term",
  "volatile.leaderSeenMs": "acceptor keeper leader sidecar_restart",
  "volatile.leading": "keeper leader sidecar_restart state",
  "volatile.lease": "leader sidecar_restart status",
  "volatile.nextOp": "state",
  "volatile.pending": "sidecar_restart step",
  "volatile.phases": "leader",
  "volatile.rejoin": "acceptor step",
  "volatile.stopping": "step",
};

test("each part of the state is written by its owner, and by no new room", () => {
  const listed: Record<string, readonly string[]> = {};
  for (const [room, fields] of Object.entries(OWNERS))
    for (const field of fields.split(/\s+/))
      listed[field] = [room, ...(ALSO_WRITTEN_BY[field]?.split(" ") ?? [])].sort();
  const found = Object.fromEntries(
    [...stateWrites(sourcesBelow("src/core"))].map(([k, rooms]) => [k, [...rooms].sort()]),
  );
  expect(found).toEqual(listed);
});

test("a write by another room is seen", () => {
  const planted = {
    path: "src/core/view/planted.ts",
    text: "ctx.set({ lease: null }); updateLeading(ctx, { mark });",
  };
  expect([...stateWrites([planted])]).toEqual([
    ["volatile.lease", new Set(["view"])],
    ["leading.mark", new Set(["view"])],
  ]);
});
