import { expect, test, vi } from "vitest";
import type { Peer, State } from "../../../../src/core/state/state.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { registerRestore } from "../../../../src/features/restore/command.js";
import { type RestoreStateJson, restoreCommitShape } from "../../../../src/features/restore/schema.js";
import { CommitRequests } from "../../../../src/features/restore/service/commit/requests.js";
import { cli } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf as clusterStatus } from "../../cli/statuses.js";
import { createPeer } from "../../grpc/test_peers.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";

// The leader's report never changes here, so the sidecar need not wait for it.
vi.mock("../../../../src/platform/polling.js", async (original) => ({
  ...(await original<object>()),
  pollUntil: async (_deadline: unknown, _intervalMs: number, condition: () => boolean) => condition(),
}));

const WITH_COPY: RestoreStateJson = {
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

/** The state of n1, whose leader n2 has last reported `isMigrating`. */
function followerState(isMigrating: boolean | undefined, connected: boolean): State {
  const state = freshState();
  const status = { ...statusOf(freshState("n2")), established: true, interlocks: { isMigrating } };
  const n2: Peer = { id: "n2", status, connected, lost: null, electingSinceMs: 0, seen: null, lostPromise: false };
  return { ...state, volatile: { ...state.volatile, peers: { n2 } } };
}

/** Runs a dry run against a sidecar that has no other objection. Returns the exit code and the refusal. */
async function commit(state: State, ...flags: string[]) {
  const committer = { check: async () => null, sources: { copies: { ready: () => null } }, options: { start: {} } };
  const requests = new CommitRequests(
    { state } as never,
    committer as never,
    () => null,
    {} as never,
    { add: (job) => job },
    new AbortController().signal,
  );
  const { file, portOf } = await servedCluster();
  const { transport } = createPeer({
    id: "n1",
    port: portOf("n1"),
    peers: [],
    snapshot: () => JSON.stringify(clusterStatus()),
    rpcs: [{ method: "restoreState", handle: async () => JSON.stringify(WITH_COPY) }],
    deliver: async (arrival) => {
      if (arrival.kind !== "commit_restore") return;
      const checked = await requests.check(arrival.request);
      transport.answer({
        kind: "answer_restore",
        call: arrival.call,
        result: "refusal" in checked ? { kind: "refused", refusal: checked.refusal } : { kind: "planned" },
      });
    },
  });
  await transport.start();
  const { code, stdout } = await cli(
    ["restore", "--commit", "--dry-run", "--json", "-c", file, ...flags],
    [registerRestore],
  );
  return [code, restoreCommitShape.parse(JSON.parse(stdout)).refusal?.code ?? null];
}

const ACCEPTED = [0, null];
const MIGRATING = [4, "migration_under_way"];

test.each([
  ["has not checked for a migration", undefined, true, [4, "not_possible"], ACCEPTED],
  ["reports a migration", true, true, MIGRATING, MIGRATING],
  ["reports none", false, true, ACCEPTED, ACCEPTED],
  ["is down and had not checked", undefined, false, ACCEPTED, ACCEPTED],
  ["is down and had reported a migration", true, false, MIGRATING, MIGRATING],
])("restore --commit if the leader %s", async (_, isMigrating, connected, byDefault, withFlag) => {
  const state = followerState(isMigrating, connected);
  expect(await commit(state)).toEqual(byDefault);
  expect(await commit(state, "--assume-no-migration")).toEqual(withFlag);
});
