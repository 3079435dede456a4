import { expect, test } from "vitest";
import { findDestructiveAdvice } from "../../../../tools/lint/destructive_advice.js";

test.each([
  [`"remove this " + "node's entire data_dir"`, 1],
  ['"delete the volume claim data-" + self', 1],
  ['"Hint: clone this node again."', 1],
  ['"start n3 with an empty data_dir"', 1],
  ['"replace the data directory with a new clone"', 1],
  ['"move data_dir aside and keep it"', 0],
  ['"could not remove the data directory"', 0],
])("%s has %i findings", (text, count) => {
  expect(findDestructiveAdvice([{ path: "src/planted.ts", text }])).toHaveLength(count);
});
