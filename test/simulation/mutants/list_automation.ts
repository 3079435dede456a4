import type { Mutant } from "./mutant.js";

const BACKOFF = "src/core/automation/backoff.ts";
const POLICY = "docs/development/detection.md#backoff-of-automatic-actions";
const RECORDS = "docs/development/elections.md#a-leader-that-cannot-write";

/** Guards that keep automatic actions from making a fault worse. */
export const AUTOMATION_MUTANTS: readonly Mutant[] = [
  {
    name: "action-without-backoff",
    file: BACKOFF,
    find: "if (hasPassed(ctx, actedMs, waitMs)) return true;",
    replace: "if (hasPassed(ctx, actedMs)) return true;",
    why: "One fault costs a bounded number of disruptive actions (docs/development/invariants.md#i19)",
    script: "backoff_recurring_fault.txt",
  },
  {
    name: "successor-ignores-earlier-actions",
    file: "src/core/step.ts",
    find: "    receiveActionRecords(ctx, status);\n",
    replace: "    void receiveActionRecords;\n",
    why: "A fault that returns on the successor continues the backoff (docs/development/invariants.md#i19)",
    script: "backoff_recurring_fault.txt",
  },
  {
    name: "backoff-survives-operator",
    file: "src/core/step.ts",
    find: "if (resetsBackoffs(event))",
    replace: "if (resetsBackoffs(event) && Boolean(0))",
    why: `An operator's command resets the backoff (${POLICY})`,
    script: "backoff_of_leader_changes.txt",
  },
  {
    name: "backoff-survives-its-fault",
    file: BACKOFF,
    find: "isAbsentFor(fault, quietMs(timings))",
    replace: "isAbsentFor(fault, 100 * quietMs(timings))",
    why: `A fault that has ended resets the backoff (${POLICY})`,
    script: "backoff_of_leader_changes.txt",
  },
  {
    name: "isolated-leader-backs-off",
    file: "src/core/leader/progress.ts",
    find: '? "primary_stalled" : null,',
    replace: '? "primary_stalled" : "primary_stalled",',
    why: `An isolated leader is replaced however often that happens (${POLICY})`,
    script: "backoff_exempts_isolated_leader.txt",
  },
  {
    name: "switchover-for-one-role",
    file: "src/core/leader/client_path.ts",
    find: " && isPartial !== true",
    replace: " && isPartial !== null",
    why: "An action is no wider than its fault (docs/development/detection.md#client-path-probes)",
    script: "client_path_partial.txt",
  },
  {
    name: "switchover-for-one-tablespace",
    file: "src/core/standby/reports.ts",
    find: " && report.isOnlyTablespace !== true",
    replace: "",
    why: "An action is no wider than its fault (docs/development/detection.md#full-disks)",
    script: "full_disk_hands_over.txt",
  },
  {
    name: "full-disk-compared-with-outdated-reports",
    file: "src/core/operations/switchover.ts",
    find: "FOLLOWERS_REPORT_MS = 1_000",
    replace: "FOLLOWERS_REPORT_MS = 0",
    why: "Disks that fill together cause no switchover (docs/development/detection.md#full-disks)",
    script: "full_disk_hands_over.txt",
  },
  {
    name: "marker-before-late-proposal-is-durable",
    file: "src/core/leader/leader.ts",
    find: "mayWrite && !awaitsProposal(leading);",
    replace: 'mayWrite && (leading.lateProposal !== "due" || !awaitsProposal(leading));',
    why: "A ruleset is decided only once a quorum has its proposal (docs/development/invariants.md#i7)",
    script: "record_refused.txt",
  },
  {
    name: "forced-removal-without-its-record",
    file: "src/core/view/ruleset_record.ts",
    find: " && request.forceRemoved === undefined",
    replace: "",
    why: `No earlier WAL has the ruleset of a forced removal (${RECORDS})`,
    script: "record_refused.txt",
  },
];
