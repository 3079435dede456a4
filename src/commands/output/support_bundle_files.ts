/** The files of a support bundle: `index.html` is a readable summary, and the other files contain the complete data. */

import { newestHistory } from "../../admin_client/analysis/history.js";
import type { ArchiveFile } from "../../admin_client/support_bundle/archive.js";
import type { BundleContents } from "../../admin_client/support_bundle/collect.js";
import type { LocalLogLine } from "../../admin_client/support_bundle/local_log.js";
import { paintFor } from "../../cli/output/terminal.js";
import { renderExplanation, renderHistory } from "./inspection_text.js";
import { renderStatus } from "./status_text.js";
import { reportPage } from "./support_bundle_page.js";

const NO_COLORS = paintFor({}, false);

export function bundleFiles(gathered: BundleContents): readonly ArchiveFile[] {
  const { status, explanation, nodes, here, configuration, missing, version } = gathered;
  const answers = nodes.map(({ answer }) => answer);
  const history = newestHistory(nodes.flatMap((node) => node.history ?? []));
  const logs = collectLogs(gathered);
  const texts = {
    status: status === null ? "" : renderStatus(status, answers, NO_COLORS),
    explain: explanation === null ? "" : renderExplanation(explanation, NO_COLORS),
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
    ...nodes.flatMap(({ id, answer, history: nodeHistory, configuration: nodeConfiguration, report }) => [
      ...json(`${id}/status.json`, answer.status),
      ...json(`${id}/history.json`, nodeHistory),
      ...json(`${id}/configuration.json`, nodeConfiguration),
      // The log goes into a separate file.
      ...json(`${id}/machine.json`, report === null ? null : { ...report, log: undefined }),
    ]),
    ...logs.map(([path, text]) => ({ path, text: `${text}\n` })),
  ];
}

/**
 * Prefers the local journal to a sidecar's in-memory log, because it also covers earlier processes and how they exited.
 */
function collectLogs({ nodes, here }: BundleContents): readonly (readonly [string, string])[] {
  const localLogs = new Map<string, LocalLogLine[]>();
  // A line without a node belongs to the node of the previous line, or to the only local node.
  let id = here.nodes.length === 1 ? (here.nodes[0] ?? "this-host") : "this-host";
  for (const line of here.log.lines) {
    id = line.node ?? id;
    if (!localLogs.has(id)) localLogs.set(id, []);
    localLogs.get(id)?.push(line);
  }
  const remoteLogs = nodes.flatMap(({ id: node, report }) =>
    report === null || localLogs.has(node) ? [] : [[node, report.log.lines] as const],
  );
  return [...localLogs, ...remoteLogs].map(([node, lines]) => [
    `${node}/log.txt`,
    lines
      .map(({ at, level, mark, text }) => [at, level, mark, text].filter((part) => part !== null).join(" "))
      .join("\n"),
  ]);
}
