/**
 * One frame of `quorate watch`. The state, the nodes and the advice come first, so that they fit on a small screen.
 * Sentences are wrapped, because truncation could hide the next step.
 */
import type { StatusResponse } from "../../admin_client/sidecars/status_query.js";
import { renderFields, renderTable } from "../../cli/output/render.js";
import type { Paint } from "../../cli/output/terminal.js";
import { hasPostgres, headline } from "../../core/status/cluster_state.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { adviceLines, formatClusterState, nodeDetail, postgresText, summaryFields } from "./status_text.js";

export interface WatchFrame {
  readonly status: StatusJson;
  readonly answers: readonly StatusResponse[];
  /** Oldest first. */
  readonly events: readonly string[];
  readonly at: string;
  readonly everyMs: number;
  readonly paint: Paint;
}

/** On a narrower screen, the table omits the address and the LSN. */
const WIDE_COLUMNS = 100;

/** @param columns the screen width; Infinity disables wrapping. */
export function renderFrame(frame: WatchFrame, columns = Number.POSITIVE_INFINITY): string {
  const { status, answers, events, at, everyMs, paint } = frame;
  // The last column stays empty; see terminal.ts.
  const width = columns - 1;
  const every = `every ${everyMs < 1000 ? `${everyMs} ms` : `${everyMs / 1000} s`}, Ctrl-C to exit`;
  const advice = adviceLines(status, paint).flatMap((line) => wrapLine(line, width));
  const reasons = status.nodes.flatMap((node) => {
    const reason = nodeDetail(node, answers);
    return reason === "" ? [] : wrapLine(`${node.id}: ${reason}`, width);
  });
  const facts = renderFields(summaryFields(status))
    .split("\n")
    .flatMap((line) => wrapLine(line, width));
  const recentChanges = [...events].reverse().flatMap((text) => wrapLine(`  ${text}`, width));
  const parts = [
    [
      `${status.cluster}: ${formatClusterState(status, answers, paint)}`,
      ...nodeTable(status, paint, columns >= WIDE_COLUMNS),
    ],
    [...advice, ...reasons],
    facts,
    recentChanges.length === 0 ? [] : ["recent changes", ...recentChanges],
    [paint("dim", `${at}  ${every}`)],
  ];
  return parts
    .filter((part) => part.length > 0)
    .map((part) => part.join("\n"))
    .join("\n\n");
}

function nodeTable({ nodes, leader }: StatusJson, paint: Paint, wide: boolean): string[] {
  const rows = nodes.map((n) => [
    n.id,
    n.reachable ? n.role : "-",
    n.reachable ? postgresText(n) : "unreachable",
    n.lag_bytes === null ? "-" : `${n.lag_bytes} B`,
    ...(wide ? [`${n.host}:${n.port}`, n.flush_lsn ?? "-"] : []),
  ]);
  const head = ["node", "role", "postgres", "behind", ...(wide ? ["address", "flushed"] : [])];
  const [title = "", ...lines] = renderTable(head, rows).split("\n");
  return [paint("dim", title), ...lines.map((line, i) => (nodes[i]?.id === leader ? paint("bold", line) : line))];
}

const ESC = String.fromCharCode(27);
const COLOURS = new RegExp(`${ESC}\\[[0-9;]*m`, "g");

/** Wraps a line at word boundaries and indents the continuation lines. Color sequences have no width. */
export function wrapLine(line: string, width: number): string[] {
  const lines: string[] = [];
  const [first = "", ...words] = line.split(" ");
  let now = first;
  for (const word of words) {
    const longer = `${now} ${word}`;
    if (longer.replace(COLOURS, "").length <= width || now.trim() === "") {
      now = longer;
      continue;
    }
    lines.push(now);
    now = `  ${word}`;
  }
  return [...lines, now];
}

export const NO_ANSWER = "no sidecar responded";

/** Lists the notable changes between two statuses. LSNs and ages change constantly, and are omitted. */
export function changesBetween(before: StatusJson | null, after: StatusJson | null): string[] {
  const current = facts(after);
  const previous = before === null && after !== null ? new Map<string, string>() : facts(before);
  return [...current].filter(([subject, text]) => previous.get(subject) !== text).map(([, text]) => text);
}

/** Describes the leader, the cluster and each node in one sentence each. */
function facts(status: StatusJson | null): Map<string, string> {
  if (status === null) return new Map([["cluster", NO_ANSWER]]);
  const all = new Map<string, string>([
    ["leader", describeLeader(status)],
    ["cluster", headline(status)],
  ]);
  if (status.blocked !== null) all.set("blocked", status.blocked.reason);
  for (const node of status.nodes) {
    const postgres = hasPostgres(node) ? `, PostgreSQL ${node.postgres ?? "unknown"}` : "";
    const state = node.reachable ? `is ${node.role}${postgres}` : "is unreachable";
    all.set(node.id, `${node.id} ${state}`);
  }
  return all;
}

function describeLeader({ leader, term, established }: StatusJson): string {
  if (leader === null) return "no leader";
  return `${leader} is the leader in term ${term}${established ? "" : ", not established yet"}`;
}
