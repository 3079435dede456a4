import { once } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  type ArchiveState,
  checkArchiveIsStill,
  watchArchives,
} from "../../../../../../src/features/quorum_loss/service/last_copy/original.js";
import type { ReadOnlyRepository } from "../../../../../../src/postgres/backup_repository/repository.js";
import { Job } from "../../../../../../src/sidecar/node/jobs.js";
import type { NodeContext } from "../../../../../../src/sidecar/node/service.js";

const [FIRST, SECOND] = ["000000020000000000000007", "000000020000000000000008"];
const CONTEXT = {
  node: { id: "n1", postgres: { settings: {} } },
  log: { logger: { warn: () => undefined } },
} as unknown as NodeContext;

function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
}

/** An archive whose last segment was `FIRST` when the plan read it. */
function archiveAt(path: string, readLast: (signal: AbortSignal) => Promise<string>): ArchiveState {
  const repository = {
    // The repository's clock is ahead.
    lastArchivedMs: async () => Date.now() + 3_600_000,
    config: { tool: "pgbackrest", stanza: "shop", repository: { kind: "path", path }, options: {} },
    list: async (signal: AbortSignal) => ({ archive: { first: FIRST, last: await readLast(signal) } }),
  };
  return { repository: repository as unknown as ReadOnlyRepository, lastSegment: FIRST, lastCommit: null };
}

describe("the last check of the archives", () => {
  /** Like a tool in uninterruptible sleep, which `runProgram` abandons 10 s after the abort. */
  async function hang(signal: AbortSignal): Promise<string> {
    await once(signal, "abort");
    await new Promise((resolve) => setTimeout(resolve, 10_000));
    throw signal.reason;
  }

  test.for([
    { second: hang, code: null },
    { second: async () => SECOND, code: "original_running" },
  ])("ends with $code before the request times out, although a repository hangs", async ({ second, code }) => {
    useFakeClock();
    const ended = vi.fn();
    void checkArchiveIsStill(CONTEXT, [archiveAt("/a", hang), archiveAt("/b", second)]).then((obstacle) =>
      ended(obstacle?.code ?? null),
    );
    await vi.advanceTimersByTimeAsync(25_000);
    expect(ended).toHaveBeenCalledWith(code);
  });
});

test("a further plan waits again only for another last segment, if the repository's clock is ahead", async () => {
  useFakeClock();
  const sightings = new Map<string, number>();
  const waits = async (lastSegment: string) => {
    const job = new Job({ description: "plan" });
    const archive = { ...archiveAt("/a", async () => lastSegment), lastSegment };
    // A wait begins with a progress report. It then lasts the whole interval.
    const progress = vi.spyOn(job, "progress").mockImplementation(() => void vi.advanceTimersByTime(125_000));
    expect(await watchArchives(CONTEXT, [archive], job, sightings)).toBeNull();
    return progress.mock.calls.length > 0;
  };
  expect([await waits(FIRST), await waits(FIRST), await waits(SECOND)]).toEqual([true, false, true]);
});
