import { PROBE_PENDING_MS, type ProbeReport } from "../../src/core/messages/probes.js";

/** Parses `connect|flush ok|hangs|fails ERROR`. */
export function parseProbe([probe, outcome, ...error]: readonly string[]): ProbeReport {
  if (probe !== "connect" && probe !== "flush") throw new Error(`unknown probe ${probe}`);
  if (outcome === "ok") return { kind: "probed", probe, result: { kind: "ok" } };
  if (outcome === "hangs") return { kind: "probed", probe, result: { kind: "pending", ms: PROBE_PENDING_MS } };
  if (outcome === "fails") return { kind: "probed", probe, result: { kind: "failed", error: error.join(" ") } };
  throw new Error(`unknown probe outcome ${outcome}`);
}
