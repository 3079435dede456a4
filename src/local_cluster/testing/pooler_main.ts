/**
 * The child process that runs PgBouncer and acts as its agent. It reads its input as the user of the test run, possibly
 * root, before it switches to PgBouncer's user, who may not have access.
 */
import "../../platform/process/no_debugger.js";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { loadConfig } from "../../config/load.js";
import { Agent } from "../../features/pooler/agent.js";
import { requireChild } from "../../platform/process/start_child.js";
import { bouncerConfig, hostsFile } from "../pgbouncer.js";
import { PASSWORD_FILE } from "../plan.js";
import { POOLER, type PoolerTask } from "./pooler.js";

const HOLD_MS = 60_000;

const { binary, directory, port, config: file, uid, gid } = JSON.parse(process.argv[2] ?? "") as PoolerTask;
const logLine = (text: string): void => void process.stderr.write(`${text}\n`);

const loaded = await loadConfig({ file, env: {}, secrets: "skip" });
if (loaded.kind === "refused") throw new Error(`invalid configuration file ${file}`);
const password = (await readFile(join(dirname(file), PASSWORD_FILE), "utf8")).trim();
if (process.geteuid?.() === 0) {
  process.setgroups?.([gid]);
  process.setgid?.(gid);
  process.setuid?.(uid);
}

const files = {
  "pgbouncer.ini": bouncerConfig({ directory, port }, "scram-sha-256"),
  users: `"postgres" "${password}"\n`,
  "quorate.ini": "",
};
for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text, { mode: 0o600 });
requireChild(binary, ["-q", join(directory, "pgbouncer.ini")], { cwd: directory, stdio: "inherit" }).on(
  "exit",
  (code, signal) => {
    logLine(`PgBouncer exited: ${signal ?? `exit code ${code}`}`);
    process.exit(1);
  },
);
new Agent({
  config: loaded.config,
  name: POOLER,
  tls: () => null,
  console: { directory, port },
  file: hostsFile({ directory }),
  reads: [],
  holdMs: HOLD_MS,
  log: { info: logLine, warn: logLine },
});
