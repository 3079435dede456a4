/** How `config tune` derives the new document. */

import type { TuningJson } from "../../../json_output/settings.js";
import { formatMegabytes } from "../../../platform/format.js";
import { changedValues, MEMORY_MIN_BYTES, proposeSettings, type Report, withShares } from "../decide/tune.js";
import { withSettings } from "../decide.js";
import type { Proposer } from "./change.js";
import { settingsHistory } from "./inspection.js";
import { dataNodesIn } from "./propagation.js";
import { requireStatuses, type Session, SettingsRefused } from "./session.js";

export function tuneParameters(session: Session, show: (tuning: TuningJson) => void): Proposer {
  return {
    // The values depend on other parameters, such as max_connections.
    merges: false,
    states: () => false,
    propose: async ({ document }) => {
      const isPod = session.config.kubernetes !== undefined;
      const nodes = withShares(await fetchReports(session));
      const leading = nodes.filter(({ mayLead }) => mayLead);
      const unlimited = leading.filter(({ memory }) => isPod && memory.every(({ id }) => id === "host"));
      refuse(
        unlimited,
        "no_memory_limit",
        "a pod has no memory limit",
        "set resources.limits.memory in the chart's values",
      );
      const small = leading.filter(({ memoryBytes }) => memoryBytes < MEMORY_MIN_BYTES);
      refuse(
        small,
        "too_little_memory",
        `a node has less than ${formatMegabytes(MEMORY_MIN_BYTES)} of memory`,
        "add memory",
      );
      const versions = await settingsHistory(session, Number.POSITIVE_INFINITY);
      const { settings, warnings } = proposeSettings({ nodes, current: document.settings, versions });
      // The role stores its versions with this reason.
      const managed_by = isPod ? "Helm" : versions.some(({ reason }) => reason === "Ansible") ? "Ansible" : null;
      const shares = leading.map(({ node, memoryBytes, cpuCount }) => ({
        node,
        memory_bytes: memoryBytes,
        cpus: cpuCount,
      }));
      show({ nodes: shares, settings, managed_by });
      for (const warning of warnings) session.warn(warning);
      const values = changedValues(settings);
      return managed_by !== null || values.size === 0 ? null : { document: withSettings(document, values) };
    },
  };
}

function refuse(nodes: readonly { node: string; why?: string }[], code: string, problem: string, hint: string): void {
  if (nodes.length === 0) return;
  const names = nodes.map(({ node, why }) => (why === undefined ? node : `${node} (${why})`));
  throw new SettingsRefused(
    code,
    `could not size the settings, because ${problem}: ${names.join(", ")}`,
    hint,
    nodes.map(({ node }) => node),
  );
}

async function fetchReports(session: Session): Promise<Report[]> {
  const { config, sidecars, warn } = session;
  const replies = await Promise.all(
    dataNodesIn(config, await requireStatuses(session)).map(async ({ id, eligible, member }) => {
      const node = config.nodes.find((each) => each.id === id);
      // A node in maintenance mode is ineligible only in the ruleset. A non-member is reported as eligible.
      const mayLead = (eligible && member === true) || (node ? node.lead !== false && !node.observer : eligible);
      if (node === undefined) return { node: id, mayLead, why: `not listed in ${config.file}` };
      const reply = await sidecars.resources(node);
      if (reply.ok && reply.result) return { ...reply.result, node: id, mayLead };
      const why = reply.ok ? "unrecognized response format" : reply.reason;
      return { node: id, mayLead, why };
    }),
  );
  const missing = replies.filter((reply) => "why" in reply);
  const needed = missing.filter(({ mayLead }) => mayLead);
  const problem = "a node that may lead did not report its resources";
  refuse(needed, "resources_unknown", problem, "check these nodes with quorate status, then try again");
  for (const { node, why } of missing) warn(`could not check whether the settings fit ${node}: ${why}`);
  return replies.filter((reply): reply is Report => !("why" in reply));
}
