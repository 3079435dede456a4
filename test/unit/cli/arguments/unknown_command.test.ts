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

/** The corrected command on the last line, after its label; null if there is none. */
const suggested = (stderr: string) => /^[\w ]+: (quorate .*)\n(?![\s\S])/m.exec(stderr)?.[1] ?? null;

/** Pairs of typed and intended command, grouped by the origin of the mistake. */
const MISTAKES: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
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
    ["reload shop", "reload --all"],
    ["reload shop n2", "reload n2"],
    ["restart shop --pending", "restart --all --pending"],
    ["switchover --scheduled 03:00", "switchover --at 03:00"],
    ["list -f json", "status --output json"],
    ["pause --wait", "pause"],
    ["resume --wait", "resume"],
    ["edit-config", "config edit"],
    ["edit-config shop", "config edit"],
    ["show-config", "config show"],
    ["history shop", "history"],
    ["dsn", "uri"],
    ["query -c select", "psql"],
  ],
  "a typo in the subcommand": [
    ["config chek --details", "config check --details"],
    ["move swich --deadline 9s", "migrate switch --deadline 9s"],
    ["move rollback", "migrate back"],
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
  "common mistakes": [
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
    ["restart all", "restart --all"],
    ["restart --al --pending", "restart --all --pending"],
    ["history n2", "history --node n2"],
    ["uri --drivr jdbc -d shop -U shop", "uri --driver jdbc -d shop -U shop"],
    ["switchover --to=N2", "switchover --to n2"],
    ["diff", "config diff"],
    ["sql n2", "psql --node n2"],
  ],
  "a misspelled dry run or reversal": [
    ["adopt --dryrun", "adopt --dry-run"],
    ["adopt /var/lib/postgresql/15/main", "adopt --plan /var/lib/postgresql/15/main"],
    ["adopt plan /var/lib/postgresql/15/main", "adopt --plan /var/lib/postgresql/15/main"],
    ["reinit n2 --dry_run", "reinit n2 --dry-run"],
    ["give-up n1 n2 --dryrun", "force-remove n1 n2 --dry-run"],
    ["maintenance n2 off", "maintenance n2 --end"],
    ["maintenance end n2", "maintenance n2 --end"],
  ],
};

const rows = Object.entries(MISTAKES).flatMap(([from, lines]) =>
  lines.map(([typed, intended]) => [from, typed, intended] as const),
);

test.each(rows)("%s: quorate %s", async (_, typed, intended) => {
  const { code, stdout, stderr } = await runLine(typed);
  expect([code, stdout, suggested(stderr)]).toEqual([64, "", `quorate ${intended}`]);
});

const WITHOUT_SUGGESTION = [
  ...["adopt --check", "adopt --plan", "reinit n2 --noop", "reinit shop", "remove n3 --dry-run", "remove --node n3"],
  ...["failover --dry-run", "switchover --in 5m", "promote n9", "pause n2", "restart n2 later", "psql --node n9"],
  ...["config set work_mem", "config rollback last", "config apply"],
];

test.each(["delete n2", "drop n2", "removee n2", "rm n2", "kill n1", ...WITHOUT_SUGGESTION])(
  "quorate %s suggests no destructive command",
  async (typed) => {
    const { code, stderr } = await runLine(typed);
    expect([code, suggested(stderr)]).toEqual([64, null]);
  },
);

/** Each has a fault that no suggestion corrects, and a spelling that one would change. */
test.each([
  "uri --driver nosuch -d shop -U shop",
  "uri --driver=nosuch",
  "uri --proxy 127.0.0.1:5000 -d shop -U shop",
  "uri --proxy=127.0.0.1:1 --pgbouncer=127.0.0.1:2 --driver jdbc",
  "list -o xml",
  "status --output",
  "history --node=n9",
  "switchover --to n9 --force",
  "switchover --to N2 --deadline soon",
  "switchover --dry-run --force",
  "restart --all n2",
  "give-up",
  "config chek --bogus",
])("quorate %s gets no suggestion that would fail too", async (typed) => {
  const { code, stderr } = await runLine(typed);
  expect([code, suggested(stderr)]).toEqual([64, null]);
});

test("help for an unknown command names the mistake", async () => {
  const run = await runLine("help relaod");
  expect([run.code, errorCode(run)]).toEqual([64, "unknown_command"]);
});

test("a misspelled former name leads to the current one", async () => {
  expect((await runLine("giveup n1")).stderr).toContain("force-remove");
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

test.each(["remove n3", "cancel", "config diff", "adopt --dry-run", "give-up n3", "reload", "maintenance n3"])(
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

test.for(["standby switchover --help", "standby switchover -h"])(
  "%s is a usage error, and suggests only the help",
  async (line) => {
    const result = await runLine(line);
    expect([result.code, errorCode(result), result.stdout]).toEqual([64, "unknown_command", ""]);
    expect(suggested(result.stderr)).toBe("quorate switchover --help");
  },
);
