import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { findConflictingName, isNodeName, nameInPostgres } from "../../../../src/core/ruleset/node_names.js";
import { followerOfSlot, slotName, usesOwnSlot } from "../../../../src/postgres/replication/slots.js";

const incarnation = "8f3a09c2-b71d-4e5f-9a0b-1c2d3e4f5a6b";

describe("slot name of a node", () => {
  test.each([
    ["n2", "quorate_n2_8f3a09c2b71d4e"],
    ["pg-node-1", "quorate_pg_node_1_8f3a09c2b71d4e"],
    ["pg_node_1", "quorate_pg_node_1_8f3a09c2b71d4e"],
    ["DB1", "quorate_db1_8f3a09c2b71d4e"],
    ["db1.example.org", "quorate_db1_example_org_8f3a09c2b71d4e"],
  ])("%s maps to %s", (id, name) => {
    expect(slotName({ id, incarnation: incarnation.replaceAll("-", "") })).toBe(name);
  });

  test("is valid in PostgreSQL and unique among nodes that can be in the same cluster", async () => {
    const id = fc.stringMatching(/^[A-Za-z][A-Za-z0-9_.-]{0,39}$/);
    await fc.assert(
      fc.property(id, id, (a, b) => {
        expect(isNodeName(a)).toBe(true);
        expect(slotName({ id: a, incarnation })).toMatch(/^[a-z0-9_]{1,63}$/);
        const same = slotName({ id: a, incarnation }) === slotName({ id: b, incarnation });
        expect(same).toBe(a === b || findConflictingName(a, [b]) !== undefined);
      }),
      { seed: 13 },
    );
  });

  test("differs for each relocation, and is still recognized as the node's", () => {
    const node = { id: "n2", incarnation: "8f3a09c2b71d4e5f" };
    const names = [undefined, "1/a", "1/b", "2/a"].map((relocation) => slotName({ ...node, relocation }));
    expect(new Set(names).size).toBe(4);
    // Sidecars of different versions must derive the same name.
    expect(names[1]).toBe("quorate_n2_8f3a09bf1d9877");
    for (const name of names) expect([followerOfSlot(name), usesOwnSlot("n2@7", name)]).toEqual(["n2", true]);
  });

  test("is unchanged for every node name that older versions accepted", async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[a-z][a-z0-9-]{0,39}$/), (id) => {
        expect(nameInPostgres(id)).toBe(id.replaceAll("-", "_"));
      }),
      { seed: 13 },
    );
  });
});
