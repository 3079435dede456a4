import { expect, test } from "vitest";
import { compact } from "../../../../src/core/ruleset/effective_rulesets.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { removalRecords } from "../../../../src/features/quorum_loss/decide/last_copy.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

// To these members, a rehearsal on a snapshot is indistinguishable from a recovery behind a network partition.
test.for([
  { copy: "data_dir", incarnation: "n3-a" },
  { copy: "pgdata", incarnation: "n3-new" },
])("a working quorum stops and keeps its WAL when it reaches an opened copy of $copy", ({ incarnation }) => {
  const world = new ScriptedCluster();
  const script = new Script(world);
  const loopOf = (id: string) => world.machine(id).loop ?? expect.unreachable();
  script.run("cluster n1 n2 n3 leases\nstart n1 n2 n3\nadvance 3000");
  const snapshot = statusOf(loopOf("n3").state);
  script.run("cut n1-n3 n2-n3\nwrite n1 x\nadvance 1000");
  const { position, established } = statusOf(loopOf("n1").state);
  expect(established).toBe(true);

  const survivor = { member: { id: "n3", incarnation, labels: {}, eligible: true }, knownMembers: [], configured: [] };
  const history = { timeline: 3n, ancestors: [{ timeline: 2n, end: snapshot.position.lsn }] };
  const rulesets = compact([...snapshot.rulesets, ...removalRecords(snapshot.rulesets, survivor, history)]);
  const status = { ...snapshot, incarnation, rulesets, promise: 3n, branchPoint: snapshot.position };
  for (const id of ["n1", "n2"]) loopOf(id).deliver({ kind: "peer_status", peer: "n3", status });
  script.run("advance 10000");

  for (const id of ["n1", "n2"])
    expect(loopOf(id).state).toMatchObject({
      durable: { forceRemoved: true, divergence: { kind: "served" } },
      volatile: { leading: null, following: null, postgres: { clientAccess: "closed", position } },
    });
});
