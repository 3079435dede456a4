/**
 * The picture that `quorate watch` draws. The state, the nodes and what to do stand first, since a small screen shows no
 * more, and sentences are wrapped: a line that is cut off would hide the next step.
 */
import type { Answer } from "../../admin/sidecars/status_query.js";
import type { StatusJson } from "../../api/schemas.js";
import { hasPostgres, headline } from "../../core/status/cluster_state.js";
import { renderFields, renderTable } from "./render.js";
import { adviceOf, factsOf, postgresText, reasonOf, stateOf } from "./status_text.js";
import type { Paint } from "./terminal.js";

export interface Picture {
  readonly status: StatusJson;
  readonly answers: readonly Answer[];
  /** Oldest first. */
  readonly events: readonly string[];
  readonly at: string;
  readonly everyMs: number;
  readonly paint: Paint;
}

/** With fewer columns the table leaves out the address and the position. */
const WIDE = 100;

/** @param columns of the screen; Infinity: no line is wrapped. */
export function renderPicture(picture: Picture, columns = Number.POSITIVE_INFINITY): string {
  const { status, answers, events, at, everyMs, paint } = picture;
  // The last column stays empty (terminal.ts).
  const width = columns - 1;
  const every = `every ${everyMs < 1000 ? `${everyMs} ms` : `${everyMs / 1000} s`}, Ctrl-C ends`;
  const advice = adviceOf(status, paint).flatMap((line) => wrapped(line, width));
  const reasons = status.nodes.flatMap((node) => {
    const reason = reasonOf(node, answers);
    return reason === "" ? [] : wrapped(`${node.id}: ${reason}`, width);
  });
  const facts = renderFields(factsOf(status))
    .split("\n")
    .flatMap((line) => wrapped(line, width));
  const lately = [...events].reverse().flatMap((text) => wrapped(`  ${text}`, width));
  const parts = [
    [`${status.cluster}: ${stateOf(status, answers, paint)}`, ...nodesOf(status, paint, columns >= WIDE)],
    [...advice, ...reasons],
    facts,
    lately.length === 0 ? [] : ["changed lately", ...lately],
    [paint.dim(`${at}  ${every}`)],
  ];
  return parts
    .filter((part) => part.length > 0)
    .map((part) => part.join("\n"))
    .join("\n\n");
}

function nodesOf({ nodes, leader }: StatusJson, paint: Paint, wide: boolean): string[] {
  const rows = nodes.map((n) => [
    n.id,
    n.reachable ? n.role : "-",
    n.reachable ? postgresText(n) : "not heard",
    n.lag_bytes === null ? "-" : `${n.lag_bytes} B`,
    ...(wide ? [`${n.host}:${n.port}`, n.flush_lsn ?? "-"] : []),
  ]);
  const head = ["node", "role", "postgres", "behind", ...(wide ? ["address", "flushed"] : [])];
  const [title = "", ...lines] = renderTable(head, rows).split("\n");
  return [paint.dim(title), ...lines.map((line, i) => (nodes[i]?.id === leader ? paint.bold(line) : line))];
}

const ESC = String.fromCharCode(27);
const COLOURS = new RegExp(`${ESC}\\[[0-9;]*m`, "g");

/** Breaks a line between words; what follows is indented. Colours take no room. */
export function wrapped(line: string, width: number): string[] {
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

export const NO_ANSWER = "no sidecar answers";

/** The changes between two statuses that are worth a line. Positions and ages change all the time, and are left out. */
export function changesBetween(before: StatusJson | null, after: StatusJson | null): string[] {
  const told = facts(after);
  const known = before === null && after !== null ? new Map<string, string>() : facts(before);
  return [...told].filter(([about, text]) => known.get(about) !== text).map(([, text]) => text);
}

/** One sentence for each subject: the leader, the cluster, each node. */
function facts(status: StatusJson | null): Map<string, string> {
  if (status === null) return new Map([["cluster", NO_ANSWER]]);
  const all = new Map<string, string>([
    ["leader", leaderOf(status)],
    ["cluster", headline(status)],
  ]);
  if (status.blocked !== null) all.set("blocked", status.blocked.reason);
  for (const node of status.nodes) {
    const postgres = hasPostgres(node) ? `, Postgres ${node.postgres ?? "unknown"}` : "";
    const state = node.reachable ? `is ${node.role}${postgres}` : "is not reachable";
    all.set(node.id, `${node.id} ${state}`);
  }
  return all;
}

function leaderOf({ leader, term, established }: StatusJson): string {
  if (leader === null) return "no leader";
  return `${leader} leads term ${term}${established ? "" : ", not established yet"}`;
}
