import { describe, expect, test } from "vitest";
import type { History } from "../../../../../../src/core/wal/history.js";
import type { CopyMarker } from "../../../../../../src/features/restore/service/copy/copy_marker.js";
import { type PlanOptions, planRestore } from "../../../../../../src/features/restore/service/copy/plan.js";
import { isForward } from "../../../../../../src/features/restore/service/copy/prepare_copy.js";
import { estimateLsn, Progress } from "../../../../../../src/features/restore/service/copy/progress.js";
import type { ExactTarget, RecoveryTarget, RestoreRequest } from "../../../../../../src/json_output/restored_copy.js";
import type { ReadOnlyRepository } from "../../../../../../src/postgres/backup_repository/repository.js";
import { formatHistoryFile } from "../../../../../../src/postgres/data_directory/history_file.js";
import { backupAt, COPY, HOUR_MS, PLAN, START_MS } from "./samples.js";

const SECOND: History = { timeline: 2n, ancestors: [{ timeline: 1n, end: 0x1000n }] };
/** A restore has abandoned timeline 2 after 0/6000. */
const FIFTH: History = { timeline: 5n, ancestors: [...SECOND.ancestors, { timeline: 2n, end: 0x6000n }] };
const BACKUPS = [
  backupAt("first", 2n, 0x2000n, 0),
  backupAt("second", 2n, 0x4000n, 2),
  backupAt("lost", 2n, 0x8000n, 4),
];

const at = (hour: string): ExactTarget => ({ kind: "time", time: `2026-03-01T${hour}:00:00.000000Z`, inclusive: true });
const atLsn = (lsn: string): ExactTarget => ({ kind: "lsn", lsn, inclusive: true });

function leader(problem: string | null = null): NonNullable<PlanOptions["leader"]> {
  const micros = BigInt(START_MS + 10 * HOUR_MS) * 1000n;
  return { history: FIFTH, systemIdentifier: "7", flush: async () => ({ lsn: 0x7000n, micros, problem }) };
}

function plan(
  target: RecoveryTarget,
  { request = {}, withWal = [2n, 5n], ...more }: Scenario = {},
): ReturnType<typeof planRestore> {
  const repository: Pick<ReadOnlyRepository, "list" | "timelines" | "historyFile"> = {
    list: async () => ({ systemIdentifier: "7", major: 15, backups: BACKUPS, archive: null }),
    timelines: async () => ({ withHistory: [2n, 3n, 4n, 5n], withWal }),
    historyFile: async (timeline) => Buffer.from(formatHistoryFile(timeline === 2n ? SECOND : FIFTH, 15)),
  };
  return planRestore({
    source: { kind: "backup", repository: repository as ReadOnlyRepository },
    request: { target, timeline: null, backup: null, ...request },
    leader: leader(),
    signal: new AbortController().signal,
    ...more,
  });
}

interface Scenario extends Partial<Pick<PlanOptions, "leader">> {
  readonly request?: Partial<RestoreRequest>;
  readonly withWal?: readonly bigint[];
}

describe("a restore plan", () => {
  test.for([
    [at("01"), {}, { backup: "first", history: { timeline: 5 } }],
    [at("05"), {}, { backup: "second", leader: { lsn: "0/7000" } }],
    [atLsn("0/3FFF"), {}, { backup: "first" }],
    [at("05"), { request: { backup: "first" } }, { backup: "first" }],
    [at("05"), { request: { timeline: 2 } }, { backup: "lost", history: { timeline: 2 }, leader: null }],
    [at("05"), { leader: null }, { backup: "second", history: { timeline: 5 }, branch_lsn: null }],
    [at("05"), { leader: leader("archiving fails") }, { warnings: [{ code: "archive_behind" }] }],
  ] as const)("to %j with %o", async ([target, scenario, expected]) => {
    expect(await plan(target, scenario)).toMatchObject(expected);
  });

  test("ends where a timeline without archived WAL begins", async () => {
    expect(await plan({ kind: "latest" }, { leader: null, withWal: [2n] })).toMatchObject({
      history: { timeline: 2 },
      branch_lsn: "0/6000",
      backup: "second",
    });
  });

  test.for([
    ["target_before_backup", atLsn("0/1FFF"), {}],
    ["target_before_backup", at("01"), { request: { backup: "second" } }],
    ["target_in_future", at("11"), {}],
    ["target_in_future", atLsn("0/7001"), {}],
    ["no_backup", at("05"), { request: { backup: "lost" } }],
    ["backup_not_found", at("05"), { request: { backup: "other" } }],
    ["timeline_not_found", at("05"), { request: { timeline: 3 } }],
    ["archive_behind", { kind: "latest" }, { leader: leader("archiving fails") }],
    ["backup_repository_mismatch", at("05"), { leader: { ...leader(), systemIdentifier: "8" } }],
  ] as const)("is refused with %s", async ([code, target, scenario]) => {
    await expect(plan(target, scenario)).rejects.toMatchObject({ code });
  });
});

describe("replay continues", () => {
  const marker = (stop: ExactTarget): CopyMarker => ({
    suffix: PLAN.id,
    plan: PLAN,
    backup: "first",
    stop,
    reached: COPY,
    removing: false,
  });
  const branched = (end: string) => ({ timeline: 5, ancestors: [...PLAN.history.ancestors, { timeline: 2, end }] });

  test.for([
    [true, atLsn("0/4F00"), atLsn("0/4F00"), {}],
    [true, at("02"), atLsn("0/5000"), {}],
    [false, at("02"), atLsn("0/4FFF"), {}],
    [true, at("01"), at("02"), {}],
    [true, atLsn("0/4F00"), at("02"), {}],
    [false, atLsn("0/4F00"), at("01"), {}],
    [false, at("01"), at("00"), {}],
    [true, at("01"), at("02"), { history: branched("0/5000") }],
    [false, at("01"), at("02"), { history: branched("0/4FF8") }],
    [false, at("01"), at("02"), { source: "restore_from" }],
    [false, at("01"), at("02"), { request: { ...PLAN.request, backup: "second" } }],
  ] as const)("%s from %j to %j with %j", ([expected, from, to, change]) => {
    expect(isForward(marker(from), { ...PLAN, ...change }, to)).toBe(expected);
  });
});

test("the estimate assumes even rates", () => {
  expect(estimateLsn(at("01"), PLAN, BACKUPS)).toBe(0x3000n);
  expect(estimateLsn(at("05"), PLAN, BACKUPS)).toBeNull();
  let nowMs = 0;
  const progress = new Progress(() => nowMs);
  progress.begin("restoring");
  progress.advance(0.25);
  expect(progress.json().remaining_seconds).toBeNull();
  nowMs = 10_000;
  expect(progress.json()).toEqual({ phase: "restoring", percent: 25, remaining_seconds: 30 });
});
