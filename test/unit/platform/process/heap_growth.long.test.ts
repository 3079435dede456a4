import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const MODULE = new URL("../../../../src/platform/process/heap_growth.ts", import.meta.url).href;
const SMALL_MB = 4;

/** Makes the young generation grow, keeps allocating after the start, and prints the size. */
const SCRIPT = `
import { setImmediate } from "node:timers/promises";
import { getHeapSpaceStatistics } from "node:v8";
import { limitHeapGrowth, shrinkHeapAfterStart } from "${MODULE}";
const kept = [];
const allocate = (count) => { for (let i = 0; i < count; i++) kept[i] = JSON.parse('{"n":1}'); };
const youngMb = () => getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space").space_size / 2 ** 20;
allocate(5e5);
limitHeapGrowth();
const timers = [];
globalThis.setTimeout = (run) => ({ unref: () => timers.push(run) });
shrinkHeapAfterStart();
timers[0]();
for (let i = 0; i < 10_000 && youngMb() > ${SMALL_MB}; i++) await setImmediate(allocate(1000));
console.log(youngMb());
`;

async function youngMb(...options: readonly string[]): Promise<number> {
  const args = [...options, "--gc-memory-reducer-start-delay-ms=10", "--input-type=module", "--eval", SCRIPT];
  return Number.parseFloat((await promisify(execFile)(process.execPath, args)).stdout);
}

test("after the start, the young generation of a busy process shrinks", async () => {
  expect(await youngMb()).toBeLessThanOrEqual(SMALL_MB);
});

test("it keeps its size if the user has chosen how the heap grows", async () => {
  expect(await youngMb("--heap-growing-percent=30")).toBeGreaterThan(SMALL_MB);
});
