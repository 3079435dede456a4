import { expect, it } from "vitest";
import { initialDurable } from "../../../../src/core/state/durable.js";
import { durableCodec } from "../../../../src/sidecar/state_files/durable_codec.js";
import { STATE_FORMAT } from "../../../../src/sidecar/state_files/state_format.js";
import { checkContinuity } from "../../../simulation/replay/steps.js";

it("a replayed run must continue from the state that the previous run persisted", () => {
  const onDisk = initialDurable("shop", "n1", "8fc5602aab9823e1");
  const before = { steps: 1, problem: null, onDisk, inFlight: null };
  const read = durableCodec.decode(durableCodec.encode(onDisk), STATE_FORMAT);
  expect(checkContinuity(before, false, read)).toBeNull();
  expect(checkContinuity(before, false, { ...read, hadData: true })).toContain('"hadData":true');
});
