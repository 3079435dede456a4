import { expect, test } from "vitest";
import { announceConsequences } from "../../../../../src/features/settings/command/consequences.js";
import { document, withBlocks } from "../../../config/shared_block.js";

async function announced(given: { witness?: boolean; reload?: boolean; commit?: string; restart?: string[] }) {
  const { witness = false, reload = false, commit = "on", restart = [] } = given;
  const { node } = await withBlocks({});
  const automatic = { reload, membership: false, zone: false };
  const config = { nodes: [node, { ...node, id: "other", witness }], automatic };
  const kinds: string[] = [];
  const session = { config, warn: () => void kinds.push("warning"), report: () => void kinds.push("notice") };
  announceConsequences(session, document({ settings: { synchronous_commit: commit } }), [{ needs_restart: restart }]);
  return kinds;
}

test("remote_apply causes a warning only in a cluster with a witness", async () => {
  expect(await announced({ witness: true, commit: "remote_apply" })).toEqual(["warning"]);
  expect(await announced({ commit: "remote_apply" })).toEqual([]);
  expect(await announced({ witness: true })).toEqual([]);
});

test("a restart is announced only if automatic.reload will perform it", async () => {
  expect(await announced({ reload: true, restart: ["shared_buffers"] })).toEqual(["notice"]);
  expect(await announced({ restart: ["shared_buffers"] })).toEqual([]);
  expect(await announced({ reload: true })).toEqual([]);
});
