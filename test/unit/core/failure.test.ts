import { expect, test } from "vitest";
import { errorCodeOf, Failure, withHint } from "../../../src/core/failure.js";
import { decodeMessage } from "../../../src/core/hints.js";
import { errorParts, wrapError } from "../../../src/platform/errors.js";

const error = new Failure("code", "a", { hint: "b" });

test("the message has the hint, in the format that older versions read", () => {
  expect(error.message).toBe("a. Hint: b.");
  expect(errorParts(error)).toEqual({ reason: "a", hint: "b" });
  expect(decodeMessage(error.message)).toEqual(errorParts(error));
  expect(new Failure("code", "a", { hint: "b", layout: "own_line" }).message).toBe("a\nHint: b.");
});

test("a wrapped error keeps its hint", () => {
  expect(wrapError("outer", "c: ", error)).toMatchObject({ code: "outer", message: "c: a. Hint: b.", hint: "b" });
});

test("the text of any other error stays complete", () => {
  expect(errorParts(new Error("a. Hint: b."))).toEqual({ reason: "a. Hint: b", hint: undefined });
});

test("each layout separates the hint from the reason", () => {
  expect(withHint("a.", "b")).toBe("a. Hint: b.");
  expect(withHint("a", "b", "open")).toBe("a. Hint: b");
  expect(withHint("a.", undefined)).toBe("a.");
});

test("only a failure's code in lower case is reported", () => {
  const thrown = [error, new Failure("INTERNAL", "a"), Object.assign(new Error("a"), { code: "ENOENT" }), "a"];
  expect(thrown.map((each) => errorCodeOf(each, "fallback"))).toEqual(["code", "fallback", "fallback", "fallback"]);
});
