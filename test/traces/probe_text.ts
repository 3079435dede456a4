import type { PostgresReport } from "../../src/core/messages/postgres.js";
import { PROBE_PENDING_MS, type ProbeReport, type StarvationReport } from "../../src/core/messages/probes.js";

/** Parses `connect|flush ok|hangs|late|behind-checkpoint|fails ERROR`. */
export function parseProbe([probe, outcome, ...error]: readonly string[]): ProbeReport {
  if (probe !== "connect" && probe !== "flush") throw new Error(`unknown probe ${probe}`);
  if (outcome === "ok") return { kind: "probed", probe, result: { kind: "ok" } };
  if (outcome === "hangs") return { kind: "probed", probe, result: { kind: "pending", ms: PROBE_PENDING_MS } };
  if (outcome === "late")
    return { kind: "probed", probe, result: { kind: "pending", ms: PROBE_PENDING_MS, answeredLate: true } };
  if (outcome === "behind-checkpoint")
    return { kind: "probed", probe, result: { kind: "pending", ms: PROBE_PENDING_MS, duringCheckpoint: true } };
  if (outcome === "fails") return { kind: "probed", probe, result: { kind: "failed", error: error.join(" ") } };
  if (outcome === "needs-restart")
    return { kind: "probed", probe, result: { kind: "failed", error: "", needsRestart: true } };
  throw new Error(`unknown probe outcome ${outcome}`);
}

/**
 * Parses `-n1 +n2`: the probe of n1 has failed, and that of n2 has passed. `!n1` is a login error, `~n1` partial, `%n1` a disk fault.
 * `http-n1` and `http+n2` are health checks.
 */
export function parsePaths(words: readonly string[]): PostgresReport {
  const nodes = (sign: string) => words.filter((word) => word.startsWith(sign)).map((word) => word.slice(sign.length));
  const failed = ["-", "!", "~"].flatMap((sign) =>
    nodes(sign).map((node) => ({ node, error: "", failsLogin: sign === "!", isPartial: sign === "~" })),
  );
  const disks = nodes("%").map((node) => ({ node, error: "", failsLogin: false, isDiskFault: true }));
  const paths = { failed: [...failed, ...disks], passed: nodes("+") };
  const healthChecks = { failed: nodes("http-"), passed: nodes("http+"), error: "" };
  return { kind: "client_paths_observed", paths: nodes("http").length === 0 ? paths : { ...paths, healthChecks } };
}

export function parseStarvation([work]: readonly string[]): StarvationReport {
  if (work !== "connect" && work !== "flush" && work !== "poll" && work !== "replication")
    throw new Error(`unknown work ${work}`);
  return { kind: "starved", work, shortage: "cpu" };
}
