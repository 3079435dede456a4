import { expect, test, vi } from "vitest";
import type { Cluster } from "../../../../../../src/admin_client/context.js";
import type { CliContext } from "../../../../../../src/cli/context.js";
import { saveLostCommits } from "../../../../../../src/features/quorum_loss/command/lost/save.js";
import { rejoin } from "../../../../../../src/features/quorum_loss/command/rejoin/rejoin.js";
import { askNode } from "../../../../../../src/features/quorum_loss/command/rejoin/requests.js";

vi.mock("../../../../../../src/features/quorum_loss/command/lost/save.js");
vi.mock("../../../../../../src/features/quorum_loss/command/rejoin/requests.js", () => ({
  fetchLeader: async () => ({ leader: { id: "b1" } }),
  askNode: vi.fn(async () => ({ state: { incarnation: "new", old_data: ["pgdata.force_removed.old"] } })),
}));
vi.mock("../../../../../../src/features/quorum_loss/command/rejoin/catch_up.js", () => ({
  catchUp: async () => ({ id: "b1" }),
  RESUME_HINT: "",
}));
vi.mock("../../../../../../src/features/quorum_loss/command/rejoin/plan.js", () => ({
  planRejoin: async () => ({
    nodes: [
      {
        node: { id: "a1", witness: false },
        state: { incarnation: "old", is_force_removed: true, old_data: [] },
        steps: ["renew", "discard", "join"],
      },
    ],
    remaining: [],
    cloneBytes: 0,
    change: null,
  }),
}));

test("--discard-old-data renews a node whose report is incomplete, but deletes nothing and fails", async () => {
  vi.mocked(saveLostCommits).mockResolvedValue([{ node: "a1", directory: "lost", transactions: 1, complete: false }]);
  const context = { stderr: { write: () => true } } as unknown as CliContext;
  const options = { nodes: [], cause: "", discardOldData: true, yes: true, waitMs: 0, output: "json" as const };
  await expect(rejoin(context, {} as Cluster, options)).rejects.toMatchObject({ code: "loss_not_saved" });
  expect(new Set(vi.mocked(askNode).mock.calls.map(([, , { action }]) => action))).toEqual(new Set(["renew"]));
});
