import type { Note } from "../../src/core/messages/effects.js";

/** The fields of log events that hold sentences. Traces must not change when a message is reworded. */
const PROSE_FIELDS = ["reason", "cause"];

/** A log event in a trace: its name and its fields, as in `stepped_down term=2 code=lease_expired`. */
export function noteText({ mark, data }: Note): string {
  const fields = Object.entries(data).filter(([key]) => !PROSE_FIELDS.includes(key));
  return [mark, ...fields.map(([key, value]) => `${key}=${valueText(value)}`)].join(" ");
}

function valueText(value: Note["data"][string]): string {
  if (Array.isArray(value)) return `[${value.join(" ")}]`;
  return typeof value === "string" && /^$|\s/.test(value) ? `'${value}'` : String(value);
}
