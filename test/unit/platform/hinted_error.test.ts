import { expect, test } from "vitest";
import { decodeMessage } from "../../../src/core/hints.js";
import { CodedError, errorParts, wrapError } from "../../../src/platform/errors.js";

const error = new CodedError("code", "a", { hint: "b" });

test("the message has the hint, in the format that older versions read", () => {
  expect(error.message).toBe("a. Hint: b.");
  expect(errorParts(error)).toEqual({ reason: "a", hint: "b" });
  expect(decodeMessage(error.message)).toEqual(errorParts(error));
  expect(new CodedError("code", "a", { hint: "b", hintOnOwnLine: true }).message).toBe("a\nHint: b.");
});

test("a wrapped error keeps its hint", () => {
  expect(wrapError("outer", "c: ", error)).toMatchObject({ code: "outer", message: "c: a. Hint: b.", hint: "b" });
});

test("the text of any other error stays complete", () => {
  expect(errorParts(new Error("a. Hint: b."))).toEqual({ reason: "a. Hint: b", hint: undefined });
});
