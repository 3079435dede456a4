import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerCancel } from "../../../../src/commands/cancel.js";
import { registerHistory } from "../../../../src/commands/history.js";
import { registerMaintenance } from "../../../../src/commands/maintenance.js";
import { registerPause, registerResume } from "../../../../src/commands/pause.js";
import { registerPsql } from "../../../../src/commands/psql.js";
import { registerReinit } from "../../../../src/commands/reinit.js";
import { registerReload } from "../../../../src/commands/reload.js";
import { registerRestart } from "../../../../src/commands/restart.js";
import { registerStatus } from "../../../../src/commands/status.js";
import { registerFailover, registerSwitchover } from "../../../../src/commands/switchover.js";
import { registerUri } from "../../../../src/commands/uri.js";
import { registerWatch } from "../../../../src/commands/watch.js";
import { registerAdopt } from "../../../../src/features/adoption/command.js";
import { registerRemove } from "../../../../src/features/membership/command.js";
import { registerMigration } from "../../../../src/features/migration/command.js";
import { registerForceRemove } from "../../../../src/features/quorum_loss/command.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli, errorCode } from "../cli_run.js";

const UNUSED = () => Promise.reject(new Error("an invalid command line must not run an action"));
const COMMANDS = [
  registerAdopt,
  registerCancel,
  registerForceRemove,
  registerStatus,
  registerHistory,
  registerSwitchover,
  registerFailover,
  registerRestart,
  registerReload(UNUSED),
  registerMaintenance,
  registerPause,
  registerResume,
  registerRemove,
  registerReinit({
    dropRoot: UNUSED,
    lock: UNUSED,
    storedState: UNUSED,
    findPostmaster: UNUSED,
    outsideParts: UNUSED,
  }),
  registerUri,
  registerWatch(() => undefined),
  registerMigration,
  registerPsql(UNUSED),
];

async function runLine(line: string) {
  const file = join(await tempDir(), "quorate.yaml");
  // Nothing listens on these ports, in case an invalid command line is executed.
  const nodes = (await freePorts(3)).map(
    (port, i) => `n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
  );
  await writeFile(file, `cluster: shop\nnodes: { ${nodes.join(", ")} }\npolicy: majority\n`);
  return cli(line.split(" "), COMMANDS, { QUORATE_CONFIG: file });
}

/** The suggestion, which is a question in parentheses; null if there is none. */
const suggested = (stderr: string) => /^\((?:\w+ ){3}(.*)\?\)$/m.exec(stderr)?.[1] ?? null;

test.each([
  ["topology", "quorate status"],
  ["edit-config shop", "quorate config edit"],
  ["show-config", "quorate config show"],
  ["dsn", "quorate uri"],
  ["query -c select", "quorate psql"],
  ["flush shop restart", "quorate cancel"],
  ["statsu", "status"],
  ["config chek --details", "check"],
])("quorate %s suggests %s", async (typed, intended) => {
  const run = await runLine(typed);
  expect([run.code, errorCode(run), run.stdout, suggested(run.stderr)]).toEqual([64, "unknown_command", "", intended]);
});

test.each(["adopt --dryrun", "reinit n2 --dry_run"])("quorate %s suggests the dry run", async (typed) => {
  const { code, stdout, stderr } = await runLine(typed);
  expect([code, stdout, suggested(stderr)]).toEqual([64, "", "--dry-run"]);
});

test.each([
  ...["switchover --master n1", "switchover shop --candidate n2 --force", "failover shop", "switchover n2"],
  ...["reinit shop n2", "restart shop n2", "restart n2 shop", "reload shop", "restart n2 n3", "restart all"],
  ...["delete n2", "drop n2", "removee n2", "rm n2", "kill n1", "maintenance n2 off", "maintenance end n2"],
  ...["adopt --check", "adopt --plan", "reinit n2 --noop", "reinit shop", "remove n3 --dry-run", "remove --node n3"],
  ...["failover --dry-run", "switchover --in 5m", "promote n9", "pause n2", "restart n2 later", "psql --node n9"],
  ...["config set work_mem", "config rollback last", "config apply", "config chek --bogus", "force-remove"],
  ...["uri --driver=nosuch", "list -o xml", "status --output", "history --node=n9", "switchover --to n9 --force"],
  ...["switchover --to N2 --deadline soon", "switchover --dry-run --force", "restart --all n2"],
])("quorate %s is a usage error", async (typed) => {
  const { code, stdout } = await runLine(typed);
  expect([code, stdout]).toEqual([64, ""]);
});

test("help for an unknown command names the mistake", async () => {
  const run = await runLine("help relaod");
  expect([run.code, errorCode(run)]).toEqual([64, "unknown_command"]);
});

test.each(["restart", "reinit", "maintenance"])(
  "quorate %s with an unknown node does not suggest another node",
  async (command) => {
    const { code, stderr } = await runLine(`${command} nosuch`);
    expect(code).toBe(64);
    expect(errorCode({ stderr })).toBe("unknown_node");
    expect(suggested(stderr)).toBeNull();
  },
);

test.each(["remove n3", "cancel", "config diff", "adopt --dry-run", "force-remove n3", "reload", "maintenance n3"])(
  "quorate %s contacts no sidecar if --node is unknown",
  async (command) => {
    const { code, stderr } = await runLine(`${command} --node nosuch`);
    expect([code, errorCode({ stderr })]).toEqual([64, "unknown_node"]);
  },
);

test("quorate help COMMAND prints the help of the command", async () => {
  const { code, stdout } = await cli(["help", "switchover"], COMMANDS);
  expect([code, stdout.split("\n")[0]]).toEqual([0, "Usage: quorate switchover [options]"]);
});

test.for(["standby switchover --help", "standby switchover -h"])("%s is a usage error", async (line) => {
  const result = await runLine(line);
  expect([result.code, errorCode(result), result.stdout]).toEqual([64, "unknown_command", ""]);
});
