import { mkdir, mkdtemp, readFile, rename, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { chooseOsUser, type OsUser } from "../../../../src/platform/process/os_user.js";
import { isRewindIncomplete, markRewindBegun } from "../../../../src/postgres/data_directory/data_dir.js";
import {
  cloneMarkerPath,
  markComplete,
  markIncomplete,
  newTablespacesDir,
  readCloneMarker,
} from "../../../../src/postgres/data_replacement/clone_marker.js";
import {
  checkOldDirNotOnlyCopy,
  discardOld,
  finishSwap,
  swap,
  swapMarkerPath,
} from "../../../../src/postgres/data_replacement/swap.js";

const ENDS = { startLsn: 1n, startTimeline: 2n, endLsn: 3n, endTimeline: 2n };

let rootDir: string;
let user: OsUser;
let paths: { dataDir: string; cloneDir: string; oldDir: string };

beforeEach(async () => {
  rootDir = await mkdtemp(join(tmpdir(), "quorate-swap-"));
  user = await chooseOsUser({});
  paths = { dataDir: join(rootDir, "data"), cloneDir: join(rootDir, "data.new"), oldDir: join(rootDir, "data.old") };
});
afterEach(() => rm(rootDir, { recursive: true, force: true }));

async function createLabeledDir(path: string, content: string): Promise<void> {
  await mkdir(path);
  await writeFile(join(path, "who"), content);
}

async function readLabel(path: string): Promise<string | null> {
  return readFile(join(path, "who"), "utf8").catch(() => null);
}

function markerOptions() {
  return { cloneDir: paths.cloneDir, tablespacesDir: newTablespacesDir(paths.cloneDir), user };
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

async function setUp(): Promise<void> {
  await createLabeledDir(paths.dataDir, "old");
  await createLabeledDir(paths.cloneDir, "clone");
  await markComplete(markerOptions(), ENDS);
}

async function expectSwapped(): Promise<void> {
  expect(await readLabel(paths.dataDir)).toBe("clone");
  expect(await readLabel(paths.oldDir)).toBe("old");
  expect(await exists(paths.cloneDir)).toBe(false);
  expect(await exists(cloneMarkerPath(paths.cloneDir))).toBe(false);
  expect(await exists(swapMarkerPath(paths.dataDir))).toBe(false);
}

describe("swap", () => {
  it("installs the clone and keeps the old data", async () => {
    await setUp();
    await swap({ ...paths, user });
    await expectSwapped();
    expect(await finishSwap(paths.dataDir, user)).toBe("nothing_to_do");
  });

  it("removes the marker of an interrupted rewind of the old data", async () => {
    await setUp();
    await markRewindBegun(paths.dataDir, user, "n2-rewind@3");
    expect(await isRewindIncomplete(paths.dataDir)).toBe(true);
    await swap({ ...paths, user });
    await expectSwapped();
    expect(await isRewindIncomplete(paths.dataDir)).toBe(false);
  });

  it("rejects an incomplete clone", async () => {
    await setUp();
    await markIncomplete(markerOptions());
    await expect(swap({ ...paths, user })).rejects.toThrow(expect.objectContaining({ code: "SWAP_REFUSED" }));
    expect(await readLabel(paths.dataDir)).toBe("old");
  });

  it("never overwrites previously replaced data", async () => {
    await setUp();
    await createLabeledDir(paths.oldDir, "earlier");
    await expect(swap({ ...paths, user })).rejects.toThrow(`mv ${paths.oldDir} ${paths.dataDir}.kept`);
    expect(await readLabel(paths.oldDir)).toBe("earlier");
    expect(await readLabel(paths.dataDir)).toBe("old");
  });

  it("fails with a hint before copying if the only data is in the old-data directory", async () => {
    await createLabeledDir(paths.oldDir, "earlier");
    await expect(checkOldDirNotOnlyCopy(paths)).rejects.toThrow(`mv ${paths.oldDir} ${paths.dataDir}.kept`);
    await createLabeledDir(paths.dataDir, "clone");
    await checkOldDirNotOnlyCopy(paths);
  });

  it.each(["missing", "empty"])("installs the first clone if the data directory is %s", async (kind) => {
    if (kind === "empty") await mkdir(paths.dataDir);
    await createLabeledDir(paths.cloneDir, "clone");
    await markComplete(markerOptions(), ENDS);
    await swap({ ...paths, user });
    expect(await readLabel(paths.dataDir)).toBe("clone");
    expect(await exists(paths.oldDir)).toBe(false);
  });
});

describe("recovery from a crash during a swap", () => {
  const intent = () => JSON.stringify({ cloneDir: paths.cloneDir, oldDir: paths.oldDir, hadData: true });
  const steps: readonly [string, () => Promise<void>][] = [
    ["after the marker was written", async () => {}],
    ["after the data was moved aside", () => rename(paths.dataDir, paths.oldDir)],
    [
      "after the clone was moved in",
      async () => {
        await rename(paths.dataDir, paths.oldDir);
        await rename(paths.cloneDir, paths.dataDir);
      },
    ],
    [
      "after the clone marker was removed",
      async () => {
        await rename(paths.dataDir, paths.oldDir);
        await rename(paths.cloneDir, paths.dataDir);
        await rm(cloneMarkerPath(paths.cloneDir));
      },
    ],
  ];

  it.each(steps)("%s", async (_title, crash) => {
    await setUp();
    await writeFile(swapMarkerPath(paths.dataDir), intent());
    await crash();
    expect(await finishSwap(paths.dataDir, user)).toBe("finished");
    await expectSwapped();
  });

  it("before the marker was written: nothing to do", async () => {
    await setUp();
    expect(await finishSwap(paths.dataDir, user)).toBe("nothing_to_do");
    expect(await readLabel(paths.dataDir)).toBe("old");
  });

  it("fails if a directory is missing", async () => {
    await setUp();
    await writeFile(swapMarkerPath(paths.dataDir), intent());
    await rm(paths.cloneDir, { recursive: true });
    await expect(finishSwap(paths.dataDir, user)).rejects.toThrow(expect.objectContaining({ code: "SWAP_REFUSED" }));
    expect(await readLabel(paths.dataDir)).toBe("old");
  });

  it("rejects a truncated marker and changes nothing", async () => {
    await setUp();
    await writeFile(swapMarkerPath(paths.dataDir), intent().slice(0, 20));
    await expect(finishSwap(paths.dataDir, user)).rejects.toThrow(expect.objectContaining({ code: "SWAP_REFUSED" }));
    await expect(swap({ ...paths, user })).rejects.toThrow(expect.objectContaining({ code: "SWAP_REFUSED" }));
    expect(await readLabel(paths.dataDir)).toBe("old");
    expect(await readLabel(paths.cloneDir)).toBe("clone");
  });
});

describe("discardOld", () => {
  it("deletes the old data", async () => {
    await setUp();
    await swap({ ...paths, user });
    await discardOld(paths);
    expect(await exists(paths.oldDir)).toBe(false);
    expect(await readLabel(paths.dataDir)).toBe("clone");
  });

  it("also deletes tablespace directories created by a clone, and no others", async () => {
    await setUp();
    const managed = newTablespacesDir(join(rootDir, "earlier"));
    const foreign = join(rootDir, "by_hand");
    for (const path of [managed, foreign, join(managed, "1"), join(foreign, "2"), join(paths.dataDir, "pg_tblspc")])
      await mkdir(path);
    await symlink(join(managed, "1"), join(paths.dataDir, "pg_tblspc", "1"));
    await symlink(join(foreign, "2"), join(paths.dataDir, "pg_tblspc", "2"));
    await swap({ ...paths, user });
    await discardOld(paths);
    expect(await exists(managed)).toBe(false);
    expect(await exists(join(foreign, "2"))).toBe(true);
  });

  it("keeps the old data if it may be the only copy", async () => {
    await createLabeledDir(paths.oldDir, "old");
    await expect(discardOld(paths)).rejects.toThrow(expect.objectContaining({ code: "SWAP_REFUSED" }));
    expect(await readLabel(paths.oldDir)).toBe("old");
  });

  it("never deletes the data directory itself", async () => {
    await createLabeledDir(paths.dataDir, "old");
    await expect(discardOld({ dataDir: paths.dataDir, oldDir: paths.dataDir })).rejects.toThrow(
      expect.objectContaining({ code: "SWAP_REFUSED" }),
    );
    await expect(discardOld({ dataDir: paths.dataDir, oldDir: rootDir })).rejects.toThrow(
      expect.objectContaining({ code: "SWAP_REFUSED" }),
    );
    expect(await readLabel(paths.dataDir)).toBe("old");
  });
});

describe("clone marker", () => {
  it("survives a round trip", async () => {
    await markComplete(markerOptions(), ENDS);
    expect(await readCloneMarker(paths.cloneDir)).toMatchObject({ kind: "complete", ends: ENDS });
  });

  it.each([
    ["torn", '{"kind":"comp'],
    ["foreign", '{"kind":"complete","ends":{"startLsn":"x"}}'],
    ["empty", ""],
  ])("reports a %s marker as damaged", async (_title, text) => {
    await writeFile(cloneMarkerPath(paths.cloneDir), text);
    const marker = await readCloneMarker(paths.cloneDir);
    expect(marker.kind).toBe("damaged");
  });

  it("reports none if the file is missing", async () => {
    expect(await readCloneMarker(paths.cloneDir)).toEqual({ kind: "none" });
  });
});
