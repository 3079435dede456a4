import { expect, test } from "vitest";
import { findUnreadSource } from "../../../../../src/features/quorum_loss/decide/unread_sources.js";
import type { NodeReport, SourceJson } from "../../../../../src/features/quorum_loss/schema/last_copy.js";

const at = (lsn: string) => ({ timeline: 2, lsn });
const report = (lsn: string | null, system_identifier: string | null = "7") =>
  ({ node: "n1", system_identifier, wal: lsn === null ? null : { end: at(lsn) } }) as NodeReport;
const KEPT: SourceJson = { name: "n1", kind: "data", use: "kept", end: at("0/50"), last_commit: null, detail: null };
const OTHER: SourceJson = { ...KEPT, name: "n2", use: "unavailable", end: null, detail: "failed" };

function codeFor(other: NodeReport | null, sources = [KEPT, OTHER]) {
  return findUnreadSource(report("0/50"), sources, [{ id: "n2", report: other }])?.code;
}

test.for([
  { node: "refuses to report", other: null, code: "source_unreadable" },
  { node: "cannot find the end of its WAL", other: report(null), code: "source_unreadable" },
  { node: "has later WAL", other: report("0/51"), code: "source_unreadable" },
  { node: "has no later WAL", other: report("0/50"), code: undefined },
  { node: "has no data", other: report(null, null), code: undefined },
])("an unread node that $node: $code", ({ other, code }) => {
  expect(codeFor(other)).toBe(code);
});

test("a node that the plan has read, or that does not respond, is no obstacle", () => {
  expect(codeFor(report("0/51"), [KEPT, { ...OTHER, use: "gap" }])).toBeUndefined();
  expect(findUnreadSource(report("0/50"), [KEPT, OTHER], [])).toBeNull();
});

test("a node with later WAL that the kept node's file does not list is an obstacle", () => {
  expect(codeFor(report("0/51"), [KEPT])).toBe("source_unreadable");
});
