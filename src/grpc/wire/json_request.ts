import type { ZodType } from "zod";
import { WIRE_LIMITS } from "./limits.js";

const ISSUES_SHOWN = 5;
const ISSUE_CHARS_MAX = 200;

/** @throws Error with a short message, however large or wrong the request is. */
export function parseRequest<Request>(schema: ZodType<Request>, json: string): Request {
  const { jsonValues } = WIRE_LIMITS;
  if (!json.matchAll(/[[{,]/g).drop(jsonValues).next().done)
    throw new Error(`the request is too large: it has more than ${jsonValues} JSON values`);
  const { data, success, error } = schema.safeParse(JSON.parse(json), { jitless: true });
  if (success) return data;
  const issues = error.issues
    .slice(0, ISSUES_SHOWN)
    .map(({ path, message }) => `${path.join(".") || "request"}: ${message}`.slice(0, ISSUE_CHARS_MAX));
  throw new Error(`invalid request: ${issues.join("; ")}`);
}
