import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { requireNode } from "../../../src/admin_client/configuration/lookup.js";
import { CommandFailed } from "../../../src/admin_client/errors.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../../../src/cli/arguments/options.js";
import type { RegisterCommand } from "../../../src/cli/context.js";
import { registerReinit } from "../../../src/commands/reinit.js";
import { registerSwitchover } from "../../../src/commands/switchover.js";
import { registerRemove } from "../../../src/features/membership/command.js";
import { configShape } from "../../../src/json_output/schemas.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";

/** No test in this file may access node data. */
const NO_DATA = {
  dropRoot: () => expect.fail(),
  storedState: expect.fail,
  lock: expect.fail,
  findPostmaster: expect.fail,
  outsideParts: expect.fail,
};

const VALID_CONFIG = `cluster: shop
nodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3 } }
policy: majority
insecure: true
`;

const ZONED = VALID_CONFIG.replace("majority", "{ zones: 2 }").replace(/(n\d): \{/g, (_, id: string) => {
  return `${id}: { labels: { zone: ${id === "n3" ? "b" : "a"} },`;
});

async function file(text: string): Promise<string> {
  const path = join(await tempDir(), "quorate.yaml");
  await writeFile(path, text);
  return path;
}

describe("exit codes of the command line", () => {
  test.each([
    ["no command", [], 64],
    ["an unknown command", ["statsu"], 64],
    ["an unknown option", ["version", "--loud"], 64],
    ["too many arguments", ["version", "now"], 64],
    ["an unknown output format", ["version", "-o", "xml"], 64],
    ["an option without its value", ["config", "check", "--config"], 64],
    ["help", ["--help"], 0],
    ["help of a command", ["config", "check", "--help"], 0],
    ["the version", ["--version"], 0],
    ["a missing file", ["config", "check", "/nowhere.yaml"], 78],
  ])("%s", async (_what, argv, code) => {
    expect((await cli(argv)).code).toBe(code);
  });

  test("does not print excess arguments, which may be part of a password", async () => {
    const { code, stderr } = await cli(["config", "check", "password=open", "sesame"]);
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringMatching(/\b2\b/) });
    expect(stderr).not.toContain("sesame");
  });

  test("a typo gets a suggestion on stderr", async () => {
    const { stdout, stderr } = await cli(["verison"]);
    expect(stdout).toBe("");
    expect(stderr).toMatch(/\bversion\b/);
  });

  test("never suggests remove or reinit, and maps commands of patronictl to their equivalents", async () => {
    const registered = [registerRemove, registerSwitchover, registerReinit(NO_DATA)];
    const stderrOf = async (word: string) => (await cli([word, "n2"], registered)).stderr;
    for (const word of "reload promote remov removee emove remobe rmove delete rm drop evict".split(" "))
      expect(await stderrOf(word)).not.toMatch(/\bremove\b/);
    for (const word of "reint renit reinitt rinit".split(" ")) expect(await stderrOf(word)).not.toMatch(/\breinit\b/);
    expect(await stderrOf("topology")).toContain("quorate status");
    expect(await stderrOf("swichover")).toContain("switchover");
  });

  test("a usage error in a subcommand refers to the help of that subcommand", async () => {
    expect((await cli(["config", "check", "--loud"])).stderr).toContain("quorate config check --help");
    expect((await cli(["config", "chekc"])).stderr).toContain("quorate config --help");
  });
});

describe("config check", () => {
  test("prints the policy, the timings and every node", { tags: ["wording"] }, async () => {
    const { code, stdout, stderr } = await cli(["config", "check", "--details", await file(VALID_CONFIG)]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toMatch(/majority: a commit is acknowledged once 2 of 3 nodes have flushed it/);
    expect(stdout).toMatch(/detect +a node is suspected after 1500 ms/);
    expect(stdout).toMatch(/heartbeat +500 ms/);
    expect(stdout).toMatch(
      /^n3 +10\.0\.0\.3:7432 +10\.0\.0\.3:5432 +10\.0\.0\.3:8008 +\/var\/lib\/quorate\/shop\/n3$/m,
    );
  });

  test("lists the witnesses", { tags: ["wording"] }, async () => {
    const text = VALID_CONFIG.replace("n3: {", "n3: { witness: true,");
    expect((await cli(["config", "check", await file(text)])).stdout).toMatch(/^witnesses +n3 \(voting/m);
    expect((await cli(["config", "check", await file(VALID_CONFIG)])).stdout).not.toMatch(/^witnesses/m);
  });

  test("prints which failures the configuration tolerates", { tags: ["wording"] }, async () => {
    const { stdout } = await cli(["config", "check", await file(ZONED)]);
    expect(stdout).toMatch(/^policy +\{ zones: 2 \}: a commit is acknowledged once 2 of 3 nodes have flushed it$/m);
    expect(stdout).toMatch(/^one node lost +writes continue; without n3: writes block$/m);
    expect(stdout).toMatch(/^one zone lost +writes block$/m);
    expect(stdout).toMatch(
      /^warning: .* policy: no leader can be elected without n3; use a policy that tolerates the loss of any one/m,
    );
  });

  test("the JSON lists which failures the configuration tolerates", async () => {
    const json = JSON.parse((await cli(["config", "check", await file(ZONED), "-o", "json"])).stdout);
    expect(configShape.parse(json)).toMatchObject({
      tolerance: { copies: 2, commits_survive: 0, failover_survives: 0 },
      losses: expect.arrayContaining([
        { lost: ["n1"], commits: true, elections: true },
        { lost: ["n1", "n2"], label: { key: "zone", value: "a" }, commits: false, elections: false },
      ]),
    });
  });

  test("lists the bootstrap nodes, or none with founded: true", {
    tags: ["wording"],
  }, async () => {
    const { stdout } = await cli(["config", "check", await file(VALID_CONFIG)]);
    expect(stdout).toMatch(/^bootstrap +by n1, n2, n3, once all of them are running and empty$/m);
    expect(stdout).toMatch(/^ +only once: each host then keeps a record outside data_dir$/m);
    const bootstrapped = await file(`${VALID_CONFIG}founded: true\n`);
    expect((await cli(["config", "check", bootstrapped])).stdout).toMatch(/^bootstrap +disabled \(`founded: true`\)/m);
  });

  test("the JSON has `founded`, which must be a boolean", async () => {
    const check = async (value: string) =>
      JSON.parse((await cli(["config", "check", await file(`${VALID_CONFIG}founded: ${value}\n`), "--json"])).stdout);
    expect(await check("true")).toMatchObject({ ok: true, founded: true });
    expect(await check("maybe")).toMatchObject({ ok: false, problems: [{ path: "founded" }] });
  });

  test("prints the bounds derived from timings.detect, and no lease below one second", {
    tags: ["wording"],
  }, async () => {
    const { stdout } = await cli(["config", "check", "--details", await file(VALID_CONFIG)]);
    expect(stdout).toMatch(
      /^lease +1177 ms, renewed every 300 ms; .* suspends PostgreSQL after 1077 ms, and fences it 6000 ms later$/m,
    );
    expect(stdout).toMatch(
      /^failover +the first node starts an election 1500 ms after .*, the last of 3 after 1800 ms; the old lease expires after 1499 ms/m,
    );
    expect(stdout).toMatch(
      /^ +a leader whose PostgreSQL hangs .* steps down after about 3500 ms, if another node can take over$/m,
    );
    expect(stdout).toMatch(/^stale reads +up to 0 ms after .* clock rates differ by at most 0\.1 %/m);
    expect(stdout).toMatch(/^ +100 ms if .* frozen, 400 ms if .* suspended$/m);
    const quick = await file(`${VALID_CONFIG}timings: { detect: 900ms }\n`);
    const without = await cli(["config", "check", "--details", quick]);
    expect(without.stdout).not.toMatch(/^lease/m);
    expect(without.stdout).toMatch(/^warning: .* timings\.detect: leases are disabled below 1000 ms/m);
  });

  test("a detection timeout below one second disables leases, with a warning", async () => {
    const quick = await file(`${VALID_CONFIG}timings: { detect: 900ms }\n`);
    const json = JSON.parse((await cli(["config", "check", quick, "-o", "json"])).stdout);
    expect(json).toMatchObject({ timings: { lease_ms: 0 }, bounds: { suspected_ms: 900, stale_reads_ms: null } });
    expect(json.warnings).toContainEqual(expect.objectContaining({ path: "timings.detect" }));
  });

  test("prints each problem on stderr and exits with 78; -o json prints one document on stdout", async () => {
    const path = await file(VALID_CONFIG.replace("majority", "{ at_least: 4 }"));
    const text = await cli(["config", "check", "-c", path]);
    expect(text).toMatchObject({ code: 78, stdout: "" });
    const json = await cli(["config", "check", path, "-o", "json"]);
    expect(json.code).toBe(78);
    expect(text.stderr).toBe(`${path}:3:11 policy.at_least: ${JSON.parse(json.stdout).problems[0].message}\n`);
    expect(JSON.parse(json.stdout)).toMatchObject({
      ok: false,
      problems: [{ line: 3, column: 11, path: "policy.at_least" }],
    });
  });

  test("reports the file location of each setting that PostgreSQL rejects", async () => {
    const settings =
      "postgres:\n  settings:\n    max_conections: 90\n  hba:\n    - host all all all trust\n    - host all all 127.0.0.1/32 scram-sha-265\n";
    const path = await file(`${VALID_CONFIG}${settings}`);
    const first = VALID_CONFIG.split("\n").length;
    const refused = (key: readonly (string | number)[]) => ({
      code: "x",
      text: "Postgres refuses it",
      next: "fix it",
      key: ["postgres", ...key],
    });
    const tryNode = async () => [refused(["settings", "max_conections"]), refused(["hba", 1]), refused([])];
    const args = ["config", "check", path, "--node", "n1"];
    const { code, stderr } = await cli(args, [], {}, { validateNode: tryNode });
    expect(code).toBe(78);
    const [setting, rule] = stderr.split("\n");
    expect(setting).toContain(`${path}:${first + 2}:5 postgres.settings.max_conections: Postgres refuses it`);
    expect(rule).toContain(`${path}:${first + 5}:7 postgres.hba.1: Postgres refuses it`);
    const json = JSON.parse((await cli([...args, "-o", "json"], [], {}, { validateNode: tryNode })).stdout);
    expect(json.problems[0]).toMatchObject({
      line: first + 2,
      path: "postgres.settings.max_conections",
      message: expect.stringMatching(/Postgres refuses it.*fix it/),
    });
  });

  test("rejects an unknown node", async () => {
    const { code, stderr } = await cli(["config", "check", await file(VALID_CONFIG), "--node", "n9"]);
    expect(code).toBe(64);
    expect(stderr).toMatch(/n9.*n1, n2, n3/);
  });

  test("warns about a valid but inadvisable configuration", async () => {
    const { code, stdout } = await cli([
      "config",
      "check",
      await file(VALID_CONFIG.replace("majority", "{ at_least: 3 }")),
    ]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^warning: .*quorate.yaml:3:\d+ policy: /m);
  });
});

describe("a command registered by the caller", () => {
  const registerProbe: RegisterCommand = (program, context) => {
    addCommonOptions(program.command("probe").argument("[what]")).action(
      async (what: string | undefined, options: CommonOptions) => {
        if (what === "broken") throw new TypeError("a mistake of ours");
        if (what === "unsafe") throw new CommandFailed(4, "example", "n2 and n3 are missing; start one of them");
        const config = await requireConfig(context, { config: options.config, secrets: "skip" });
        context.stdout.write(requireNode(context, config, options.node).id);
        context.exitWith(3);
      },
    );
  };

  test("receives options, configuration and node, and sets the exit code", async () => {
    const path = await file(VALID_CONFIG);
    expect(await cli(["probe", "-c", path], [registerProbe])).toMatchObject({ code: 3, stdout: "n1" });
    expect(await cli(["probe", "-c", path], [registerProbe], { QUORATE_NODE: "n2" })).toMatchObject({ stdout: "n2" });
    expect(await cli(["probe", "-c", path, "--node", "n3"], [registerProbe])).toMatchObject({ stdout: "n3" });
    expect(await cli(["probe", "-c", path, "--node", "n4"], [registerProbe])).toMatchObject({ code: 64 });
  });

  test("fails with its own code and message, and an uncaught error is an internal_error", async () => {
    expect(await cli(["probe", "unsafe"], [registerProbe])).toEqual({
      code: 4,
      stdout: "",
      stderr: "n2 and n3 are missing; start one of them\nerror code: example\n",
    });
    const broken = await cli(["probe", "broken"], [registerProbe]);
    expect(broken.code).toBe(1);
    expect(errorCode(broken)).toBe("internal_error");
    expect(broken.stderr).toContain("TypeError: a mistake of ours");
  });
});

test("help with a subcommand prints the help of that subcommand", async () => {
  const { code, stdout } = await cli(["help", "config", "check"]);
  expect([code, stdout]).toEqual([0, (await cli(["config", "check", "--help"])).stdout]);
});
