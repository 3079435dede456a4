import { expect, test } from "vitest";
import { findHintsInText } from "../../../../tools/lint/hint_fields.js";

test.for([
  ['message.split(". Hint: ")', 1],
  ['message.replace(/ Hint: .*/, "")', 1],
  ['new RegExp("Hint:")', 1],
  ["decodeMessage(error.message)", 1],
  ['new Failure("a", "b. Hint: c.")', 1],
  ['new Error(withHint("b", "c"))', 1],
  ['log.warn(reason + ". Hint: " + hint)', 1],
  ["class Refused extends Failure {}", 1],
  ["class Refused extends TypeError {}", 1],
  ['new Failure("a", "b", { hint: "c" })', 0],
  ["log.warn(withHint(reason, hint))", 0],
  ["class CommandFailed extends Failure {}", 0],
  ["class Connection extends Duplex {}", 0],
] as const)("%s has %i violations", ([text, count]) => {
  expect(findHintsInText([{ path: "src/planted.ts", text }])).toHaveLength(count);
});
