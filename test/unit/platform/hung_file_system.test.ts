import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { copyFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { runProgram } from "../../../src/platform/process/run_program.js";
import { bundledScript } from "../../support/bundled_script.js";
import { firstSkip, NEEDS_ROOT, skipUnless } from "../../support/runner/skip.js";
import { tempDir } from "../../support/temp_dir.js";

const CAN_MOUNT = existsSync("/dev/fuse") && spawnSync("unshare", ["--mount", "true"]).status === 0;

/** Each case runs in a process with the default of four threads, and would hang if it blocked them or the event loop. */
const SOURCE = `
  import { spawn } from "node:child_process";
  import { once } from "node:events";
  import { existsSync } from "node:fs";
  import { access } from "node:fs/promises";
  import { createServer } from "node:net";
  import { setImmediate, setTimeout } from "node:timers/promises";
  import { describeSpaceShortage } from "../../../src/platform/disk_space.js";
  import { runProgram } from "../../../src/platform/process/run_program.js";
  import { readDataMajorVersion } from "../../../src/postgres/binaries/selection.js";
  import { directoryKeyAt } from "../../../src/postgres/data_directory/other_postgres.js";
  import { connectReplication } from "../../../src/postgres/replication/connection.js";
  import { fence } from "../../../src/postgres/server/fence.js";
  import { Session } from "../../../src/postgres/session/session.js";
  import { probe } from "../../../src/postgres/session/startup_probe.js";
  import { Callback } from "../../../src/sidecar/node/callbacks/callback.js";
  import { hangDirectory } from "../../support/hung_file_system.js";
  const [name, root] = process.argv.slice(-2);
  const dir = root + "/disk";
  const repeat = async (work) => [...new Set(await Promise.all(Array.from({ length: 10 }, work)))];
  const fails = (work) => work.then(() => false, () => true);
  let resume;
  const hang = () => (resume = hangDirectory(dir));
  const cases = {
    async connect() {
      await once(createServer().listen(dir + "/.s.PGSQL.5432").unref(), "listening");
      hang();
      const login = { port: 5432, connectTimeoutMs: 50 };
      return {
        probes: await repeat(async () => (await probe({ host: dir, port: 5432 }, 50)).timedOut),
        sessions: await repeat(() => fails(Session.open({ ...login, socketDir: dir, superuser: "u", major: 15 }))),
        walsenders: await repeat(() => fails(connectReplication({ ...login, host: dir, user: "u", password: null }))),
      };
    },
    async fence() {
      await fence({ dataDir: dir });
      const [orphan, other] = [dir, root].map((cwd) => spawn(root + "/postgres", { cwd }));
      const exit = once(orphan, "exit");
      hang();
      await repeat(() => fence({ dataDir: dir, graceMs: 0 }));
      const result = { signal: (await exit)[1], isOtherRunning: other.signalCode === null };
      other.kill();
      return result;
    },
    async spawn() {
      hang();
      return repeat(() => runProgram("true", [], { cwd: dir, timeoutMs: 50 }).catch((error) => error.code));
    },
    async callback() {
      hang();
      const log = { info() {}, warn() {} };
      const options = { cluster: "c", node: "n", outputFile: dir + "/output", environment: process.env, log };
      const notification = () => ({ event: "on_stop", role: "replica" });
      await new Callback({ ...options, notification, commandFor: () => "touch " + root + "/ran; true" }).close();
      while (!existsSync(root + "/ran")) await setTimeout(10);
      return "ran";
    },
    async files() {
      hang();
      const calls = [describeSpaceShortage(dir, 0, 0), readDataMajorVersion(dir), directoryKeyAt(dir)];
      return Promise.race([Promise.allSettled(calls), setImmediate("pending")]);
    },
  };
  const result = await cases[name]();
  await access("/");
  resume();
  process.stdout.write(JSON.stringify(result), () => process.exit());
`;

describe("on a file system that does not respond", firstSkip(NEEDS_ROOT, skipUnless(CAN_MOUNT, "needs FUSE")), () => {
  const script = bundledScript(SOURCE, import.meta.url);

  test.for([
    ["connections to a Unix socket time out", "connect", { probes: [true], sessions: [true], walsenders: [true] }],
    ["fencing kills an orphaned backend, and no other server", "fence", { signal: "SIGKILL", isOtherRunning: true }],
    ["a program that is to work there fails to start", "spawn", ["disk_silent"]],
    ["a callback runs without its output file", "callback", "ran"],
    ["checks of the data directory do not block the event loop", "files", "pending"],
  ] as const)("%s", { timeout: 90_000 }, async ([, name, expected]) => {
    const root = await tempDir();
    await mkdir(join(root, "disk"));
    await copyFile("/bin/bash", join(root, "postgres"));
    const args = ["--mount", process.execPath, "--input-type=module", "-", name, root];
    const options = { input: await script, processGroup: true, timeoutMs: 60_000, killSignal: "SIGKILL" } as const;
    const { failure, stdout, stderr } = await runProgram("unshare", args, options);
    expect(failure, stderr).toBeNull();
    expect(JSON.parse(stdout)).toEqual(expected);
  });
});
