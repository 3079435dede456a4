import { chmod, chown, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadConfig } from "../../../../../src/config/load.js";
import { leaveCluster } from "../../../../../src/features/adoption/command/leave/leave_cluster.js";
import { validateNode } from "../../../../../src/features/reload/dry_run.js";
import { chooseOsUser } from "../../../../../src/platform/process/os_user.js";
import { readNodeFile } from "../../../../../src/sidecar/node/privileges/command.js";
import { dropPrivileges } from "../../../../../src/sidecar/node/privileges/drop_privileges.js";
import { findUnreadableFiles } from "../../../../../src/sidecar/node/privileges/node_user.js";
import { NEEDS_ROOT } from "../../../../support/runner/skip.js";

const OTHER = 12_345;

describe("paths that the PostgreSQL user cannot read", NEEDS_ROOT, () => {
  let root: string;
  const at = (...names: string[]) => join(root, ...names);
  const paths = (dir: string) => ({ ca: at("ca.crt"), cert: at("tls.crt"), key: at(dir, "tls.key") });

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "quorate-reach-"));
    await chmod(root, 0o755);
    for (const name of ["ca.crt", "tls.crt"]) await writeFile(at(name), "");
  });
  afterEach(() => rm(root, { recursive: true, force: true }));

  async function keyIn(dir: string, mode: number, owner: number): Promise<void> {
    await mkdir(at(dir));
    await writeFile(at(dir, "tls.key"), "", { mode: 0o600 });
    await chmod(at(dir), mode);
    await chown(at(dir), owner, owner);
  }

  async function nodeOf(dir: string) {
    const { ca, cert, key } = paths(dir);
    const nodes = ["n1", "n2", "n3"].map((id, i) => `  ${id}: { host: 10.0.0.${i + 1} }`).join("\n");
    const text = `cluster: shop\npolicy: majority\ntls: { ca: ${ca}, cert: ${cert}, key: ${key} }\nnodes:\n${nodes}\n`;
    await writeFile(at("quorate.yaml"), text);
    const result = await loadConfig({ file: at("quorate.yaml"), env: {}, secrets: "skip" });
    if (result.kind === "refused") throw new Error(JSON.stringify(result.problems));
    const [node] = result.config.nodes;
    if (node === undefined) throw new Error("the configuration has no node");
    return { config: result.config, node: { ...node, data_dir: at(dir, "data") } };
  }

  it("suggests a command to create a data_dir in a root-owned directory that the user can move", async () => {
    const user = await chooseOsUser({});
    await mkdir(at("theirs"));
    await chown(at("theirs"), user.uid, user.gid);
    await mkdir(at("theirs", "of-root"));
    await keyIn("any", 0o755, 0);
    const { config, node } = await nodeOf("any");
    const dataDir = at("theirs", "of-root", "n1");
    await expect(dropPrivileges(config, { ...node, data_dir: dataDir }, null)).rejects.toThrow(
      `install -d -o ${user.name} ${dataDir}`,
    );
  });

  it("suggests a command to fix a root-owned key at a path that other users can redirect", async () => {
    const user = await chooseOsUser({});
    await keyIn("of-root", 0o700, 0);
    await keyIn("theirs", 0o755, OTHER);
    await keyIn("closed", 0o700, OTHER);
    expect(await findUnreadableFiles(paths("of-root"), user)).toEqual([{ name: "key", problem: null }]);
    const next = async (dir: string) => (await findUnreadableFiles(paths(dir), user))[0]?.problem?.next;
    const key = at("theirs", "tls.key");
    expect(await next("theirs")).toContain(`chown ${user.name} ${key} && chmod 600 ${key}`);
    expect(await next("closed")).toContain(`install -D -m 600 ${at("closed", "tls.key")} /etc/quorate/tls/tls.key`);
    await chown(key, user.uid, user.gid);
    expect(await findUnreadableFiles(paths("theirs"), user)).toEqual([]);
    expect(await findUnreadableFiles(paths("missing"), user)).toEqual([]);
  });

  it("config check and reload report such a key before a sidecar starts", async () => {
    await keyIn("theirs", 0o755, OTHER);
    await mkdir(at("theirs", "data", "state"), { recursive: true });
    expect(await validateNode((await nodeOf("theirs")).node, { kind: "start" })).toMatchObject([
      { code: "tls_file_of_root", key: ["tls", "key"] },
    ]);
  });

  it("a node that never started under a root-owned directory is missing, not inaccessible", async () => {
    await keyIn("of-root", 0o700, 0);
    const { config, node } = await nodeOf("of-root");
    await expect(readNodeFile(node, join(node.data_dir, "state"))).rejects.toMatchObject({ code: "ENOENT" });
    const request = {
      config,
      node,
      as: { kind: "standby", conninfo: null },
      dryRun: false,
      notify: async () => null,
      warn: () => undefined,
    } as const;
    expect((await leaveCluster(request)).refusal?.code).toBe("not_here");
  });
});
