import { expect, test } from "vitest";
import { findHintsInText } from "../../../../tools/lint/hint_fields.js";

test.for([
  ['message.split(". Hint: ")', 1],
  ['message.replace(/ Hint: .*/, "")', 1],
  ['new RegExp("Hint:")', 1],
  ["decodeMessage(error.message)", 1],
  ['new CodedError("a", "b. Hint: c.")', 1],
  ['new CodedError("a", "b", { hint: "c" })', 0],
  ['print([reason, hint].join(". Hint: ").replace("a", "b"))', 0],
] as const)("%s has %i violations", ([text, count]) => {
  expect(findHintsInText([{ path: "src/planted.ts", text }])).toHaveLength(count);
});
