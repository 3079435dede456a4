import { expect, it } from "vitest";
import { checkEveryTransition } from "./between_settings.js";

it("a gate between two settings prevents early commit release while walsenders reload one by one", () => {
  const { unsafe, unsafeWithoutGate } = checkEveryTransition(4);
  expect(unsafe).toEqual([]);
  expect(unsafeWithoutGate).toBeGreaterThan(50);
});
