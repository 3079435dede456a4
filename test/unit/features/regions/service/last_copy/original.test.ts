import { once } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  type ArchiveState,
  checkArchiveIsStill,
} from "../../../../../../src/features/regions/service/last_copy/original.js";
import type { ReadOnlyRepository } from "../../../../../../src/postgres/backup_repository/repository.js";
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
