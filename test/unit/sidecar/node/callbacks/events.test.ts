import { expect, test } from "vitest";
import type { NodeConfig } from "../../../../../src/config/cluster_config.js";
import { createCallbacks } from "../../../../../src/sidecar/node/callbacks/events.js";

test("a witness runs no role callbacks", () => {
  const commands = { on_role_change: "true", on_start: "true", on_stop: null };
  const of = (witness: boolean) => {
    const node = { id: "n3", data_dir: "/data", witness, callbacks: commands } as unknown as NodeConfig;
    const loop = { state: { durable: { promotionStarted: 0n }, volatile: { leading: null } } };
    return createCallbacks({ node, loop, config: { cluster: "shop" } } as Parameters<typeof createCallbacks>[0]);
  };
  expect([of(false).length, of(true).length]).toEqual([2, 0]);
});
