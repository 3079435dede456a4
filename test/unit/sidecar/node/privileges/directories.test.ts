import { chmod, chown, lchown, link, lstat, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { isProtectedFrom } from "../../../../../src/platform/path_safety.js";
import { prepareNodeDirectories } from "../../../../../src/sidecar/node/privileges/directories.js";
import { NEEDS_ROOT } from "../../../../support/runner/skip.js";

const USER = { name: "nobody", uid: 65_534, gid: 65_534, drop: true };
const STATE = 'QUORATE-STATE 3 5 x\n{"cluster":"shop","node":"n1","incarnation":"i"}\n';

describe("transferring a node's directories from root to the PostgreSQL user", NEEDS_ROOT, () => {
  let root: string;
  const at = (...names: string[]) => join(root, ...names);
  const ownerOf = async (...names: string[]) => (await lstat(at(...names))).uid;
  const transfer = (dataDir: string) => prepareNodeDirectories({ dataDir, cluster: "shop", node: "n1", user: USER });

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "quorate-root-"));
    await chmod(root, 0o755);
  });
  afterEach(async () => {
    await rm(root, { recursive: true, force: true });
  });

  async function createLegacyNode(...names: string[]): Promise<void> {
    await mkdir(at(...names, "state"), { recursive: true });
    for (const file of ["quorate.state", "quorate.lock", "credentials.json"])
      await writeFile(at(...names, "state", file), STATE, { mode: 0o600 });
  }

  it("creates the directories and leaves their parents owned by root", async () => {
    transfer(at("shop", "n1"));
    expect([await ownerOf("shop"), await ownerOf("shop", "n1"), await ownerOf("shop", "n1", "state")]).toEqual([
      0,
      USER.uid,
      USER.uid,
    ]);
  });

  it("transfers files that an older version wrote as root, without following symlinks", async () => {
    await createLegacyNode("n1");
    await writeFile(at("secret"), "s", { mode: 0o600 });
    await symlink(at("secret"), at("n1", "state", "link"));
    transfer(at("n1"));
    for (const file of ["quorate.state", "quorate.lock", "credentials.json"])
      expect(await ownerOf("n1", "state", file)).toBe(USER.uid);
    expect(await ownerOf("secret")).toBe(0);
  });

  it("transfers only sidecar files once the user owns the directory", async () => {
    await createLegacyNode("n1");
    transfer(at("n1"));
    const state = (name: string) => at("n1", "state", name);
    // The older version runs again for a while. The user moves a root-owned file here and links to others.
    await rm(state("quorate.state"));
    await writeFile(state("quorate.state"), STATE, { mode: 0o600 });
    await writeFile(state("moved"), "root's own", { mode: 0o600 });
    await writeFile(at("other.state"), STATE, { mode: 0o600 });
    await link(at("other.state"), state("second name"));
    await symlink(at("other.state"), state("link"));
    transfer(at("n1"));
    expect(await ownerOf("n1", "state", "quorate.state")).toBe(USER.uid);
    expect(await ownerOf("n1", "state", "moved")).toBe(0);
    expect(await ownerOf("other.state")).toBe(0);
  });

  it("does not follow a symlink that the user created above the data directory", async () => {
    await mkdir(at("home"));
    await chown(at("home"), USER.uid, USER.gid);
    await mkdir(at("etc", "n1", "state"), { recursive: true });
    await writeFile(at("etc", "n1", "state", "passwords"), "p", { mode: 0o600 });
    await symlink(at("etc"), at("home", "shop"));
    await lchown(at("home", "shop"), USER.uid, USER.gid);
    transfer(at("home", "shop", "n1"));
    transfer(at("home", "shop", "n2"));
    expect([await ownerOf("etc", "n1"), await ownerOf("etc", "n1", "state")]).toEqual([0, 0]);
    expect(await ownerOf("etc", "n1", "state", "passwords")).toBe(0);
    await expect(lstat(at("etc", "n2"))).rejects.toThrow(/ENOENT/);
  });

  it("transfers an older version's node in the user's home directory, and no other node", async () => {
    await createLegacyNode("home", "n1");
    await createLegacyNode("home", "other");
    const other = await readFile(at("home", "other", "state", "quorate.state"), "utf8");
    await writeFile(at("home", "other", "state", "quorate.state"), other.replace('"n1"', '"n2"'));
    await chown(at("home"), USER.uid, USER.gid);
    transfer(at("home", "n1"));
    transfer(at("home", "other"));
    expect([await ownerOf("home", "n1"), await ownerOf("home", "n1", "state")]).toEqual([USER.uid, USER.uid]);
    expect([await ownerOf("home", "other"), await ownerOf("home", "other", "state")]).toEqual([0, 0]);
  });

  it("detects which paths the user can modify", async () => {
    const user = { uid: USER.uid, groups: [USER.gid] };
    await mkdir(at("shared"));
    await chmod(at("shared"), 0o1777);
    await writeFile(at("shared", "theirs"), "");
    await chown(at("shared", "theirs"), 12_345, 12_345);
    await writeFile(at("shared", "roots"), "");
    await mkdir(at("group"), { mode: 0o775 });
    await chmod(at("group"), 0o775);
    await chown(at("group"), 0, USER.gid);
    await symlink("shared/../group", at("link"));
    const isProtected = (...names: string[]) => isProtectedFrom(at(...names), user);
    expect(isProtected("missing", "n1")).toBe(true);
    expect(isProtected("shared", "roots")).toBe(true);
    expect(isProtected("shared", "theirs")).toBe(false);
    expect(isProtected("shared", "missing")).toBe(false);
    expect(isProtected("group", "file")).toBe(false);
    expect(isProtected("link", "file")).toBe(false);
  });
});
