import { expect, test } from "vitest";
import { withProgress } from "../../../../../src/features/migration/command/verify.js";
import { verifiedText } from "../../../../../src/features/migration/text.js";

async function printedProgress(isTTY: boolean): Promise<string> {
  let text = "";
  const write = (more: string) => {
    text += more;
  };
  await withProgress({ isTTY, columns: 200, write }, async ({ progress, report }) => {
    progress({ table: "public.\u001b[2Jorders", bytes: 50 * 2 ** 20, total: 100 * 2 ** 20 });
    report("waiting");
  });
  return text;
}

test("progress is redrawn on a terminal and printed as lines elsewhere, with control characters escaped", async () => {
  const [line = "", ...rest] = (await printedProgress(false)).split("\n");
  expect(line).toMatch(/50 %.*public\.\\u001b\[2Jorders/);
  expect(rest).toEqual(["waiting", ""]);
  expect((await printedProgress(true)).split("\r\u001b[K")).toEqual(["", line, "waiting\n", ""]);
});

test("the report names key ranges and the tables that were not compared", { tags: ["wording"] }, () => {
  const ranges = [
    { first: ["17"], last: ["17"], source_rows: 1, target_rows: 1 },
    { first: ["20"], last: ["29"], source_rows: 10, target_rows: 0 },
  ];
  const orders = { database: "shop", table: "public.orders", source_rows: 50, target_rows: 40, key: ["id"] };
  const text = verifiedText({
    outcome: "different",
    publisher: "source",
    tables: 2,
    rows: 60,
    bytes: 0,
    differences: [{ ...orders, ranges, more_ranges: 3 }],
    skipped: [{ database: "shop", table: "public.scratch", code: "unlogged", reason: "unlogged" }],
  });
  expect(text.split("\n").slice(0, -1)).toEqual([
    "differs: public.orders in database shop (rows: 50 on the source, 40 on the target)",
    "  (id) = (17): different values",
    "  (id) from (20) to (29): rows: 10 on the source, 0 on the target",
    "  and 3 more ranges",
    "not compared: public.scratch in database shop: unlogged",
  ]);
});
