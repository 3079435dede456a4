import * as fs from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { chooseOsUser, type OsUser } from "../../../src/platform/os_user.js";
import { markComplete, newTablespacesDir } from "../../../src/postgres/clone/clone_marker.js";
import { DAMAGED_PART, damagedDirOf, keptDirectories } from "../../../src/postgres/clone/damaged_data.js";
import { stagedName } from "../../../src/postgres/clone/part_exchange.js";
import { discardOld, finishSwap, swap } from "../../../src/postgres/clone/rejoin.js";
import { tempDir } from "../../temp_dir.js";

/** The number of file system changes that succeed before the simulated crash. */
const life = vi.hoisted(() => ({ left: Number.POSITIVE_INFINITY }));

vi.mock("node:fs/promises", async (original) => {
  const real = await original<typeof fs>();
  const mortal =
    <A extends unknown[], R>(change: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      if (life.left <= 0) throw new Error("killed");
      life.left--;
      return change(...args);
    };
  const changes = { rename: real.rename, rm: real.rm, rmdir: real.rmdir, mkdir: real.mkdir, symlink: real.symlink };
  return { ...real, ...Object.fromEntries(Object.entries(changes).map(([name, f]) => [name, mortal(f as never)])) };
});

const ENDS = { startLsn: 1n, startTimeline: 2n, endLsn: 3n, endTimeline: 2n };
const VERSION = "PG_15_202209061";

let home: string;
let user: OsUser;
const places = () => ({
  dataDir: join(home, "pgdata"),
  cloneDir: join(home, "pgdata.clone"),
  oldDir: join(home, "pgdata.old"),
});

async function write(path: string, content: string): Promise<void> {
  await fs.mkdir(join(path, ".."), { recursive: true });
  await fs.writeFile(path, content);
}

/** Creates a data directory or clone with its WAL and a tablespace on separate disks. */
async function dataOn(dir: string, who: string, folder: string): Promise<void> {
  await write(join(dir, "who"), who);
  await fs.mkdir(join(dir, "pg_tblspc"));
  await fs.symlink(join(home, "wal_disk"), join(dir, "pg_wal"));
  await fs.symlink(join(home, "fast_disk"), join(dir, "pg_tblspc/16384"));
  await write(join(home, "wal_disk", folder, `of_${who}`), who);
  await write(join(home, "wal_disk", folder, "000000010000000000000001"), who);
  await write(join(home, "fast_disk", folder, VERSION, "5/16385"), who);
}

async function ready(): Promise<void> {
  life.left = Number.POSITIVE_INFINITY;
  home = await tempDir();
  const { dataDir, cloneDir } = places();
  for (const disk of ["wal_disk", "fast_disk"]) await write(join(home, disk, "lost+found/orphan"), "the disk's");
  await dataOn(dataDir, "old", "");
  const tablespacesDir = newTablespacesDir(cloneDir);
  await dataOn(cloneDir, "new", stagedName(tablespacesDir));
  await markComplete({ cloneDir, tablespacesDir, user }, ENDS);
}

/** Returns the contents of the files that PostgreSQL would reach through this directory. */
async function through(dir: string): Promise<readonly (string | null)[]> {
  const files = ["who", "pg_wal/000000010000000000000001", `pg_tblspc/16384/${VERSION}/5/16385`];
  return Promise.all(files.map((file) => fs.readFile(join(dir, file), "utf8").catch(() => null)));
}

async function expectSwapped(): Promise<void> {
  const { dataDir, oldDir } = places();
  expect(await through(dataDir)).toEqual(["new", "new", "new"]);
  expect(await through(oldDir)).toEqual(["old", "old", "old"]);
  expect(await fs.readlink(join(dataDir, "pg_wal"))).toBe(join(home, "wal_disk"));
  expect((await fs.readdir(join(home, "wal_disk"))).sort()).toEqual([
    "000000010000000000000001",
    "lost+found",
    "of_new",
    "quorate_old",
  ]);
  expect((await fs.readdir(join(home, "fast_disk"))).sort()).toEqual([VERSION, "lost+found", "quorate_old"]);
}

beforeEach(async () => {
  user = await chooseOsUser({});
  await ready();
});

describe("swapping a data directory with external WAL and tablespace directories", () => {
  it("exchanges the contents, keeps the mount points, and deletes the old contents with the old data", async () => {
    await swap({ ...places(), user });
    await expectSwapped();
    await discardOld(places());
    expect(await through(places().dataDir)).toEqual(["new", "new", "new"]);
    expect((await fs.readdir(join(home, "fast_disk"))).sort()).toEqual([VERSION, "lost+found"]);
    expect(await fs.readdir(join(home, "wal_disk"))).not.toContain("quorate_old");
  });

  it("keeps data with damaged WAL on all disks through a crash, a later clone and its cleanup", async () => {
    const { dataDir, cloneDir } = places();
    const oldDir = damagedDirOf(dataDir);
    const parts = ["wal_disk", "fast_disk"].map((disk) => join(home, disk, DAMAGED_PART));
    expect(await keptDirectories(dataDir)).toEqual([]);
    life.left = 4;
    await expect(swap({ ...places(), oldDir, oldPart: DAMAGED_PART, user })).rejects.toThrow();
    life.left = Number.POSITIVE_INFINITY;
    expect(await finishSwap(dataDir, user)).toBe("finished");
    await discardOld(places());
    const tablespacesDir = newTablespacesDir(cloneDir);
    await dataOn(cloneDir, "newer", stagedName(tablespacesDir));
    await markComplete({ cloneDir, tablespacesDir, user }, ENDS);
    await swap({ ...places(), user });
    await discardOld(places());
    expect(await through(dataDir)).toEqual(["newer", "newer", "newer"]);
    expect(await through(oldDir)).toEqual(["old", "old", "old"]);
    expect(await keptDirectories(dataDir)).toEqual([oldDir, ...parts]);
    await fs.rm(oldDir, { recursive: true });
    expect(await keptDirectories(dataDir)).toEqual(parts);
  });

  it("leaves either the old or the new data intact after a crash at any step", async () => {
    let killed = 0;
    for (let changes = 0; ; changes++) {
      await ready();
      life.left = changes;
      const outcome = await swap({ ...places(), user }).then(
        () => "swapped",
        () => "killed",
      );
      life.left = Number.POSITIVE_INFINITY;
      if (outcome === "swapped") break;
      killed++;
      // The recovery may crash too.
      life.left = Math.floor(changes / 2);
      await finishSwap(places().dataDir, user).catch(() => undefined);
      life.left = Number.POSITIVE_INFINITY;
      if ((await finishSwap(places().dataDir, user)) === "finished" || (await fs.readdir(home)).includes("pgdata.old"))
        await expectSwapped();
      else expect(await through(places().dataDir)).toEqual(["old", "old", "old"]);
    }
    expect(killed).toBeGreaterThan(15);
  });

  it("changes nothing if another node has since created a tablespace at the location", async () => {
    await fs.rm(join(places().dataDir, "pg_tblspc/16384"));
    await expect(swap({ ...places(), user })).rejects.toMatchObject({ code: "tablespace_in_use" });
    const theirs = join(home, "fast_disk", VERSION, "5/16385");
    expect(await fs.readFile(theirs, "utf8")).toBe("old");
    expect(await fs.readdir(home)).not.toContain("pgdata.old");
  });

  it("keeps old contents left by an earlier swap", async () => {
    await write(join(home, "fast_disk/quorate_old", VERSION, "5/16385"), "earlier");
    await expect(swap({ ...places(), user })).rejects.toMatchObject({ code: "old_data_exists" });
    expect(await through(places().dataDir)).toEqual(["old", "old", "old"]);
  });
});
