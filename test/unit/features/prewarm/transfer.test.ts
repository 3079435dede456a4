import { expect, test } from "vitest";
import { fetchList, partOf } from "../../../../src/features/prewarm/service/transfer.js";

const LIST = { id: "a", pages: 3, parts: ["1", "2", "3"] };

test("transfers a list once", async () => {
  expect(await fetchList(async (request) => partOf(LIST, request), null)).toEqual(LIST);
  expect(await fetchList(async (request) => partOf(LIST, request), LIST)).toBe(LIST);
});

test("never mixes the parts of two lists", async () => {
  const result = await fetchList(async (request) => partOf({ ...LIST, id: String(request.part) }, request), null);
  expect(result).toEqual({ kind: "pending" });
});
