import { expect, it } from "vitest";
import type { MigrationStatus } from "../../../../src/core/messages/postgres_facts.js";
import { isOnlyWarning } from "../../../../src/core/messages/status_codes.js";
import { migrationProblems } from "../../../../src/postgres/monitoring/migration_monitor.js";

const migrationState = (state: MigrationStatus["state"], turn: number): MigrationStatus => ({
  state,
  turn,
  wish: null,
  near: false,
});
const DAY_S = 86_400;

const PROBLEMS = [
  migrationProblems(migrationState("open", 0), 3.5 * DAY_S),
  migrationProblems(migrationState("open", 1), 1.7 * 3_600),
  migrationProblems(migrationState("follows", 1), null),
  migrationProblems(migrationState("left", 1), null),
].flat();

it("a migration in progress is only a warning", () => {
  expect(PROBLEMS.map(isOnlyWarning)).toEqual([true, true, true]);
});

it("each cluster reports the migration state, and the active one the tolerated subscriber outage", {
  tags: ["wording"],
}, () => {
  expect(PROBLEMS.map(({ text }) => text)).toEqual([
    "databases are being migrated from this cluster to another one. At the average write rate, the retained WAL covers a subscriber outage of 3 days",
    "databases have been migrated to this cluster, and a rollback to the source is still possible. At the average write rate, the retained WAL covers a subscriber outage of 100 minutes",
    "this cluster's databases were migrated to another cluster, and quorate migrate end has detached this one",
  ]);
});
