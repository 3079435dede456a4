import { expect, onTestFinished, test, vi } from "vitest";
import { planFromEither } from "../../../../../../src/features/restore/service/copy/choose_repository.js";
import type { ReadOnlyRepository } from "../../../../../../src/postgres/backup_repository/repository.js";
import { chooseSource } from "../../../../../../src/postgres/backup_repository/source.js";
import { formatHistoryFile } from "../../../../../../src/postgres/data_directory/history_file.js";
import { backupAt, PLAN } from "./samples.js";

const signal = new AbortController().signal;
const nameOf = (text: string) => text.slice(0, 1).padStart(8, "0") + text.slice(2).padStart(16, "0");

/** @param text `down`, or segments as TIMELINE:NUMBER. A backup begins in 1:1 or at `*`, and timeline 2 in segment 3. */
function repository(text: string, index: number): ReadOnlyRepository {
  const segments = (text.match(/\d:\d/g) ?? []).map(nameOf);
  const withWal = [...new Set(segments.map((name) => BigInt(name.slice(0, 8))))];
  const [start] = /1:1|\d:\d(?=\*)/.exec(text) ?? [];
  const backups = start ? [{ ...backupAt("full", 1n, 0x100_2000n, 0), startSegment: nameOf(start) }] : [];
  const methods: Partial<ReadOnlyRepository> = {
    list: async () =>
      text === "down" ? Promise.reject(new Error(text)) : { systemIdentifier: "7", major: 15, backups, archive: null },
    timelines: async () => ({ withHistory: withWal.filter((each) => each > 1n), withWal }),
    historyFile: async (timeline) =>
      Buffer.from(formatHistoryFile({ timeline, ancestors: [{ timeline: 1n, end: 0x300_2000n }] }, 15)),
    segments: async () => segments,
  };
  return { ...methods, config: { repo: index + 1 } } as ReadOnlyRepository;
}

const plan = (...texts: string[]) =>
  planFromEither(texts.map(repository), { request: PLAN.request, leader: null, signal });

test.for([
  ["1:1 1:2", "1:1 1:2", "backup", []],
  ["1:1", "1:1 1:2", "backup.second", []],
  ["1:1 1:3", "1:1 1:2 1:3", "backup.second", []],
  ["1:1 1:2 1:3 1:4", "1:1 1:2 2:3", "backup.second", []],
  ["1:1 1:2 2:3", "1:1 1:2 1:3 1:4 2:3", "backup", []],
  ["1:1 1:2 1:5 1:6", "1:5* 1:6", "backup.second", []],
  ["1:1 1:2 1:3", "1:3*", "backup", []],
  ["", "1:1", "backup.second", ["repository_empty"]],
  ["1:1", "1:2", "backup", ["repository_behind"]],
] as const)("without a leader, of %j and %j, a restore uses %s", async ([first, second, source, codes]) => {
  expect(await plan(first, second)).toMatchObject({ source, warnings: codes.map((code) => ({ code })) });
});

test("an unreachable repository is not taken for an empty one", async () => {
  await expect(plan("down", "1:1")).rejects.toMatchObject({ code: "backup_repository_unreachable" });
  await expect(plan("", "down")).rejects.toMatchObject({ code: "backup_repository_unreachable" });
  const [own, second, restoreFrom] = ["", "down", "1:1"].map(repository);
  await expect(chooseSource({ repository: own, second, restoreFrom }, signal)).rejects.toThrow("down");
});

test("with a leader, a second repository that hangs after its listing does not block the first", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const segments = (limit: AbortSignal) =>
    new Promise<never>((_, reject) => limit.addEventListener("abort", () => reject(limit.reason)));
  const leader = {
    history: { timeline: 1n, ancestors: [] },
    systemIdentifier: "7",
    flush: async () => ({ lsn: 0x200_0000n, micros: 2n ** 51n, problem: null }),
  };
  const repositories = [repository("1:1 1:2", 0), { ...repository("1:1 1:2", 1), segments }];
  const planned = planFromEither(repositories, { request: PLAN.request, leader, signal });
  await vi.advanceTimersByTimeAsync(10 * 60_000);
  expect(await planned).toMatchObject({ source: "backup", warnings: [{ code: "backup_repository_unreachable" }] });
});
