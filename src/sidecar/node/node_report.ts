/** Builds this node's part of `quorate support-bundle`: host, versions, recent status samples and the last hour of the log. */
import { type ClusterConfig, type NodeConfig, nodeDirectories } from "../../config/cluster_config.js";
import { redactConfiguration, stringsIn } from "../../config/redaction.js";
import { inspectHost } from "../../platform/telemetry/host_info.js";
import type { RecentLines } from "../../platform/telemetry/recent_lines.js";
import { createMasker, maskDeep } from "../../platform/telemetry/redact.js";
import type { NodeEnvironment } from "./environment.js";
import type { RecentHistory } from "./recent_history.js";

export interface NodeReportParts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly version: string;
  readonly environment: Pick<NodeEnvironment, "programs" | "credentials">;
  readonly recentHistory: RecentHistory;
  readonly lines: RecentLines;
}

export async function buildNodeReport(parts: NodeReportParts): Promise<string> {
  const { config, node, version, environment, recentHistory, lines } = parts;
  const { file, ...values } = config;
  const { shown, withheld } = redactConfiguration(JSON.parse(JSON.stringify(values)));
  const { version: postgres = null, source = null } = environment.programs?.binaries ?? {};
  const log = lines.read();
  const redact = createMasker({ passwords: collectPasswords(parts), withheld, publicWords: stringsIn(shown) });
  return JSON.stringify({
    schema: "quorate.node_report/1",
    node: node.id,
    versions: { quorate: version, node: process.versions.node, postgres, source },
    started_at: new Date(Date.now() - process.uptime() * 1000).toISOString(),
    machine: await inspectHost(nodeDirectories(node)),
    sights: recentHistory.current().samples,
    log: { whole: log.whole, lines: maskDeep(log.lines, redact) },
  });
}

function collectPasswords({ config, environment }: NodeReportParts): string[] {
  const { superuserPassword, replicationPassword } = environment.credentials.current() ?? {};
  const configured = config.nodes.flatMap(({ postgres: { superuser, replication } }) => [superuser, replication]);
  return [superuserPassword, replicationPassword, ...configured.map(({ password }) => password)].filter(
    (password) => password != null,
  );
}
