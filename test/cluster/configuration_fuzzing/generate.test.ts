import { describe, expect, test } from "vitest";
import type { Catalog } from "./catalog.js";
import { generateWorld } from "./generate.js";
import { readOptions } from "./options.js";
import { compose, literal, type Part, setupStatements } from "./part.js";
import { shrink } from "./shrink.js";

const setting = { category: "Client", unit: null, min_val: null, max_val: null, enumvals: null, boot_val: "on" };
const catalog: Catalog = {
  settings: [
    { ...setting, name: "jit", context: "user", vartype: "bool" },
    {
      ...setting,
      name: "work_mem",
      context: "user",
      vartype: "integer",
      min_val: "64",
      max_val: "9000",
      boot_val: "4096",
    },
    {
      ...setting,
      name: "wal_buffers",
      context: "postmaster",
      vartype: "integer",
      min_val: "-1",
      max_val: "9",
      boot_val: "-1",
    },
  ],
  extensions: ["hstore"],
  libraries: ["auto_explain"],
  locales: [],
};

describe("a generated world", () => {
  const describeParts = (seed: number) => generateWorld(seed, catalog).map(({ description }) => description);

  test("is equal for equal seeds and differs for different seeds", () => {
    expect(describeParts(1)).toEqual(describeParts(1));
    const worlds = Array.from({ length: 50 }, (_, seed) => describeParts(seed).join());
    expect(new Set(worlds).size).toBe(50);
  });

  test("is composed of its parts, and has no settings by default", () => {
    const world = compose([
      { description: "a", preload: "auto_explain", server: { jit: "off" } },
      { description: "b", preload: "pgaudit", names: { database: 'say "hi"' } },
      { description: "c", after: () => [{ sql: "last" }] },
    ]);
    expect(world.server).toEqual({ jit: "off", shared_preload_libraries: "auto_explain,pgaudit" });
    expect(world.initdb).toBeNull();
    const statements = setupStatements(world).map(({ sql }) => sql.trim());
    expect(statements).toContain('create database "say ""hi"""');
    expect(statements.at(-1)).toBe("last");
    expect(compose([]).server).toEqual({});
    expect(literal("it's C:\\x")).toBe("E'it''s C:\\\\x'");
  });
});

test("shrinking finds the smallest failing list among unrelated items", async () => {
  const parts: Part[] = Array.from({ length: 13 }, (_, n) => ({ description: String(n) }));
  let attempts = 0;
  const fails = async (rest: readonly Part[]) => {
    attempts += 1;
    return ["3", "11"].every((what) => rest.some((part) => part.description === what));
  };
  expect((await shrink(parts, fails)).map(({ description }) => description)).toEqual(["3", "11"]);
  expect(attempts).toBeLessThan(40);
  expect((await shrink(parts, fails, 1)).length).toBeGreaterThan(2);
  expect(await shrink(parts, async () => true)).toEqual([]);
});

test("an explicit seed runs once, and --change always selects the same world", () => {
  expect(readOptions(["--seed", "7", "--keep", "2,5"])).toMatchObject({ seed: 7, minutes: 0, keep: [2, 5] });
  expect(readOptions(["--change"])).toEqual(readOptions(["--change"]));
  expect(readOptions(["--change"])).toMatchObject({ minutes: 0, of: expect.arrayContaining(["then: leave"]) });
});
