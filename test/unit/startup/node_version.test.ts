import { spawnSync } from "node:child_process";
import { cp, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { NODE_VERSION } from "../../../packaging/metadata.js";
import { ROOT, readJson, readText } from "../../../packaging/tools.js";
import { tempDir } from "../../support/temp_dir.js";

const REQUIRED = Number(readJson<{ engines: { node: string } }>(ROOT, "package.json").engines.node.replace(">=", ""));
const LIBRARIES = ["feed", "testing"];

function runOn(version: string, cwd: string, ...args: readonly string[]) {
  const preload = `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "${version}" })`;
  return spawnSync(process.execPath, ["--import", preload, ...args], { cwd, encoding: "utf8" });
}

describe.for([`${REQUIRED - 1}.99.0`, "9.0.0"])("Node.js %s", (version) => {
  /** An installation whose build cannot be parsed, as on a real old version. */
  async function installation(): Promise<string> {
    const dir = await tempDir();
    for (const name of ["bin", "build.js", "package.json"])
      await cp(join(ROOT, name), join(dir, name), { recursive: true });
    await mkdir(join(dir, "dist"));
    for (const name of ["start", ...LIBRARIES]) await writeFile(join(dir, "dist", `${name}.js`), "newer syntax");
    return dir;
  }
  const oneLine = `^.* ${REQUIRED} .* ${version}.*`;

  test.for(["bin/quorate.js", "build.js"])("%s fails with one line that names both versions", async (script) => {
    expect(runOn(version, await installation(), script)).toMatchObject({
      status: 1,
      stdout: "",
      stderr: expect.stringMatching(`${oneLine}\n$`),
    });
  });

  test.for(LIBRARIES)("quorate/%s throws that line", async (name) => {
    const script = `import("quorate/${name}").catch(({ code, message }) => console.log(JSON.stringify({ code, message })))`;
    expect(JSON.parse(runOn(version, await installation(), "-e", script).stdout)).toEqual({
      code: "QUORATE_UNSUPPORTED_NODE",
      message: expect.stringMatching(`${oneLine}$`),
    });
  });
});

test.for([`${REQUIRED}.0.0`, "100.0.0"])("the command runs on Node.js %s", (version) => {
  expect(runOn(version, ROOT, "bin/quorate.js", "--version")).toMatchObject({ status: 0, stderr: "" });
});

test.for(LIBRARIES)("import and require of quorate/%s provide every export of the build", (name) => {
  const script = `Promise.all([import("quorate/${name}"), require("quorate/${name}")]).then(
    async (loaded) => {
      const built = await import("./dist/${name}.js");
      for (const [key, value] of Object.entries(built)) for (const module of loaded) assert.equal(module[key], value);
      console.log(Object.keys(built).length);
    })`;
  const { stdout, stderr } = runOn(process.versions.node, ROOT, "-e", script);
  expect(stderr).toBe("");
  expect(Number(stdout)).toBeGreaterThan(0);
});

test("the packages, the image and the release workflow have the required major version", () => {
  expect(Number.parseInt(NODE_VERSION, 10)).toBe(REQUIRED);
  expect(readText(ROOT, "deploy/docker/Dockerfile")).toContain(`BASE=node:${REQUIRED}-`);
  const versions = readText(ROOT, ".github/workflows/release.yml").match(/(?<=node-version: ).*/g);
  expect(new Set(versions)).toEqual(new Set([`${REQUIRED}`]));
});
