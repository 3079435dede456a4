import { expect, expectTypeOf, test } from "vitest";
import type { Blocked } from "../../../src/core/messages/nodes.js";
import type { PoolerProblem } from "../../../src/core/messages/poolers.js";
import type { Problem } from "../../../src/core/messages/postgres_facts.js";
import { isOnlyWarning, misroutesClients, STATUS_CODES } from "../../../src/core/messages/status_codes.js";
import { CORRUPT_PAGES, effectOf, isHarmful, type TakeoverRisk } from "../../../src/core/messages/takeover.js";

test("an undefined code does not compile", () => {
  type Code = (Problem | Blocked | PoolerProblem | TakeoverRisk)["code"];
  expectTypeOf<"disk_full">().toExtend<Code>();
  expectTypeOf<"not_defined">().not.toExtend<Code>();
});

test.for(["of_a_later_version", "constructor"])("the unknown code %s degrades a node, but not a pooler", (code) => {
  expect([isOnlyWarning({ code }), misroutesClients({ code }), effectOf({ code })]).toEqual([false, false, "loss"]);
});

test("a harmful finding of all nodes is a warning, except for corrupt pages", () => {
  const harmful = Object.keys(STATUS_CODES.takeover).filter((code) => isHarmful({ code }));
  expect(harmful.filter((code) => !isOnlyWarning({ code: `${code}_shared` }))).toEqual([CORRUPT_PAGES]);
});

test("no problem of a node has two definitions", () => {
  expect(Object.keys(STATUS_CODES.takeover).filter((code) => code in STATUS_CODES.problem)).toEqual([]);
});
