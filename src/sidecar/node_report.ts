/** Builds this node's part of `quorate report`: host, versions, recent status samples and the last hour of the log. */
import { type ClusterConfig, foldersOf, type NodeConfig } from "../config/cluster_config.js";
import { shownConfiguration, textsIn } from "../config/shown.js";
import { machineOf } from "../telemetry/machine.js";
import type { RecentLines } from "../telemetry/recent_lines.js";
import { blotted, blotter } from "../telemetry/redact.js";
import type { Ground } from "./ground.js";
import type { Lately } from "./lately.js";

export interface NodeReportParts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly version: string;
  readonly ground: Pick<Ground, "programs" | "credentials">;
  readonly lately: Lately;
  readonly lines: RecentLines;
}

export async function nodeReport(parts: NodeReportParts): Promise<string> {
  const { config, node, version, ground, lately, lines } = parts;
  const { file, ...values } = config;
  const { shown, withheld } = shownConfiguration(JSON.parse(JSON.stringify(values)));
  const { version: postgres = null, source = null } = ground.programs?.binaries ?? {};
  const log = lines.read();
  const blot = blotter({ passwords: passwordsOf(parts), withheld, open: textsIn(shown) });
  return JSON.stringify({
    schema: "quorate.node_report/1",
    node: node.id,
    versions: { quorate: version, node: process.versions.node, postgres, source },
    started_at: new Date(Date.now() - process.uptime() * 1000).toISOString(),
    machine: await machineOf(foldersOf(node)),
    sights: lately.seen().sights,
    log: { whole: log.whole, lines: blotted(log.lines, blot) },
  });
}

function passwordsOf({ config, ground }: NodeReportParts): string[] {
  const { superuserPassword, replicationPassword } = ground.credentials.current() ?? {};
  const configured = config.nodes.flatMap(({ postgres: { superuser, replication } }) => [superuser, replication]);
  return [superuserPassword, replicationPassword, ...configured.map(({ password }) => password)].filter(
    (password) => password != null,
  );
}
