import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import type { History } from "../../../../src/core/wal/history.js";
import { chooseBackup } from "../../../../src/postgres/backup_repository/choose_backup.js";
import type { BaseBackup } from "../../../../src/postgres/backup_repository/repository.js";
import {
  commandText,
  guardedRestoreCommand,
  isSegmentInHistory,
  shellFetchCommand,
} from "../../../../src/postgres/backup_repository/restore_command.js";
import { segmentName } from "../../../../src/postgres/data_directory/segment_name.js";

const MB = 2n ** 20n;
const GB4 = 2n ** 32n;
/** Timeline 2 ends within a segment, 3 in the same one, and 26 at a boundary beyond 4 GB. */
const HISTORY: History = {
  timeline: 30n,
  ancestors: [
    { timeline: 2n, end: 80n * MB + 100n },
    { timeline: 3n, end: 80n * MB + 900n },
    { timeline: 26n, end: 11n * GB4 + 32n * MB },
  ],
};

/** Expands the command as PostgreSQL does. */
function restore(command: string, file: string) {
  const line = command.replace(/%([fp%])/g, (_, letter) => (letter === "f" ? file : letter === "p" ? "pg_wal/X" : "%"));
  return spawnSync("/bin/sh", ["-c", line], { encoding: "utf8" });
}

test.each([MB, 16n * MB])("fetches only segments that end by their timeline's branch point (%s bytes)", (bytes) => {
  const command = guardedRestoreCommand(HISTORY, bytes, shellFetchCommand("true"));
  for (const timeline of [2n, 3n, 4n, 26n, 30n, 31n])
    for (const near of [80n * MB, GB4, 11n * GB4 + 32n * MB])
      for (const number of [near / bytes - 1n, near / bytes]) {
        const end = HISTORY.ancestors.find((ancestor) => ancestor.timeline === timeline)?.end ?? 0n;
        const isAllowed = timeline === HISTORY.timeline || (number + 1n) * bytes <= end;
        const name = segmentName({ timeline, number }, bytes);
        expect(restore(command, name).status, name).toBe(isAllowed ? 0 : 1);
        expect(isSegmentInHistory(name, HISTORY, bytes), name).toBe(isAllowed);
      }
});

test("fetches only the history files of the history", () => {
  const command = guardedRestoreCommand(HISTORY, MB, shellFetchCommand("true"));
  const statuses = ["03", "04", "1A", "1E", "1F"].map((digits) => restore(command, `000000${digits}.history`).status);
  expect(statuses).toEqual([0, 1, 0, 0, 1]);
});

test.each([
  ["exit 74", 1],
  ["exit 1", 255],
  ["exit 103", 255],
  ["no-such-program", 255],
  ["kill -9 $$", 255],
])("reports only the tool's own code as a missing file: %s", (fetch, status) => {
  const command = guardedRestoreCommand(HISTORY, MB, shellFetchCommand(fetch, 74));
  expect(restore(command, "0000001E.history").status).toBe(status);
});

test("passes a path with quotes, variables and percent signs unchanged", () => {
  const path = `/it's 100%f "$HOME" \`id\`; %p`;
  const command = guardedRestoreCommand(HISTORY, MB, { command: `${commandText(["echo", path])} %f`, notFoundCode: 1 });
  expect(restore(command, "0000001E.history").stdout).toBe(`${path} 0000001E.history\n`);
});

test("chooses the newest backup that the history contains and that ends by the target", () => {
  const backup = (label: string, timeline: bigint, lsn: bigint, stoppedAtMs: number) =>
    ({ label, start: { timeline, lsn: lsn - 10n }, stop: { timeline, lsn }, stoppedAtMs }) as BaseBackup;
  const backups = [
    backup("old", 2n, 40n * MB, 1000),
    backup("ends after the branch point", 2n, 80n * MB + 101n, 2000),
    backup("new", 26n, 90n * MB, 3000),
    backup("abandoned", 28n, 12n * GB4, 4000),
  ];
  expect(chooseBackup(backups, HISTORY, { kind: "latest" })?.label).toBe("new");
  const damaged = backups.map((each) => ({ ...each, isDamaged: each.label === "new" }));
  expect(chooseBackup(damaged, HISTORY, { kind: "latest" })?.label).toBe("old");
  expect(chooseBackup(backups, HISTORY, { kind: "time", atMs: 2999 })?.label).toBe("old");
  expect(chooseBackup(backups, HISTORY, { kind: "lsn", lsn: 90n * MB })?.label).toBe("new");
  expect(chooseBackup(backups, HISTORY, { kind: "lsn", lsn: 40n * MB - 1n })).toBeNull();
});
