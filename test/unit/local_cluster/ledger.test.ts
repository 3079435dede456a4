import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ledgerLineShape } from "../../../src/json_output/schemas.js";
import { Ledger } from "../../../src/local_cluster/ledger.js";
import { tempDir } from "../../support/temp_dir.js";

describe("ledger", () => {
  test("every outcome is written as one line and counted", async () => {
    const path = join(await tempDir(), "ledger.jsonl");
    const ledger = new Ledger(path);
    ledger.record(1, "acked", 1000.12345);
    ledger.record(3, "unknown", 1001);
    ledger.record(2, "refused", 1002);
    expect(ledger.counts()).toEqual({ acked: 1, refused: 1, unknown: 1 });
    expect(ledger.highest()).toBe(3);
    await ledger.close();
    const lines = (await readFile(path, "utf8"))
      .trimEnd()
      .split("\n")
      .map((line): unknown => JSON.parse(line));
    for (const line of lines) ledgerLineShape.parse(line);
    expect(lines).toEqual([
      { n: 1, outcome: "acked", at_ms: 1000.123 },
      { n: 3, outcome: "unknown", at_ms: 1001 },
      { n: 2, outcome: "refused", at_ms: 1002 },
    ]);
  });

  test("a write error fails the demo, because a partial ledger would give a wrong result", async () => {
    const ledger = new Ledger(join(await tempDir(), "no", "such", "directory"));
    ledger.record(1, "acked", 1);
    await expect(ledger.close()).rejects.toThrow(/ENOENT/);
  });
});

test("a ledger without a file keeps the times of acknowledgements, and a snapshot omits later writes", async () => {
  const ledger = new Ledger();
  ledger.record(1, "acked", 1_000);
  const snapshot = ledger.snapshot();
  ledger.record(2, "refused", 1_300);
  ledger.record(3, "acked", 1_400);
  await ledger.close();
  expect(ledger.ackTimesMs).toEqual([1_000, 1_400]);
  expect([snapshot.get("acked"), snapshot.get("refused")]).toEqual([[1], []]);
});
