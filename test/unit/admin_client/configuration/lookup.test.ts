import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { findConfig, otherInstalledConfig } from "../../../../src/admin_client/configuration/lookup.js";
import { skipUnless } from "../../../support/runner/skip.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli } from "../../cli/cli_run.js";

const VALID_CONFIG = `cluster: shop
nodes: { n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3 }
policy: majority
insecure: true
`;

async function dirWith(...names: readonly string[]): Promise<string> {
  const dir = await tempDir();
  for (const name of names) await writeFile(join(dir, name), VALID_CONFIG);
  return dir;
}

describe("configuration file lookup", () => {
  test("prefers quorate.yaml or quorate.yml in the current directory to the installed file", async () => {
    const currentDir = await dirWith("quorate.yaml", "quorate.yml");
    const installed = await dirWith("quorate.yml");
    const [yaml, yml] = [join(currentDir, "quorate.yaml"), join(currentDir, "quorate.yml")];
    expect(findConfig({}, [currentDir, installed])).toEqual({ file: yaml, source: "default", ignored: yml });
    await rm(yaml);
    expect(findConfig({}, [currentDir, installed])).toEqual({ file: yml, source: "default", ignored: null });
    await rm(yml);
    expect(findConfig({}, [currentDir, installed])?.file).toBe(join(installed, "quorate.yml"));
    expect(findConfig({}, [currentDir])).toBeNull();
  });

  test("finds the installed file when a command reads a different one", async () => {
    const installed = await dirWith("quorate.yaml");
    const file = join(installed, "quorate.yaml");
    expect(otherInstalledConfig("quorate.yaml", installed)).toBe(file);
    expect(otherInstalledConfig(file, installed)).toBeNull();
    expect(otherInstalledConfig("quorate.yaml", await tempDir())).toBeNull();
  });

  test("QUORATE_CONFIG overrides the defaults, and -c overrides QUORATE_CONFIG", async () => {
    const named = join(await dirWith("quorate.yml"), "quorate.yml");
    const env = { QUORATE_CONFIG: named };
    expect(await cli(["config", "check"], [], env)).toMatchObject({ code: 0, stdout: expect.stringContaining(named) });
    expect(await cli(["config", "check", "-c", "/nowhere.yaml"], [], env)).toMatchObject({
      code: 78,
      stderr: expect.stringMatching(/^\/nowhere\.yaml:1:1 /),
    });
  });

  test("suggests a file that differs only in its extension", async () => {
    const dir = await dirWith("quorate.yml");
    const { code, stderr } = await cli(["config", "check", join(dir, "quorate.yaml")]);
    expect([code, stderr]).toEqual([78, expect.stringContaining(`${dir}/quorate.yml`)]);
  });

  test(
    "if no file exists, the error lists the searched paths and shows an example",
    skipUnless(!existsSync("/etc/quorate"), "this host has /etc/quorate"),
    async () => {
      const { code, stderr } = await cli(["config", "check"]);
      expect(code).toBe(78);
      for (const value of [process.cwd(), "/etc/quorate", "QUORATE_CONFIG", "cluster: shop"])
        expect(stderr).toContain(value);
    },
  );
});

describe("global options before the command", () => {
  test.each([
    [["-c", "FILE", "config", "check"]],
    [["--config", "FILE", "config", "check"]],
    [["--config=FILE", "--node", "n1", "config", "check"]],
    [["-cFILE", "config", "check"]],
    [["-c", "/nowhere.yaml", "config", "check", "-c", "FILE"]],
  ])("%j", async (argv) => {
    const file = join(await dirWith("quorate.yaml"), "quorate.yaml");
    const { code, stdout } = await cli(argv.map((word) => word.replace("FILE", file)));
    expect(stdout).toContain(file);
    expect(code).toBe(0);
  });

  test("accepts -o json, and ignores -c if the command needs no configuration", async () => {
    expect(JSON.parse((await cli(["-o", "json", "-c", "/nowhere.yaml", "version"])).stdout)).toMatchObject({});
  });

  test.each([
    [["-c", "x.yaml"], 64, /Usage: quorate/],
    [["-c", "x.yaml", "statsu"], 64, /'statsu'.*^error code: unknown_command$/ms],
    [["-c"], 64, /unknown option '-c'/],
    [["--loud", "version"], 64, /unknown option '--loud'/],
  ])("%j is a usage error", async (argv, code, printed) => {
    const run = await cli(argv);
    expect(run.code).toBe(code);
    expect(run.stderr).toMatch(printed);
  });
});
