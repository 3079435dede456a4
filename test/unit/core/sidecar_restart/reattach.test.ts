import { describe, expect, test } from "vitest";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

/** The lease expires while the sidecar is down. */
const CRASH = ["sidecar-dies n1", "advance 2700", "start n1"];
const HOLD_SETTING = "hold pg n1 set_names";

function leaderAfter(...commands: readonly string[]) {
  const world = new ScriptedCluster();
  new Script(world).run(["cluster n1 n2 n3 leases", "start n1 n2 n3", "advance 3000", ...commands].join("\n"));
  return world.machine("n1").loop?.state.volatile;
}

describe("a leader whose sidecar is killed", () => {
  test("twice in a row keeps its term", () => {
    expect(leaderAfter(HOLD_SETTING, ...CRASH, ...CRASH)?.leading).toMatchObject({ term: 2n, suspension: null });
  });

  test("just after a planned restart keeps its term", () => {
    const restart = ["detach n1 18000", "start n1", "advance 10"];
    expect(leaderAfter(HOLD_SETTING, ...restart, ...CRASH)?.leading?.term).toBe(2n);
  });

  describe("while it reverts an external change of synchronous_standby_names", () => {
    const reverting = ["hold report n1 set_names", 'names n1 ANY 1 ("other")', "advance 10"];

    test("applies the setting again, because a walsender may still have another value", () => {
      expect(leaderAfter(...reverting, "sidecar-dies n1", "start n1")).toMatchObject({
        leading: { term: 2n },
        postgres: { op: { what: "set_names" } },
      });
    });

    test("loses its term when the lease expires", () => {
      const { leading } = leaderAfter(...reverting, ...CRASH) ?? expect.unreachable();
      expect(leading?.term).not.toBe(2n);
    });
  });
});
