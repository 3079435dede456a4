import { expect, it } from "vitest";
import { BackupNotices } from "../../../../src/postgres/clone/backup_notices.js";

it("lists each file with corrupt pages once, in any message language", () => {
  const notices = new BackupNotices();
  const corrupt = (path: string) =>
    notices.add({ routine: "sendFile", message: `Prüfsummenüberprüfung fehlgeschlagen in Datei »${path}«, Block 3` });
  for (const path of ["./base/5/1", "./base/5/1", "./base/5/2", "./base/5/3", "./base/5/4"]) corrupt(path);
  expect(notices.corruptFiles()).toBe("base/5/1, base/5/2, base/5/3 and 1 more");
});

it("rejects a backup that skips symlinked data, and accepts one that skips logs or sockets", () => {
  const notices = new BackupNotices();
  const skips = (path: string) => notices.add({ routine: "sendDir", message: `skipping special file "${path}"` });
  for (const harmless of ["./log", "./postgresql.conf", "./pg_hba.conf", "./pg_log", "./.s.PGSQL.5432"])
    expect(() => skips(harmless)).not.toThrow();
  for (const data of ["./base", "./base/5", "./pg_xact", "./global/1260"])
    expect(() => skips(data)).toThrow(expect.objectContaining({ code: "clone_refused" }));
});
