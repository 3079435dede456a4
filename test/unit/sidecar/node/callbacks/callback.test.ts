import { execFile } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterConfig, NodeConfig } from "../../../../../src/config/cluster_config.js";
import type { Problem } from "../../../../../src/core/messages/postgres_facts.js";
import { readLine } from "../../../../../src/platform/telemetry/recent_lines.js";
import { Callback, type CallbackOptions, type Role } from "../../../../../src/sidecar/node/callbacks/callback.js";
import {
  callbacksAfterFencing,
  roleChangeNotifications,
  startStopNotifications,
} from "../../../../../src/sidecar/node/callbacks/events.js";
import { tempDir } from "../../../../support/temp_dir.js";

async function createCallback(
  script: string,
  { settleMs = 0, ...more }: Partial<CallbackOptions> & { settleMs?: number } = {},
) {
  const dir = await tempDir();
  const callsFile = join(dir, "calls");
  const scriptPath = join(dir, "program");
  await writeFile(callsFile, "");
  await writeFile(scriptPath, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const now: { role: Role | null } = { role: "replica" };
  const warnings: string[] = [];
  const logged: string[] = [];
  const ended: string[] = [];
  await mkdir(join(dir, "state"));
  const output = join(dir, "state", "on_role_change.log");
  const results: (Problem | null)[] = [];
  let polls = 0;
  const role = () => {
    polls++;
    return now.role;
  };
  const options: CallbackOptions = {
    commandFor: () => `${scriptPath} 'a b'`,
    cluster: "shop",
    node: "n1",
    notification: roleChangeNotifications(role, settleMs),
    outputFile: output,
    onResult: (problem) => results.push(problem),
    environment: { PATH: process.env.PATH, CALLS: callsFile, QUORATE_X_PASSWORD: "no" },
    log: {
      info: (text) => ended.push(text),
      warn: (fields, msg) => {
        warnings.push(msg);
        logged.push(JSON.stringify({ msg, ...fields }));
      },
    },
    ...more,
  };
  const runner = new Callback(options);
  onTestFinished(() => runner.close());
  /** Waits until the current role has been polled. */
  const waitForPoll = async () => {
    const before = polls;
    await expect.poll(() => polls).toBeGreaterThan(before + 1);
  };
  return {
    dir,
    options,
    results,
    runner,
    now,
    warnings,
    logged,
    ended,
    output,
    callsFile,
    waitForPoll,
    lines: async () => (await readFile(callsFile, "utf8")).split("\n").filter(Boolean),
  };
}

const WRITES = 'echo "$@" "$QUORATE_NODE$QUORATE_X_PASSWORD" >>"$CALLS"';

test("runs the command for the first role and each change, with the cluster name and no password", async () => {
  const { runner, now, lines } = await createCallback(WRITES);
  runner.start();
  await expect.poll(lines).toEqual(["a b on_role_change replica shop n1"]);
  now.role = "primary";
  await expect.poll(lines).toHaveLength(2);
  now.role = "replica";
  await runner.close();
  await expect
    .poll(lines)
    .toEqual(["replica", "primary", "replica"].map((role) => `a b on_role_change ${role} shop n1`));
});

test("a Patroni 3 script receives master through docs/operations/maintenance.md#scripts-for-patroni-3", async () => {
  const page = await readFile("docs/operations/maintenance.md", "utf8");
  const [, lines = ""] = /## Scripts for Patroni 3\n[^#]*```sh\n#!\/bin\/sh\n([^`]*)```/.exec(page) ?? [];
  const dir = await tempDir();
  const old = join(dir, "old");
  await writeFile(
    old,
    '#!/bin/sh\ncase "$2" in master) echo moves "$@" >>"$CALLS" ;; *) echo "$@" >>"$CALLS" ;; esac\n',
    {
      mode: 0o755,
    },
  );
  const scriptPath = join(dir, "program");
  await writeFile(scriptPath, `#!/bin/sh\n${lines.replace("/usr/local/bin/move-address", old)}`, { mode: 0o755 });
  const callback = await createCallback("true", { commandFor: () => scriptPath });
  callback.runner.start();
  await expect.poll(callback.lines).toEqual(["on_role_change replica shop"]);
  callback.now.role = "primary";
  await expect.poll(callback.lines).toEqual(["on_role_change replica shop", "moves on_role_change master shop"]);
});

test("reports no role change while a leader's sidecar is restarted", async () => {
  const { runner, now, lines, waitForPoll, output } = await createCallback(WRITES, { settleMs: 60_000 });
  now.role = null;
  runner.start();
  await waitForPoll();
  now.role = "primary";
  await expect.poll(lines).toEqual(["a b on_role_change primary shop n1"]);
  // While the sidecar prepares to detach, it already reports that it is no longer the leader.
  runner.pause();
  now.role = null;
  const other = await createCallback("true");
  other.runner.start();
  await other.waitForPoll();
  runner.detach();
  await writeFile(output, "of the last run");
  await runner.close();
  // A new run would truncate the file immediately.
  expect(await readFile(output, "utf8")).toBe("of the last run");
  expect(await lines()).toHaveLength(1);
});

test("reports replica without a known leader: at once for a former leader, otherwise after a delay", async () => {
  const { runner, now, lines } = await createCallback(WRITES, { settleMs: 500 });
  now.role = null;
  runner.start();
  await expect.poll(lines).toEqual(["a b on_role_change replica shop n1"]);
  now.role = "primary";
  await expect.poll(lines).toHaveLength(2);
  now.role = null;
  await expect.poll(lines).toHaveLength(3);
});

test("skips all but the last role change during a run", async () => {
  const { runner, now, lines, waitForPoll, ended, callsFile } = await createCallback(
    `${WRITES}; until [ -e "$CALLS.go" ]; do sleep 0.05; done`,
  );
  runner.start();
  await expect.poll(lines).toHaveLength(1);
  now.role = "primary";
  await waitForPoll();
  now.role = "replica";
  await writeFile(`${callsFile}.go`, "");
  await expect.poll(() => ended).toHaveLength(1);
  await waitForPoll();
  expect([ended.length, await lines()]).toEqual([1, ["a b on_role_change replica shop n1"]]);
});

test("terminates a hanging run for a former role, and runs the command for the new one", async () => {
  const script = `${WRITES}; [ "$3" = primary ] || sleep 600`;
  const { runner, now, lines, logged, ended, results } = await createCallback(script, {
    deadlineS: 600,
    outdatedMs: 300,
  });
  runner.start();
  await expect.poll(lines).toHaveLength(1);
  now.role = "primary";
  await expect.poll(() => ended, { timeout: 20_000 }).toHaveLength(1);
  expect(await lines()).toEqual(["a b on_role_change replica shop n1", "a b on_role_change primary shop n1"]);
  expect(logged.map((line) => JSON.parse(line))).toMatchObject([{ mark: "callback_failed", role: "replica" }]);
  expect(results).toEqual([null]);
});

test("logs a failure with the command's output, and logs a timeout", async () => {
  const fails = await createCallback("echo no such address >&2; exit 7");
  fails.runner.start();
  await expect.poll(() => fails.warnings).toEqual([expect.stringMatching(/\b7\b.*no such address/)]);
  const { mark, text } = readLine(fails.logged[0] ?? "");
  expect(mark).toBe("callback_failed");
  expect(text, "a report omits the output, which may contain secrets").not.toContain("no such address");
  const hangs = await createCallback("sleep 60", { deadlineS: 1 });
  hangs.runner.start();
  await expect.poll(() => hangs.warnings, { timeout: 8000 }).toEqual([expect.stringMatching(/\b1 s\b/)]);
});

test("a failed run is a problem without the output, until a run succeeds", async () => {
  const { runner, now, results } = await createCallback('echo secret; [ "$3" = primary ]');
  runner.start();
  await expect.poll(() => results).toMatchObject([{ code: "callback_failed" }]);
  expect(JSON.stringify(results)).not.toContain("secret");
  now.role = "primary";
  await expect.poll(() => results.at(-1)).toBeNull();
});

/** As primary, it leaves the work to a child that ignores SIGTERM, and that lasts until the file `go` exists. */
const SLOW_AS_PRIMARY = `echo "begins $3" >>"$CALLS"
  (trap '' TERM; until [ "$3" = replica ] || [ -e "$CALLS.go" ]; do sleep 0.05; done; echo "ends $3" >>"$CALLS") & wait`;

async function runningAsPrimary() {
  const callback = await createCallback(SLOW_AS_PRIMARY, { outdatedMs: 300 });
  callback.now.role = "primary";
  callback.runner.start();
  await expect.poll(callback.lines).toEqual(["begins primary"]);
  const startSuccessor = (role: Role) => {
    const next = new Callback({ ...callback.options, notification: () => ({ event: "on_role_change", role }) });
    return next.close();
  };
  return { ...callback, startSuccessor, release: () => writeFile(`${callback.callsFile}.go`, "") };
}

test.each(["stopping sidecar", "successor", "watchdog"])(
  "a run of the %s ends the run for a former role first",
  async (starter) => {
    const { runner, now, lines, dir, options, startSuccessor, release } = await runningAsPrimary();
    if (starter === "stopping sidecar") now.role = "replica";
    await runner.close();
    if (starter === "successor") await startSuccessor("replica");
    if (starter === "watchdog") {
      const callbacks = { on_role_change: options.commandFor("on_role_change"), on_stop: null };
      const node = { id: "n1", data_dir: dir, callbacks } as NodeConfig;
      execFile("bash", ["-c", callbacksAfterFencing({ cluster: "shop" } as ClusterConfig, node)], {
        env: options.environment,
      }).stdin?.end();
    }
    await expect.poll(lines).toContain("ends replica");
    await release();
    await delay(300);
    expect(await lines()).toEqual(["begins primary", "begins replica", "ends replica"]);
  },
);

test("a restarted sidecar lets a run for the same role finish, and another node's run does not wait", async () => {
  const { runner, lines, startSuccessor, release } = await runningAsPrimary();
  await runner.close();
  await startSuccessor("primary");
  const other = await createCallback("sleep 1");
  other.runner.start();
  await expect.poll(() => other.results).toEqual([null]);
  expect(await lines()).toEqual(["begins primary"]);
  await release();
  await expect.poll(lines).toEqual(["begins primary", "ends primary", "begins primary", "ends primary"]);
});

test("on_start runs when PostgreSQL accepts clients, and on_stop with its last role when it stops", () => {
  const now: { role: Role | null; runs: boolean } = { role: null, runs: true };
  const news = startStopNotifications(
    () => now.role,
    () => now.runs,
  );
  const after = (change: Partial<typeof now>) => {
    Object.assign(now, change);
    const notification = news();
    return notification === null ? null : `${notification.event} ${notification.role}`;
  };
  expect(after({})).toBeNull();
  expect(after({ role: "replica" })).toBe("on_start replica");
  // A role change is not a start.
  expect(after({ role: "primary" })).toBe("on_start replica");
  expect(after({ role: null })).toBe("on_start replica");
  expect(after({ runs: false })).toBe("on_stop primary");
  expect(after({ runs: true })).toBe("on_stop primary");
  expect(after({ role: "replica" })).toBe("on_start replica");
});
