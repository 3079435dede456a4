import { expect, test } from "vitest";
import type { TakeoverCode } from "../../../../../src/core/messages/status_codes.js";
import type { Takeover } from "../../../../../src/core/messages/takeover.js";
import type { State } from "../../../../../src/core/state/state.js";
import {
  allLostSlots,
  requireAlike,
  requireEqualExtensions,
  requireFit,
} from "../../../../../src/features/upgrade/service/compare_nodes.js";

const withCode = (code: string) => expect.objectContaining({ code });
const CHECK = {
  kind: "checked",
  role: "data",
  node: "n1",
  version: "18.1",
  format: { data_checksums: 0, block_size: 8192 },
} as const;

test.for([
  ["versions_differ", { version: "18.2" }],
  ["formats_differ", { format: { ...CHECK.format, data_checksums: 1 } }],
  ["formats_differ", { format: { ...CHECK.format, block_size: 4096 } }],
] as const)("%s: %j is refused unless all nodes have it", ([code, difference]) => {
  const other = { ...CHECK, ...difference };
  expect(() => requireAlike([CHECK, other])).toThrow(withCode(code));
  expect(() => requireAlike([other, other])).not.toThrow();
});

test("the copy of a slot is not listed again", () => {
  expect(allLostSlots(["slot a"], [{ ...CHECK, lost_slots: ["slot a", "slot b"] }])).toEqual([
    "slot a",
    "slot b on n1",
  ]);
});

test("an extension's package is refused if it is too old on only some nodes", () => {
  const compare =
    (...versions: string[]) =>
    () =>
      requireEqualExtensions(
        versions.map((available) => ({
          kind: "tried",
          node: "n",
          stage_ms: 0,
          outdated_extensions: [{ database: "d", name: "e", version: "1.9", available }],
        })),
      );
  expect(compare("1.10", "1.8")).toThrow(withCode("extension_outdated"));
  expect(compare("1.10", "1.11")).not.toThrow();
  expect(compare("1.8", "1.8")).not.toThrow();
});

test("an unfit or unchecked member is refused, and a fault of all is a warning", () => {
  const fit = { risks: [], collations: [], isComplete: true };
  const having = (code: TakeoverCode, isShared = false) => ({ ...fit, risks: [{ code, subject: "", isShared }] });
  const check = (published: Takeover, takeover: Takeover) => {
    const volatile = { postgres: { takeover: { published } }, peers: { n2: { status: { takeover } } } };
    return requireFit({ config: { self: "n1" }, volatile } as unknown as State, ["n1", "n2"]);
  };
  expect(() => check(having("corrupt_pages"), fit)).toThrow(withCode("node_unfit"));
  expect(() => check(fit, having("collation_mismatch"))).toThrow(withCode("node_unfit"));
  expect(() => check(fit, { ...fit, isComplete: false })).toThrow(withCode("node_unchecked"));
  expect(check(fit, having("logical_slot_unconsumed"))).toEqual([]);
  expect(check(having("collation_mismatch", true), having("collation_mismatch", true))).toHaveLength(1);
});
