import { expect, it } from "vitest";
import { lookUp, withEntry } from "../../../src/core/lookup.js";

it("withEntry accepts any key, including inherited property names, and does not modify its input", () => {
  for (const name of ["n1", "constructor", "__proto__"]) {
    const once = withEntry({ n2: 1 }, name, 2);
    const twice = withEntry(once, name, 3);
    expect([lookUp(once, name), lookUp(twice, name), lookUp(twice, "n2")]).toEqual([2, 3, 1]);
    expect(Object.keys(twice)).toEqual(["n2", name]);
  }
});
