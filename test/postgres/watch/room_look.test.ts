import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Trouble } from "../../../src/core/messages/postgres_facts.js";
import { RoomLook } from "../../../src/postgres/watch/room_look.js";
import { tempDir } from "../../temp_dir.js";

const MB = 2 ** 20;
let ending = new AbortController();
beforeEach(() => {
  ending = new AbortController();
});
afterEach(() => {
  ending.abort();
  vi.useRealTimers();
});

async function lookAt(free?: (path: string) => Promise<number | null>) {
  const top = await tempDir();
  const [dataDir, stateDir, wal] = ["pgdata", "state", "wal"].map((name) => join(top, name)) as [
    string,
    string,
    string,
  ];
  for (const path of [dataDir, stateDir, wal]) mkdirSync(path);
  symlinkSync(wal, join(dataDir, "pg_wal"));
  const reports: unknown[] = [];
  let troubles: readonly Trouble[] = [];
  const look = new RoomLook(
    {
      start: { dataDir, stateDir } as never,
      report: (report) => reports.push(report),
      troubles: (_, told) => {
        troubles = told;
      },
    },
    ending.signal,
    free,
  );
  return { look, reports, troubles: () => troubles, wal };
}

test("checks the real disk and reports only changes", async () => {
  const { look, reports } = await lookAt();
  await look.look();
  await look.look();
  expect(reports).toEqual([{ kind: "room_seen", room: { freeBytes: expect.any(Number), lacking: false } }]);
});

test("follows the pg_wal symlink to its disk", async () => {
  const { look, troubles, wal } = await lookAt(async (path) => (path.endsWith("/wal") ? 3 : 900) * MB);
  await look.look();
  expect(troubles()).toMatchObject([{ code: "disk_full", text: expect.stringContaining(wal) }]);
});

test("checks a hung disk only once and reports it", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const asked = vi.fn(() => new Promise<null>(() => undefined));
  const { look, troubles } = await lookAt(asked);
  void look.start();
  void look.look();
  await vi.waitFor(() => expect(asked).toHaveBeenCalled());
  vi.advanceTimersByTime(60_000);
  expect(asked).toHaveBeenCalledOnce();
  expect(troubles().map(({ code }) => code)).toEqual(["disk_silent"]);
});
