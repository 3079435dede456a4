import type { LogEvent } from "../../src/core/messages/effects.js";

/** Log event fields that contain prose. They are omitted so that rewording a message does not change traces. */
const PROSE_FIELDS = ["reason", "cause"];

/** Formats a log event for a trace, as in `stepped_down term=2 code=lease_expired`. */
export function logEventText({ mark, data }: LogEvent): string {
  const fields = Object.entries(data).filter(([key]) => !PROSE_FIELDS.includes(key));
  return [mark, ...fields.map(([key, value]) => `${key}=${valueText(value)}`)].join(" ");
}

function valueText(value: LogEvent["data"][string]): string {
  if (Array.isArray(value)) return `[${value.join(" ")}]`;
  return typeof value === "string" && /^$|\s/.test(value) ? `'${value}'` : String(value);
}
