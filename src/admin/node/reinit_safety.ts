/** Whether the data of a node may be removed. No I/O here. */

import type { Refusal } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { whatIf } from "../analysis/what_if.js";
import type { Answer } from "../sidecars/status_query.js";
import { best } from "../sidecars/status_query.js";

/** Troubles of another node by which the data to be removed may be the better copy. */
const DOUBTFUL: readonly unknown[] = ["corrupt_pages", "corrupt_source", "disk_missing", "would_not_start"];

export type Removable = { readonly leader: string; readonly refusal: null } | { readonly refusal: Refusal };

/**
 * Only beside a leader that says itself that it leads, with every other member streaming from it: then the others have all that was
 * acknowledged, and writes go on without the node.
 */
export function mayRemoveData(answers: readonly Answer[], node: string): Removable {
  const status = best(answers.filter(({ id }) => id !== node));
  const no = (code: string, reason: string, next_step: string, missing: readonly string[] = []): Removable => ({
    refusal: { code, reason, missing: [...missing], next_step },
  });
  const leader = status?.leader ?? null;
  if (status === null || leader === null || !status.established)
    return no("no_leader", `no leader takes writes, so ${node} may have the only copy`, "quorate explain says why");
  if (leader === node) return no("leads", `${node} leads`, "let another node lead first: quorate switchover");
  const itself = answers.find(({ id }) => id === leader)?.status;
  if (itself?.leader !== leader || itself.term !== status.term)
    return no("leader_silent", `${leader} leads, and does not answer this command`, "see quorate status", [leader]);
  const { ruleset } = status;
  if (ruleset === null || !ruleset.decided || status.change != null)
    return no(
      "rules_change",
      "the members or the policy are being changed",
      "wait until quorate status shows them as decided",
    );
  if (status.paused) return no("paused", "elections are paused", "quorate resume, then ask again");
  const others = ruleset.cohort.filter((id) => id !== node);
  for (const id of others) {
    const why = whyDoubted(status, id);
    if (why !== null)
      return no(
        "others_amiss",
        `${id} ${why}, so the copy of ${node} may be needed`,
        `mend ${id} first: quorate status`,
        [id],
      );
  }
  if (!ruleset.cohort.includes(node)) return { leader, refusal: null };
  const without = whatIf(status, [{ node }]);
  if (without.ok && without.answer.writes === "go_on") return { leader, refusal: null };
  const reason = without.ok ? without.answer.says : without.reason;
  return no("needed", `its copy is needed (${reason})`, "add another node first, or change the policy");
}

function whyDoubted({ nodes, leader, term }: StatusJson, id: string): string | null {
  const node = nodes.find((each) => each.id === id);
  if (node === undefined || !node.reachable) return "does not answer";
  if (!node.voter || node.postgres !== "running") return `does not serve: ${node.why_not ?? "it does not vote yet"}`;
  const trouble = (node.troubles ?? []).find(({ code }) => DOUBTFUL.includes(code));
  if (trouble !== undefined) return `has a trouble: ${trouble.text}`;
  return id === leader || (node.term === term && node.streaming === true) ? null : `does not stream from ${leader}`;
}
