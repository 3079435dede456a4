import { expect, test } from "vitest";
import { registerRestore } from "../../../../src/features/restore/command.js";
import { type RestoreStateJson, restoreCommitShape } from "../../../../src/features/restore/schema.js";
import { cli } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";
import { createPeer } from "../../grpc/test_peers.js";

const STATE: RestoreStateJson = {
  node: "n1",
  restore_term: 0,
  is_empty: false,
  leads_term: null,
  copy: {
    id: "a1",
    target: "latest",
    position: { timeline: 2, lsn: "0/3000000" },
    last_commit_at: null,
    shared_lsn: null,
  },
  previous: [],
  database: null,
};

/** Only the sidecar of n1 runs. */
test.for([
  { what: "waits for a starting node", code: "others_away", node: "n1", times: 1, ok: true },
  { what: "stops waiting at --deadline", code: "others_away", node: "n1", times: 1_000, ok: false },
  { what: "does not wait for a node that is down", code: "others_away", node: "n2", times: 1, ok: false },
  { what: "does not wait for an upgrade", code: "earlier_version", node: "n1", times: 1, ok: false },
] as const)("restore --commit $what", async ({ code, node, times, ok }) => {
  const { file, portOf } = await servedCluster();
  const refused = { kind: "refused", refusal: { code, reason: "a state", missing: [node], nextStep: "wait" } } as const;
  let requests = 0;
  const { transport } = createPeer({
    id: "n1",
    port: portOf("n1"),
    peers: [],
    snapshot: () => JSON.stringify(statusOf()),
    rpcs: [{ method: "restoreState", handle: async () => JSON.stringify(STATE) }],
    deliver: async (arrival) => {
      if (arrival.kind !== "commit_restore") return;
      const result = ++requests <= times ? refused : ({ kind: "planned" } as const);
      transport.answer({ kind: "answer_restore", call: arrival.call, result });
    },
  });
  await transport.start();
  const args = ["restore", "--commit", "--dry-run", "--json", "-c", file, "--deadline", times > 1 ? "1s" : "2m"];
  const { stdout } = await cli(args, [registerRestore]);
  expect(restoreCommitShape.parse(JSON.parse(stdout))).toMatchObject({ ok, refusal: ok ? null : { code } });
});
