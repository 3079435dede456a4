import { expect, test, vi } from "vitest";
import type { BuildContext } from "../../../../src/postgres/clone/built_clone.js";
import type { LocalPostgresOptions } from "../../../../src/postgres/local_options.js";
import { CloneSources } from "../../../../src/postgres/operations/clone_sources.js";

vi.mock("../../../../src/postgres/clone/leader_wal.js", () => ({ inspectLeader: async () => ({}) }));

test("a node that commits wait for reads the repository only after failed clones, and then repeatedly", async () => {
  const list = vi.fn().mockRejectedValue(new Error("unreachable"));
  const start = { dataDir: "/nonexistent/pgdata", repository: { config: { replicas: true }, list } };
  const sources = new CloneSources({ start, isAwaited: () => "yes" } as unknown as LocalPostgresOptions, "clone");
  const context = { leader: { signal: new AbortController().signal } } as BuildContext;
  await sources.build(context, false);
  expect(list).not.toHaveBeenCalled();
  await sources.build(context, true);
  await sources.build(context, true);
  expect(list).toHaveBeenCalledTimes(2);
});
