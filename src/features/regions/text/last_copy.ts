/** The text output of `quorate force-remove` about the sources of WAL. */
import { renderTable } from "../../../cli/output/render.js";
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

export function formatLastCopyPlan(plan: LastCopyPlanJson): string {
  const { node, missing_after, inconsistent } = plan;
  const loss = missing_after === null ? "that are not in this WAL" : `acknowledged after ${missing_after}`;
  return [
    formatSources(plan, ({ use }) => USES[use]),
    "",
    `${node} becomes the only member. PostgreSQL on ${node} is restarted, and all other members are force-removed`,
    `possible data loss: commits ${loss}, and commits that ${node} never received if it ran as a primary on its own`,
    ...unusedWalWarnings(plan),
    ...(inconsistent === null
      ? []
      : [`warning: ${inconsistent}. Tables and indexes may be corrupt: dump and reload the data afterwards`]),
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
