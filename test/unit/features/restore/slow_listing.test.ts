/** A real `commands.list`, with a simulated clock. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay, setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { CommitRestoreRequest } from "../../../../src/core/messages/restore.js";
import { Catalog } from "../../../../src/features/backup/service/catalog.js";
import { CommitRequests } from "../../../../src/features/restore/service/commit/requests.js";
import { CommandReader } from "../../../../src/postgres/backup_repository/commands/reader.js";
import { JobRegistry } from "../../../../src/sidecar/node/jobs.js";
import { tempDir } from "../../../support/temp_dir.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";

const { signal } = new AbortController();

/** `advanceTimersByTimeAsync` would wait for the event loop after each of thousands of timers. */
async function passMinutes(minutes: number): Promise<void> {
  for (let seconds = 0; seconds < minutes * 60; seconds += 2) {
    await turn();
    vi.advanceTimersByTime(2_000);
  }
}

beforeEach(
  () =>
    void vi.useFakeTimers({ toFake: ["performance", "setInterval", "clearInterval", "setTimeout", "clearTimeout"] }),
);
afterEach(() => void vi.useRealTimers());

/** The listing runs `meanwhile` repeatedly until `finish` is called. */
async function slowRepository(meanwhile = ":") {
  const directory = await tempDir();
  const done = join(directory, "done");
  const list = `until test -e ${done}; do ${meanwhile}; sleep 0.01; done; echo 000000070000000000000001`;
  const commands = { kind: "commands", list } as never;
  const repository = new CommandReader({ repository: commands } as never, commands, { directory } as never);
  const committer = {
    check: async () => null,
    sources: { copies: { ready: () => null } },
    options: { start: { repository } },
  };
  const jobs = new JobRegistry("n1", () => undefined);
  const requests = new CommitRequests(
    { state: freshState() } as never,
    committer as never,
    () => null,
    {} as never,
    jobs,
    signal,
  );
  const check = (kind: "restored" | "previous") =>
    requests.check({
      source: { kind },
      minTerm: 0n,
      assumeNoMigration: true,
      cause: "by alice",
    } as CommitRestoreRequest);
  return { repository, jobs, check, finish: () => writeFile(done, "") };
}

test("a listing that is silent for 29 minutes serves backups and restores", async () => {
  const { repository, check, finish } = await slowRepository();
  const results = Promise.all([new Catalog(repository).refresh(signal), check("restored")]);
  await passMinutes(29);
  await finish();
  expect(await results).toMatchObject([{ backups: [] }, { request: { minTerm: 8n } }]);
});

test("a listing may take longer while it prints names", async () => {
  const { check, finish } = await slowRepository("echo 000000010000000000000001");
  const checked = check("restored");
  for (let minutes = 0; minutes < 32; minutes++) await Promise.all([passMinutes(1), delay(30)]);
  await finish();
  expect(await checked).toMatchObject({ request: { minTerm: 8n } });
});

test("a listing that prints only errors is ended", async () => {
  const { repository } = await slowRepository("echo retrying >&2");
  const listed = Promise.allSettled([repository.timelines(signal)]);
  await passMinutes(31);
  expect(await listed).toMatchObject([{ reason: { code: "backup_repository_timeout" } }]);
});

test("an undo does not depend on a hung listing", async () => {
  const checked = (await slowRepository()).check("previous");
  await passMinutes(1);
  expect(await checked).toMatchObject({ request: { minTerm: 0n } });
});

test.for(["restored", "previous"] as const)("Ctrl-C during the listing cancels the use of %s data", async (kind) => {
  const { jobs, check } = await slowRepository();
  const checked = check(kind);
  await passMinutes(0.1);
  expect(await jobs.cancel("by alice")).toMatchObject({ takenBack: true });
  expect(await checked).toMatchObject({ refusal: { code: "not_possible" } });
});
