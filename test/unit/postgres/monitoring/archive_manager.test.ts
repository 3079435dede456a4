import { expect, onTestFinished, test, vi } from "vitest";
import { ArchiveManager } from "../../../../src/postgres/monitoring/archive_manager.js";
import { filesWithStatus } from "../../../../src/postgres/server/archive_status.js";
import type { SafeStartOptions } from "../../../../src/postgres/server/start_options.js";
import type { SqlRunner } from "../../../../src/postgres/session/runner.js";

vi.mock("node:fs/promises", () => ({ readdir: async () => [], rm: async () => undefined }));
vi.mock("../../../../src/postgres/replication/slots.js");
vi.mock("../../../../src/postgres/server/archive_status.js", { spy: true });
vi.mock("../../../../src/postgres/data_directory/control_data.js", () => ({
  readControlData: async () => ({ walSegmentBytes: 2 ** 24 }),
}));

test("a small backlog is reported by the age of its oldest file", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  let codes: string[] | null = null;
  const start = { dataDir: "/data", userSettings: { archive_command: "true" }, binaries: { major: 15 } };
  const manager = new ArchiveManager({
    start: start as unknown as SafeStartOptions,
    signal: new AbortController().signal,
    onArchived: vi.fn(),
    reportProblems: (_source, problems) => {
      codes = problems.map(({ code }) => code);
    },
  });
  const row = { flush_lsn: "0/9000100", failing: null, limit: String(2 ** 32) };
  const session = { query: async () => [row] } as unknown as SqlRunner;
  const history = { timeline: 1n, ancestors: [] };
  const after = async (seconds: number, ...ready: number[]) => {
    vi.advanceTimersByTime(seconds * 1000);
    vi.mocked(filesWithStatus).mockResolvedValue(ready.map((digit) => `00000001000000000000000${digit}`));
    await manager.lead(session, "log", history);
    return codes;
  };

  expect(await after(0, 1), "the previous sidecar's report stays, because the age is unknown").toBeNull();
  // The queue is never empty, but no file waits long.
  for (const digit of [2, 3, 4]) expect(await after(40, digit)).toEqual([]);
  expect(await after(40, 4, 5)).toEqual([]);
  expect(await after(40, 4, 5)).toEqual(["archive_behind"]);
  expect(await after(1, 5)).toEqual([]);
});
