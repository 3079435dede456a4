import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { packagedUnit } from "../../../packaging/contents.js";
import { VERSION } from "../../../packaging/metadata.js";
import { publishedName } from "../../../packaging/oci.js";
import { officialRuntime } from "../../../packaging/runtime.js";
import { BuildError, ROOT, readText, writeFile } from "../../../packaging/tools.js";
import { loadConfig } from "../../../src/config/load.js";
import { firstSkip, NEEDS_LINUX } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";
import { ARCH, needsPrograms } from "./prerequisites.js";

const runScript = (name: string, args: readonly string[], env = process.env) =>
  spawnSync(process.execPath, ["--import", "tsx", `packaging/${name}.ts`, ...args], {
    cwd: ROOT,
    env,
    encoding: "utf8",
  });

test.for(["quorate.service", "quorate@.service", "quorate-pooler.service"])(
  "the packaged %s names the packaged binary, and keeps every other setting",
  (name) => {
    const settings = (unit: string) => unit.split("\n").filter((line) => !/^(#|Documentation=)/.test(line));
    const original = readText(ROOT, "deploy", name).replaceAll("=/usr/bin/env quorate ", "=/opt/quorate ");
    expect(settings(packagedUnit(name, "/opt/quorate"))).toEqual(settings(original));
  },
);

test("the example configuration is valid", async () => {
  const result = await loadConfig({ file: join(ROOT, "deploy/quorate.example.yaml"), env: {}, secrets: "skip" });
  expect(result).toMatchObject({ kind: "loaded", warnings: [] });
});

test("a build names every missing tool, and writes nothing", async () => {
  const out = await tempDir();
  const { status, stderr } = runScript("main", ["--out", out, "--node-version", "0.0.1"], { PATH: out });
  expect(status).toBe(1);
  for (const tool of ["dpkg-deb", "rpmbuild", "micromamba"]) expect(stderr).toContain(tool);
  expect(readdirSync(out)).toEqual([]);
});

test("a release refuses a tag that is not the version", async () => {
  const out = await tempDir();
  const { status, stderr } = runScript("release", ["--tag", "v0.0.1", "--out", out]);
  expect(status).toBe(1);
  expect(stderr).toContain("package.json");
  expect(readdirSync(out)).toEqual([]);
});

test("a release names the repository variable that is unset, and builds nothing", async () => {
  const out = await tempDir();
  const { status, stderr } = runScript("release", ["--tag", VERSION, "--registry=", "--repository=a/b", "--out", out]);
  expect(status).toBe(1);
  expect(stderr).toContain("RELEASE_REGISTRY");
  expect(readdirSync(out)).toEqual([]);
});

test("the published name is in lower case, and always begins with a host", () => {
  expect(publishedName("Registry.example.com", "Some-Owner/pg_HA")).toBe("registry.example.com/some-owner/pg_ha");
  for (const registry of [undefined, "registry", "https://example.com", "example.com/path"])
    expect(() => publishedName(registry, "a/b")).toThrow(BuildError);
  for (const repository of [undefined, "a/.b", "a/b:c", "a/"])
    expect(() => publishedName("example.com", repository)).toThrow(BuildError);
});

describe("--runtime", firstSkip(NEEDS_LINUX, needsPrograms("readelf")), () => {
  async function distribution(major: number): Promise<string> {
    const dir = await tempDir();
    const defines = { MAJOR: major, MINOR: 2, PATCH: 3 };
    const header = Object.entries(defines).map(([part, value]) => `#define NODE_${part}_VERSION ${value}\n`);
    writeFile(join(dir, "include/node/node_version.h"), header.join(""));
    writeFile(join(dir, "bin/node"), readFileSync("/bin/sync"));
    writeFile(join(dir, "LICENSE"), "the license");
    return dir;
  }

  test("takes the binary, its version and its license", async () => {
    expect(officialRuntime(await distribution(26), ARCH, 26)).toMatchObject({
      files: ["bin/node"],
      glibc: expect.stringMatching(/^2\.[1-9]\d*$/),
      components: [{ version: "26.2.3", licenseText: "the license" }],
    });
  });

  test("refuses another major version, another architecture and an empty directory", async () => {
    const [old, current, empty] = [await distribution(24), await distribution(26), await tempDir()];
    expect(() => officialRuntime(old, ARCH, 26)).toThrow(BuildError);
    expect(() => officialRuntime(current, ARCH === "amd64" ? "arm64" : "amd64", 26)).toThrow(BuildError);
    expect(() => officialRuntime(empty, ARCH, 26)).toThrow(BuildError);
  });
});
