import { effectiveRulesetsOf } from "../../core/ruleset/effective_rulesets.js";
import { isStopped } from "../../platform/process/proc_table.js";
import { findPostmaster } from "../data_directory/postmaster_pid.js";
import { hasUnloggedRows } from "../data_directory/unlogged_files.js";
import { STOP_DEADLINE_MS } from "../server/instance.js";
import { wasStartedHere } from "../server/postmaster_record.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { readRestartRecord } from "../watchdog_files/restart_record.js";
import { shutDownPostmaster } from "./primary_restart.js";

/**
 * Shuts down a primary that this sidecar cannot reattach to, as after a change of its configuration, if fencing would
 * lose unlogged rows. With any other member, a shutdown could expose commits that lack their quorum. The caller fences
 * the server afterwards.
 */
export async function shutDownOnlyMember(start: SafeStartOptions): Promise<void> {
  const postmaster = await findPostmaster(start.dataDir);
  if (postmaster === null || isStopped(postmaster) || !(await wasStartedHere(start, postmaster))) return;
  const records = (await readRestartRecord(start.stateDir, () => false))?.primary?.rulesets ?? [];
  const isAlone = effectiveRulesetsOf(records)?.effectiveRulesets.every(({ members }) => members.length === 1) === true;
  if (isAlone && (await hasUnloggedRows(start.dataDir)))
    await shutDownPostmaster(postmaster, start.dataDir, STOP_DEADLINE_MS);
}
