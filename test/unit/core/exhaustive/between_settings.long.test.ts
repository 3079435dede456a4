import { expect, it } from "vitest";
import { checkEveryTransition } from "./between_settings.js";

it("a gate prevents early commit release for every membership of up to five nodes in three zones", () => {
  const { switches, unsafe, unsafeWithoutGate } = checkEveryTransition(5);
  process.stdout.write(`${switches} transitions, ${unsafeWithoutGate} of them unsafe without a gate\n`);
  expect(unsafe).toEqual([]);
  expect(unsafeWithoutGate).toBeGreaterThan(1000);
}, 300_000);
