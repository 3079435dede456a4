/** The files of a support bundle: `index.html` is a readable summary, and the other files contain the complete data. */

import { newestOf } from "../../admin/analysis/history.js";
import type { ArchiveFile } from "../../admin/support_bundle/archive.js";
import type { Gathered } from "../../admin/support_bundle/collect.js";
import type { OwnLine } from "../../admin/support_bundle/local_log.js";
import { renderExplanation, renderHistory } from "./inspection_text.js";
import { render } from "./status_text.js";
import { reportPage } from "./support_bundle_page.js";
import { paintFor } from "./terminal.js";

const PLAIN = paintFor({}, false);

export function filesOf(gathered: Gathered): readonly ArchiveFile[] {
  const { status, explanation, nodes, here, configuration, missing, version } = gathered;
  const answers = nodes.map(({ answer }) => answer);
  const history = newestOf(nodes.flatMap((node) => node.history ?? []));
  const logs = logsOf(gathered);
  const texts = {
    status: status === null ? "" : render(status, answers, PLAIN),
    explain: explanation === null ? "" : renderExplanation(explanation, PLAIN),
    history: history === null ? "no sidecar could read the history" : renderHistory(history),
    logs,
  };
  const json = (path: string, value: unknown) =>
    value === null ? [] : [{ path, text: `${JSON.stringify(value, null, 2)}\n` }];
  return [
    { path: "index.html", text: reportPage(gathered, texts) },
    ...json("status.json", status),
    ...json("explain.json", explanation),
    ...json("configuration.json", configuration),
    ...json("machine.json", { quorate: version, ...here.machine }),
    ...json("missing.json", missing),
    ...nodes.flatMap(({ id, answer, history: told, configuration: theirs, report }) => [
      ...json(`${id}/status.json`, answer.status),
      ...json(`${id}/history.json`, told),
      ...json(`${id}/configuration.json`, theirs),
      // The log goes into a separate file.
      ...json(`${id}/machine.json`, report === null ? null : { ...report, log: undefined }),
    ]),
    ...logs.map(([path, text]) => ({ path, text: `${text}\n` })),
  ];
}

/**
 * Prefers the local journal to a sidecar's in-memory log, because it also covers earlier processes and how they exited.
 */
function logsOf({ nodes, here }: Gathered): readonly (readonly [string, string])[] {
  const own = new Map<string, OwnLine[]>();
  // A line without a node belongs to the node of the previous line, or to the only local node.
  let id = here.nodes.length === 1 ? (here.nodes[0] ?? "this-host") : "this-host";
  for (const line of here.log.lines) {
    id = line.node ?? id;
    if (!own.has(id)) own.set(id, []);
    own.get(id)?.push(line);
  }
  const told = nodes.flatMap(({ id: node, report }) =>
    report === null || own.has(node) ? [] : [[node, report.log.lines] as const],
  );
  return [...own, ...told].map(([node, lines]) => [
    `${node}/log.txt`,
    lines
      .map(({ at, level, mark, text }) => [at, level, mark, text].filter((part) => part !== null).join(" "))
      .join("\n"),
  ]);
}
