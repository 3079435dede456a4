/** The text output of `quorate force-remove` about the sources of WAL. */

import { renderTable } from "../../../cli/output/render.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { describeRepository } from "../../../postgres/backup_repository/settings.js";
import { archiveCommandOf } from "../../../postgres/server/archiving.js";
import type { LastCopyPlanJson, SourceJson } from "../schema/last_copy.js";

const USES: Readonly<Record<SourceJson["use"], string>> = {
  kept: "becomes the leader",
  used: "is replayed",
  covered: "adds nothing",
  diverged: "cannot be used: its WAL has diverged",
  gap: "cannot be used: WAL before it is missing",
  unavailable: "unknown",
};

/** @param describeUse omitted if an election decides on the use. */
export function formatSources({ sources }: LastCopyPlanJson, describeUse = (_: SourceJson) => ""): string {
  const rows = sources.map((source) => [
    source.name,
    source.kind,
    source.end === null ? "-" : `${source.end.timeline}:${source.end.lsn}`,
    source.last_commit ?? "-",
    [describeUse(source), source.detail].filter(Boolean).join(": "),
  ]);
  return renderTable(["SOURCE", "KIND", "END OF WAL", "LAST COMMIT", "NOTE"], rows);
}

export function formatLastCopyPlan(plan: LastCopyPlanJson, config: NodeConfig, skipsCheck: boolean): string {
  const { node, missing_after } = plan;
  const loss = missing_after === null ? "that are not in this WAL" : `acknowledged after ${missing_after}`;
  return [
    formatSources(plan, ({ use }) => USES[use]),
    "",
    `${node} becomes the only member. PostgreSQL on ${node} is restarted, and all other members are force-removed`,
    `possible data loss: commits ${loss}, and commits that ${node} never received if it ran as a primary on its own`,
    `${node} takes over:`,
    ...takenOver(config).map((each) => `  - ${each}`),
    ...(skipsCheck && config.backup !== undefined ? ["warning: not checked whether a primary still archives"] : []),
    ...(config.masking === undefined ? [] : ["warning: this command runs no masking"]),
    ...unusedWalWarnings(plan),
    ...inconsistency(plan),
  ].join("\n");
}

function takenOver({ backup, postgres }: NodeConfig): string[] {
  const repositories = [backup, backup?.second].flatMap((each) => (each === undefined ? [] : describeRepository(each)));
  return [
    ...repositories.map((name) => `${name}: no other primary can archive there, and its backups expire`),
    ...(archiveCommandOf(postgres.settings) === null ? [] : ["the archive that archive_command writes to"]),
    "the enabled subscriptions in this data, and their slots on the publishers",
    "the poolers and proxies of this cluster that can reach it",
  ];
}

function inconsistency({ inconsistent }: LastCopyPlanJson): string[] {
  if (inconsistent === null) return [];
  return [`warning: ${inconsistent}. Tables and indexes may be corrupt: dump and reload the data afterwards`];
}

export function formatSnapshotPlan(plan: LastCopyPlanJson, cluster: string): string {
  return [
    formatSources(plan, ({ use }) => USES[use]),
    "",
    `${plan.node} becomes the only member of the independent cluster ${cluster}, with the settings of its own file`,
    "replication slots are dropped. Subscriptions are disabled and lose their slot names",
    ...(plan.copy?.linked ?? []).map((path) => `${path} is changed too, and must not be a directory of the original`),
    plan.copy?.masking ?? "not masked: passwords, foreign servers and scheduled jobs stay those of the original",
    ...inconsistency(plan),
  ].join("\n");
}

export function unusedWalWarnings({ sources }: LastCopyPlanJson): string[] {
  return sources
    .filter(({ kind, use }) => use === "diverged" || use === "gap" || (kind === "archive" && use === "unavailable"))
    .map(({ name, kind, use, last_commit }) => {
      if (use === "unavailable")
        return `warning: could not read the ${name}, which may have later commits. If it is only slow, raise --deadline`;
      const commits = `${name} has commits${last_commit === null ? "" : ` up to ${last_commit}`} that cannot be applied to this data`;
      return `warning: ${commits}. ${kind === "archive" ? "A restore from the repository may lose less" : "They stay on that node"}`;
    });
}
