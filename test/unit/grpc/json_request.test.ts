import { expect, test, vi } from "vitest";
import * as z from "zod";
import { parseRequest } from "../../../src/grpc/wire/json_request.js";
import { WIRE_LIMITS } from "../../../src/grpc/wire/limits.js";

const schema = z.array(z.string());

test.each([
  ["nested", `${"[".repeat(2_000_000)}${"]".repeat(2_000_000)}`],
  ["long", JSON.stringify(Array(500_000).fill(1))],
])("a %s request is refused with the limit, and is not validated", (_, json) => {
  const unused = z.array(z.string());
  const validate = vi.spyOn(unused, "safeParse");
  expect(() => parseRequest(unused, json)).toThrow(String(WIRE_LIMITS.jsonValues));
  expect(validate).not.toHaveBeenCalled();
});

test("a request may carry a large chunk of a file", () => {
  const chunk = "a".repeat(3_000_000);
  expect(parseRequest(schema, JSON.stringify([chunk]))).toEqual([chunk]);
});

test("the error for thousands of wrong values is short", () => {
  expect(() => parseRequest(schema, JSON.stringify(Array(5000).fill(1)))).toThrow(/^.{20,1100}$/);
});
