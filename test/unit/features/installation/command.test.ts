import { appendFile, chmod, chown, mkdir, readFile, rename, rm, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { loadConfig } from "../../../../src/config/load.js";
import { initShape } from "../../../../src/features/installation/schema.js";
import { NEEDS_ROOT, skipUnless } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { snapshot } from "../../cli/snapshot.js";

const SHOP = ["--cluster", "shop", "10.0.0.1", "10.0.0.2", "10.0.0.3"];

async function start() {
  const parent = await tempDir();
  const dir = join(parent, "work");
  const init = (...args: string[]) => cli(["init", "--dir", dir, "-o", "json", ...args]);
  /** Expects this error, and that no file changed. */
  const expectRefusal = async (args: string[], exit: number, code: string) => {
    const before = await snapshot(parent);
    const run = await init(...args);
    expect({ exit: run.code, code: errorCode(run), stdout: run.stdout }).toEqual({ exit, code, stdout: "" });
    expect(await snapshot(parent)).toEqual(before);
  };
  return { parent, dir, file: join(dir, "quorate.yaml"), init, expectRefusal };
}

describe("quorate init", () => {
  test("one host yields a valid single-node configuration, and a warning", async () => {
    const { init, file } = await start();
    const run = await init("--cluster", "shop", "db1");
    expect(initShape.parse(JSON.parse(run.stdout)).warnings).toHaveLength(1);
    expect(await loadConfig({ file, env: {}, secrets: "skip" })).toMatchObject({ config: { nodes: [{ id: "n1" }] } });
  });

  test("each bundle is a valid configuration with its node's certificate", async () => {
    const { init } = await start();
    const hosts = ["10.0.0.1", "null=db2.example.com", "v6=[fd00::3]", "--witness", "w=fd00::4"];
    const run = await init("--cluster", "2024", ...hosts, "--zones", "a,1,true,c", "--data-dir", "/srv/a, b");
    const { nodes } = initShape.parse(JSON.parse(run.stdout));
    expect(nodes.map(({ id }) => id)).toEqual(["n1", "null", "v6", "w"]);
    for (const { id, bundle } of nodes) {
      expect(await readFile(join(bundle, "quorate.env"), "utf8")).toBe(`QUORATE_NODE=${id}\n`);
      expect((await stat(join(bundle, "tls/tls.key"))).mode & 0o777).toBe(0o600);
      expect(
        await loadConfig({ file: join(bundle, "quorate.yaml"), env: {}, secrets: "read", node: id }),
      ).toMatchObject({
        warnings: [],
        config: {
          cluster: "2024",
          founded: false,
          declaredNew: false,
          nodes: [
            { host: "10.0.0.1", labels: { zone: "a" }, witness: false, data_dir: "/srv/a, b/n1" },
            { host: "db2.example.com", labels: { zone: "1" } },
            { host: "fd00::3", labels: { zone: "true" } },
            { host: "fd00::4", witness: true },
          ],
        },
      });
    }
  });

  test("the options for detect and backups become keys, which a repetition must agree with", async () => {
    const { init, file, expectRefusal } = await start();
    const options = ["--detect", "2500ms", "--backup", "/backup/a b: #c"];
    for (const _ of [1, 2]) expect(await init(...SHOP, ...options)).toMatchObject({ code: 0 });
    expect(await loadConfig({ file, env: {}, secrets: "skip" })).toMatchObject({
      config: { timings: { detect_ms: 2500 }, nodes: Array(3).fill({ backup: { repository: { path: options[3] } } }) },
    });
    await expectRefusal([...SHOP, "--detect", "5s"], 4, "config_exists");
    await expectRefusal([...SHOP, "--backup", "/other"], 4, "config_exists");
    await expectRefusal([...SHOP, "--backup", "relative"], 64, "invalid_argument");
  });

  test("the commented keys are valid", async () => {
    const { init, file } = await start();
    await init(...SHOP);
    const text = (await readFile(file, "utf8")).replaceAll(/^( *)# (?=\w+:| )/gm, "$1");
    expect(await loadConfig({ file, text, env: {}, secrets: "skip" })).toMatchObject({
      config: {
        nodes: Array(3).fill({
          postgres: { settings: { shared_buffers: "1GB" }, socket_dirs: ["/var/run/postgresql"], commit_guard: null },
        }),
      },
    });
  });

  test("the printed steps need no edit after the bootstrap, and two nodes get a warning", {
    tags: ["wording"],
  }, async () => {
    const { dir } = await start();
    const { stdout } = await cli(["init", "--dir", dir, "--cluster", "shop", "10.0.0.1", "fd00::2"]);
    expect(stdout).not.toContain("founded");
    expect(stdout).toContain(`quorate deploy quorate_*.deb --dir ${dir} --with postgresql `);
    expect(stdout).toContain("warning: two nodes");
  });

  test("repeating it changes nothing, also after an edit and without the key of the CA", async () => {
    const { init, dir, file } = await start();
    await init(...SHOP);
    await appendFile(file, "founded: true\n");
    await rm(join(dir, "quorate-tls/ca.key"));
    const before = await snapshot(dir);
    for (const args of [SHOP, []]) expect(JSON.parse((await init(...args)).stdout)).toMatchObject({ created: [] });
    expect(await snapshot(dir)).toEqual(before);
    expect(await readFile(join(dir, "bundles/n2/quorate.yaml"), "utf8")).toBe(await readFile(file, "utf8"));
  });

  test("without hosts, it adds the certificate and bundle of a node that was added to the file", async () => {
    const { init, dir, file, expectRefusal } = await start();
    await init(...SHOP);
    await writeFile(file, (await readFile(file, "utf8")).replace("nodes:\n", "nodes:\n  n4: 10.0.0.4\n"));
    const key = join(dir, "quorate-tls/ca.key");
    await rename(key, `${key}.offline`);
    await expectRefusal([], 1, "tls_init_failed");
    await rename(`${key}.offline`, key);
    const before = await snapshot(dir);
    expect((await init()).code).toBe(0);
    const after = await snapshot(dir);
    expect(after).toMatchObject(before);
    expect(after["bundles/n4/quorate.env"]).toBeDefined();
  });

  test.each([
    ["--cluster shop 10.0.0.1 --witness 10.0.0.2", 64, "too_few_hosts"],
    ["--cluster shop db1 db2 DB1.", 64, "duplicate_host"],
    ["--cluster shop fd00::1 [fd00:0::1] db3", 64, "duplicate_host"],
    ["--cluster shop db1 db2 --witness db2", 64, "duplicate_host"],
    ["--cluster shop db1 n1=db2", 64, "duplicate_node_id"],
    ["--cluster shop pg-1=db1 PG_1=db2", 64, "duplicate_node_id"],
    ["--cluster shop ../x=db1 db2", 64, "invalid_node_id"],
    ["--cluster shop =db1 db2", 64, "invalid_node_id"],
    ["--cluster shop n1= db2", 64, "invalid_host"],
    ["--cluster shop db1:5432 db2", 64, "invalid_host"],
    ["--cluster shop [fd00::1]:5432 db2", 64, "invalid_host"],
    ["--cluster shop fd00:::1 db2", 64, "invalid_host"],
    ["--cluster shop 10.0.0.256 db2", 64, "invalid_host"],
    ["--cluster shop 0.0.0.0 db2", 78, "invalid_config"],
    ["--cluster a/b db1 db2", 64, "invalid_cluster_name"],
    ["--cluster shop db1 db2 --zones a", 64, "invalid_zones"],
    ["--cluster shop db1 db2 --zones a,", 64, "invalid_zones"],
    ["--cluster shop db1 db2 --data-dir data", 64, "invalid_data_dir"],
    ["db1 db2 db3", 64, "missing_argument"],
    ["--json", 64, "missing_argument"],
  ])("rejects %s and writes nothing", async (args, exit, code) => {
    await (await start()).expectRefusal(args.split(" "), exit, code);
  });

  test("keeps the files of another cluster", async () => {
    const { init, file, expectRefusal } = await start();
    await init(...SHOP);
    await expectRefusal([...SHOP, "10.0.0.4"], 4, "config_exists");
    await expectRefusal(["--cluster", "billing", ...SHOP.slice(2)], 4, "config_exists");
    await rename(file, file.replace(/yaml$/, "yml"));
    await expectRefusal(SHOP, 4, "config_exists");
    await rm(file.replace(/yaml$/, "yml"));
    await expectRefusal(["--cluster", "billing", ...SHOP.slice(2)], 4, "unusable_certificate");
  });

  test("creates no second CA for a bootstrapped cluster", async () => {
    const { init, dir, file, expectRefusal } = await start();
    await init(...SHOP);
    await appendFile(file, "founded: true\n");
    await rm(join(dir, "quorate-tls"), { recursive: true });
    await expectRefusal([], 4, "ca_missing");
  });

  test("a failure at the last bundle removes everything that it created", async () => {
    const { dir, expectRefusal } = await start();
    await mkdir(join(dir, "bundles/n3"), { recursive: true, mode: 0o700 });
    await writeFile(join(dir, "bundles/n3/quorate.yaml"), "mine");
    await expectRefusal(SHOP, 4, "bundle_differs");
  });

  test("fails if the directory is a file", async () => {
    const { dir, expectRefusal } = await start();
    await writeFile(dir, "");
    await expectRefusal(SHOP, 1, "write_failed");
  });

  test("fails in a read-only directory", skipUnless(process.geteuid?.() !== 0, "root can write anywhere"), async () => {
    const { dir, expectRefusal } = await start();
    await mkdir(dir, { mode: 0o500 });
    await expectRefusal(SHOP, 1, "write_failed");
  });

  test("root writes no key where another user could redirect it", NEEDS_ROOT, async () => {
    const { parent, dir, expectRefusal } = await start();
    await mkdir(dir);
    await chown(dir, 4321, 4321);
    await expectRefusal(SHOP, 4, "untrusted_path");
    await chown(dir, 0, 0);
    await mkdir(join(parent, "shared"));
    await chmod(join(parent, "shared"), 0o777);
    await symlink("../shared", join(dir, "quorate-tls"));
    await expectRefusal(SHOP, 4, "untrusted_path");
  });
});
