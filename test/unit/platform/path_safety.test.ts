import { chmod, chown, link, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { openDebianFiles } from "../../../src/features/adoption/command/leave/debian_files.js";
import { findUnsafeComponent } from "../../../src/platform/path_safety.js";
import { NEEDS_ROOT } from "../../support/runner/skip.js";

const OTHER = 12_345;

describe("paths that only root can redirect", NEEDS_ROOT, () => {
  let root: string;
  const at = (...names: string[]) => join(root, ...names);

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "quorate-root-"));
    await chmod(root, 0o755);
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    await rm(root, { recursive: true, force: true });
  });

  async function createDir(name: string, mode: number, owner = 0): Promise<void> {
    await mkdir(at(name));
    await chmod(at(name), mode);
    await chown(at(name), owner, owner);
  }

  it("returns the first path component that another user could redirect", async () => {
    await createDir("tls", 0o755);
    await createDir("home", 0o700, OTHER);
    await createDir("open", 0o775);
    await createDir("shared", 0o1777);
    for (const name of ["tls", "home", "open", "shared"]) await writeFile(at(name, "tls.key"), "");
    await link(at("tls", "tls.key"), at("shared", "second name"));
    await symlink("../home/tls.key", at("tls", "link"));
    await symlink("tls/tls.key", at("live"));
    // A file that certificate renewal left owned by another user is still at a path that only root controls.
    await writeFile(at("tls", "theirs"), "");
    await chown(at("tls", "theirs"), OTHER, OTHER);
    for (const path of [at("tls", "tls.key"), at("live"), at("shared", "tls.key"), at("tls", "theirs")])
      expect(findUnsafeComponent(path), path).toBeNull();
    expect(findUnsafeComponent(at("home", "tls.key"))).toBe(at("home"));
    expect(findUnsafeComponent(at("open", "tls.key"))).toBe(at("open"));
    expect(findUnsafeComponent(at("shared", "second name"))).toBe(at("shared", "second name"));
    expect(findUnsafeComponent(at("tls", "link"))).toBe(at("home"));
  });

  it("opens only those Debian configuration files that only root can write", async () => {
    vi.stubEnv("PG_CLUSTER_CONF_ROOT", at("etc"));
    for (const name of ["main", "other", "theirs"]) {
      await mkdir(at("etc", "15", name), { recursive: true });
      const data = name === "other" ? "/data/other" : "/data/main";
      await writeFile(at("etc", "15", name, "postgresql.conf"), `data_directory = '${data}'\n`);
      await writeFile(at("etc", "15", name, "pg_hba.conf"), "");
    }
    await chown(at("etc", "15", "theirs"), OTHER, OTHER);
    await writeFile(at("etc", "15", "main", "start.conf"), "auto\n");
    await chown(at("etc", "15", "main", "pg_hba.conf"), OTHER, OTHER);
    const opened = await openDebianFiles("/data/main");
    for (const file of opened.values()) await file.close();
    expect([...opened.keys()].sort()).toEqual([
      at("etc", "15", "main", "postgresql.conf"),
      at("etc", "15", "main", "start.conf"),
    ]);
  });
});
