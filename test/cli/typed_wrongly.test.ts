import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerRemove } from "../../src/cli/commands/cohort.js";
import { registerFailover, registerSwitchover } from "../../src/cli/commands/handover.js";
import { registerHistory } from "../../src/cli/commands/history.js";
import { registerMaintenance } from "../../src/cli/commands/maintenance.js";
import { registerMove } from "../../src/cli/commands/move.js";
import { registerPause, registerResume } from "../../src/cli/commands/pause.js";
import { registerPsql } from "../../src/cli/commands/psql.js";
import { registerReinit } from "../../src/cli/commands/reinit.js";
import { registerReload } from "../../src/cli/commands/reload.js";
import { registerRestart } from "../../src/cli/commands/restart.js";
import { registerStatus } from "../../src/cli/commands/status.js";
import { registerUri } from "../../src/cli/commands/uri.js";
import { moveParts } from "../../src/move/parts.js";
import { tempDir } from "../temp_dir.js";
import { cli } from "./cli_run.js";

const UNUSED = () => Promise.reject(new Error("a wrong command line does nothing"));
const COMMANDS = [
  registerStatus,
  registerHistory,
  registerSwitchover,
  registerFailover,
  registerRestart(process),
  registerReload(UNUSED),
  registerMaintenance,
  registerPause,
  registerResume,
  registerRemove,
  registerReinit({
    leaveRoot: UNUSED,
    lock: UNUSED,
    knownSystem: UNUSED,
    findPostmaster: UNUSED,
    outsideParts: UNUSED,
  }),
  registerUri,
  registerMove({ ...moveParts, environment: {} }),
  registerPsql(UNUSED),
];

async function typedAs(words: string) {
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(
    file,
    "cluster: shop\nnodes: { n1: 10.0.0.1, n2: 10.0.0.2, n3: 10.0.0.3 }\npolicy: majority\ninsecure: true\n",
  );
  return cli(words.split(" "), COMMANDS, { QUORATE_CONFIG: file });
}

/** What people type, by where they come from, and the command that they mean. */
const TYPED: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  patronictl: [
    ["switchover --master n1", "switchover"],
    ["switchover --leader n1 --candidate n2", "switchover --to n2"],
    ["switchover shop --candidate n2 --force", "switchover --to n2"],
    ["failover shop", "failover"],
    ["list shop", "status"],
    ["topology", "status"],
    ["reinit shop n2", "reinit n2"],
    ["restart shop n2", "restart n2"],
    ["restart n2 shop", "restart n2"],
    ["reload shop", "reload"],
    ["pause --wait", "pause"],
    ["resume --wait", "resume"],
    ["edit-config", "reload --all"],
    ["show-config", "config check --details"],
    ["history shop", "history"],
    ["dsn", "uri"],
    ["query -c select", "psql"],
  ],
  "a slip in the second word": [
    ["config chek --details", "config check --details"],
    ["move swich --deadline 9s", "move switch --deadline 9s"],
    ["move rollback", "move back"],
  ],
  repmgr: [
    ["node status", "status"],
    ["cluster show", "status"],
    ["cluster event", "history"],
    ["standby switchover", "switchover"],
    ["standby promote", "failover"],
    ["service pause", "pause"],
    ["service unpause", "resume"],
  ],
  pg_autoctl: [
    ["show state", "status"],
    ["show events", "history"],
    ["show uri", "uri"],
    ["perform failover", "failover"],
    ["perform promotion", "switchover"],
    ["enable maintenance n2", "maintenance n2"],
    ["disable maintenance n2", "maintenance n2 --end"],
  ],
  "pg_ctlcluster and systemctl": [
    ["status 15 main", "status"],
    ["daemon-reload", "reload --all"],
    ["promote n2", "switchover --to n2"],
  ],
  kubectl: [
    ["get pods", "status"],
    ["describe n2", "status"],
    ["drain n2", "maintenance n2"],
    ["uncordon n2", "maintenance n2 --end"],
  ],
  psql: [["\\l", "psql"]],
  "habit and haste": [
    ["status --watch", "watch"],
    ["status -w", "watch"],
    ["status n2", "status"],
    ["Status", "status"],
    ["--status", "status"],
    ["quorate status", "status"],
    ["SWITCHOVER --to n2", "switchover --to n2"],
    ["switchover -to n2", "switchover --to n2"],
    ["switchover --to N2", "switchover --to n2"],
    ["switchover n2", "switchover --to n2"],
    ["switchover n1 n2", "switchover --to n2"],
    ["switchover help", "switchover --help"],
    ["restart n2 n3", "restart n2 && quorate restart n3"],
    ["restart -all", "restart --all"],
    ["restart N2", "restart n2"],
    ["-v", "version"],
  ],
};

const rows = Object.entries(TYPED).flatMap(([from, lines]) =>
  lines.map(([typed, meant]) => [from, typed, meant] as const),
);

test.each(rows)("%s: quorate %s", async (_, typed, meant) => {
  const { code, stdout, stderr } = await typedAs(typed);
  expect([code, stdout, stderr.trimEnd().split("\n").at(-1)]).toEqual([64, "", `type: quorate ${meant}`]);
});

test.each(["delete n2", "drop n2", "removee n2", "rm n2", "kill n1"])("quorate %s leads to no loss", async (typed) => {
  const { code, stderr } = await typedAs(typed);
  expect([code, stderr.includes("type:")]).toEqual([64, false]);
});

test.each(["restart", "reinit", "maintenance"])(
  "quorate %s of an unknown node does not lead to another one",
  async (command) => {
    const { code, stderr } = await typedAs(`${command} nosuch`);
    expect(code).toBe(64);
    expect(stderr).toContain("has no node nosuch");
    expect(stderr).not.toContain("type: ");
  },
);

test("help of a command, as others have it, is no mistake", async () => {
  const { code, stdout } = await cli(["help", "switchover"], COMMANDS);
  expect([code, stdout.split("\n")[0]]).toEqual([0, "Usage: quorate switchover [options]"]);
});
