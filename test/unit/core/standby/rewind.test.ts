import { describe, expect, it } from "vitest";
import { chooseRejoinMethod, dataAfterFailure, type RejoinChoiceFacts } from "../../../../src/core/standby/rewind.js";

const FACTS: RejoinChoiceFacts = {
  rejoinOptions: { bytes: 5000, noRewind: null },
  fromBytes: 5000,
  tried: false,
  clonesKeepFailing: false,
  others: "suffice",
  checkpointed: true,
  waitedMs: 0,
  othersWithinMs: 1500,
  checkpointWithinMs: 15_000,
};

const methodFor = (facts: Partial<RejoinChoiceFacts>) => chooseRejoinMethod({ ...FACTS, ...facts });

describe("the rejoin method of a diverged node", () => {
  it("is a rewind if all preconditions hold", () => {
    expect(methodFor({})).toEqual({ method: "rewind" });
    expect(methodFor({ waitedMs: 60_000 })).toEqual({ method: "rewind" });
  });

  const clones: readonly [Partial<RejoinChoiceFacts>, string][] = [
    [{ rejoinOptions: null }, "options_unknown"],
    [{ rejoinOptions: { bytes: null, noRewind: null } }, "size_unknown"],
    [{ rejoinOptions: { bytes: 4999, noRewind: null } }, "small_data"],
    [{ rejoinOptions: { bytes: 5000, noRewind: "there is no pg_rewind" } }, "rewind_unavailable"],
    [{ tried: true }, "rewind_ineffective"],
    [{ others: "too_few" }, "vote_needed"],
    [{ others: "not_yet", waitedMs: 1500 }, "vote_needed"],
    [{ checkpointed: false, waitedMs: 15_000 }, "no_checkpoint"],
  ];
  for (const [facts, code] of clones)
    it(`is a clone because of ${code}: ${JSON.stringify(facts)}`, () => {
      expect(methodFor(facts)).toMatchObject({ method: "clone", code });
    });

  it("is a rewind even for small data if there is no disk space for a clone", () => {
    const options = { bytes: 4999, noRewind: null, noClone: "3 MB are free" };
    expect(methodFor({ rejoinOptions: options })).toEqual({ method: "rewind" });
    expect(methodFor({ rejoinOptions: options, others: "too_few" })).toMatchObject({ method: "clone" });
  });

  it("waits for the checkpoint and for reachable nodes that are not yet streaming", () => {
    expect(methodFor({ checkpointed: false, waitedMs: 14_999 })).toEqual({ method: "wait" });
    expect(methodFor({ others: "not_yet", waitedMs: 1499 })).toEqual({ method: "wait" });
  });
});

describe("the data state after a failed operation", () => {
  it("stays rewind_incomplete after a failed rewind, whichever operation fails next", () => {
    expect(dataAfterFailure("present", "rewind", "present")).toBe("rewind_incomplete");
    expect(dataAfterFailure("rewind_incomplete", "rewind", "present")).toBe("rewind_incomplete");
    expect(dataAfterFailure("rewind_incomplete", "swap", "present")).toBe("rewind_incomplete");
    expect(dataAfterFailure("rewind_incomplete", "swap", "absent")).toBe("absent");
    expect(dataAfterFailure("present", "revoke", "present")).toBe("present");
    expect(dataAfterFailure("wrong_system_id", "revoke", "present")).toBe("wrong_system_id");
  });
});
