import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { initialDurable } from "../../../../src/core/state/durable.js";
import {
  checkDataDirLocation,
  containsUnknownData,
  findMissingMount,
} from "../../../../src/sidecar/node/data_dir_checks.js";
import { tempDir } from "../../../support/temp_dir.js";

/** Creates a directory that looks like a PostgreSQL data directory. */
async function postgresIn(dir: string): Promise<string> {
  await mkdir(dir, { recursive: true });
  await writeFile(join(dir, "PG_VERSION"), "15\n");
  return dir;
}

const refusal = (code: string, path: string) => ({ code, message: expect.stringContaining(path) });

describe("data_dir of a new node", () => {
  const errorFor = (data_dir: string) =>
    checkDataDirLocation({ id: "n1", data_dir, postgres: { data_dir: null } }).then(
      () => null,
      (error: unknown) => error,
    );

  test("must not be a PostgreSQL data directory, as in Patroni, or be inside one", async () => {
    const main = await postgresIn(join(await tempDir(), "15/main"));
    expect(await errorFor(main)).toMatchObject(refusal("data_dir_in_pgdata", main));
    expect(await errorFor(join(main, "quorate/n1"))).toMatchObject(refusal("data_dir_in_pgdata", main));
    expect(await readdir(main)).toEqual(["PG_VERSION"]);
  });

  test("is suggested in the error if the path is the pgdata of an existing node", async () => {
    const node = await tempDir();
    await postgresIn(join(node, "pgdata"));
    await mkdir(join(node, "state"));
    await writeFile(join(node, "state/quorate.state"), "");
    expect(await errorFor(join(node, "pgdata"))).toMatchObject({
      code: "data_dir_in_pgdata",
      message: expect.stringMatching(`${node}(?!/)`),
    });
    expect(await errorFor(node)).toBeNull();
  });

  test("may be missing, empty, or any directory that already holds the node's state", async () => {
    const dir = await tempDir();
    expect(await errorFor(join(dir, "a/b"))).toBeNull();
    expect(await errorFor(dir)).toBeNull();
    await postgresIn(dir);
    await mkdir(join(dir, "state"));
    await writeFile(join(dir, "state/quorate.state"), "");
    expect(await errorFor(dir)).toBeNull();
  });
});

describe("unmounted disk detection", () => {
  const fstab = [
    "# a comment /srv/pg",
    "UUID=1 / ext4 defaults 0 1",
    "/dev/sdb1 /srv/pg/ xfs noatime 0 2",
    "/dev/sdc1\t/srv/my\\040disk ext4 defaults,nofail 0 2",
    "/dev/sda2 none swap sw 0 0",
  ].join("\n");
  const mounted = (...points: string[]) => points.map((point) => `36 35 98:0 / ${point} rw - xfs /dev/x rw`).join("\n");

  test.each([
    ["/srv/pg/shop/n1", "/srv/pg", "/"],
    ["/srv/pg", "/srv/pg", "/"],
    ["/srv/my disk/n1", "/srv/my disk", "/"],
    ["/srv/pg/n1", null, "/ /srv/pg"],
    ["/srv/pgother/n1", null, "/"],
    ["/var/lib/quorate/shop/n1", null, "/"],
  ])("%s: %s is missing while %s are mounted", (path, missing, points) => {
    expect(findMissingMount(path, fstab, mounted(...points.split(" ")))).toBe(missing);
  });

  test("reports nothing if the mount table is unavailable", () => {
    expect(findMissingMount("/srv/pg/n1", fstab, null)).toBeNull();
  });
});

describe("data directory of a node", () => {
  const user = { name: "me", uid: process.geteuid?.() ?? 0 };
  const fresh = initialDurable("shop", "n1", "abc");
  const errorFor = (environment: Parameters<typeof containsUnknownData>[0]) =>
    containsUnknownData(environment).then(
      () => null,
      (error: unknown) => error,
    );

  test("is accepted only if the state file records data", async () => {
    const dataDir = await postgresIn(join(await tempDir(), "pgdata"));
    expect(await errorFor({ durable: fresh, dataDir, user })).toMatchObject(refusal("unknown_data", dataDir));
    expect(await errorFor({ durable: { ...fresh, hadData: true }, dataDir, user })).toBeNull();
    expect(await errorFor({ durable: { ...fresh, joining: 3n }, dataDir, user })).toBeNull();
    expect(await errorFor({ durable: fresh, dataDir: `${dataDir}.none`, user })).toBeNull();
  });

  test("must be owned by the sidecar's user", async () => {
    const dataDir = await postgresIn(join(await tempDir(), "pgdata"));
    const other = { name: "other", uid: user.uid + 1 };
    const error = await errorFor({ durable: { ...fresh, hadData: true }, dataDir, user: other });
    expect(error).toMatchObject(refusal("wrong_data_owner", dataDir));
  });

  test("with an interrupted swap is rejected if the state file records no data", async () => {
    const dataDir = join(await tempDir(), "pgdata");
    await writeFile(`${dataDir}.swap`, "{}");
    expect(await errorFor({ durable: fresh, dataDir, user })).toMatchObject(refusal("unknown_data", dataDir));
  });
});
