import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import * as z from "zod";
import { readIntactJsonFile, readJsonFile, writeJsonFile } from "../../../src/platform/json_file.js";

const SCHEMA = z.looseObject({ term: z.number() });
const dir = await mkdtemp(join(tmpdir(), "quorate-json-"));
const path = join(dir, "file.json");
afterAll(() => rm(dir, { recursive: true }));

test("reads what it wrote", async () => {
  const value = { term: 7, newer: true };
  await writeJsonFile(path, value, { user: { name: "", uid: 0, gid: 0, drop: false } });
  expect(await readFile(path, "utf8")).toBe('{"term":7,"newer":true}\n');
  expect(await readJsonFile(path, SCHEMA)).toEqual({ kind: "valid", value });
});

test.each(["", "\0\0", '{"term":', "null", "secret", '{"term":"secret"}'])("%j is damaged", async (content) => {
  await writeFile(path, content);
  const reason = expect.not.stringContaining("secret");
  expect(await readJsonFile(path, SCHEMA)).toEqual({ kind: "damaged", value: null, reason });
  await expect(readIntactJsonFile(path, SCHEMA)).rejects.toThrow(path);
});

test("an unreadable file is not missing", async () => {
  expect(await readJsonFile(join(dir, "none"), SCHEMA)).toEqual({ kind: "missing", value: null });
  expect(await readIntactJsonFile(join(dir, "none"), SCHEMA)).toBeNull();
  await expect(readJsonFile(dir, SCHEMA)).rejects.toMatchObject({ code: "EISDIR" });
  await expect(readIntactJsonFile(dir, SCHEMA)).rejects.toMatchObject({ cause: { code: "EISDIR" } });
});
