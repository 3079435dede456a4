/** Detects a service manager that would restart PostgreSQL after the sidecar has taken it over. */

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { programEnvironment } from "../../platform/program_environment.js";
import { shellWord } from "../../platform/shell_word.js";

/**
 * Units of tools that manage PostgreSQL. A unit that runs PostgreSQL directly is recognized by its main process
 * instead.
 */
const OF_A_MANAGER = /^(postgres|postgresql|pgsql|patroni|repmgr|pgautofailover)[^/]*\.service$/i;
const SYSTEMCTL_MS = 2_000;

export interface OldManager {
  readonly name: string;
  readonly when: "at the next boot" | "as soon as it stops";
  /** The command that disables the restart. */
  readonly end: string;
}

/**
 * @param configFile the configuration file of the running server.
 * @param proc the mount point of procfs.
 */
export async function oldManager(pid: number, configFile: string, proc = "/proc"): Promise<OldManager | null> {
  return (await debianCluster(configFile)) ?? (await unitOf(pid, proc));
}

/**
 * Debian's tools start every cluster whose `start.conf` contains `auto`, at each boot and after each upgrade. With
 * `manual` they start it only on request, and with `disabled` not at all.
 */
async function debianCluster(configFile: string): Promise<OldManager | null> {
  const path = join(dirname(configFile), "start.conf");
  const text = await readOr(path, null);
  if (text === null || /^\s*(disabled|manual)\b/m.test(text)) return null;
  return { name: `pg_ctlcluster (${path})`, when: "at the next boot", end: `echo disabled > ${shellWord(path)}` };
}

/**
 * Returns the systemd service that contains this server, if it would restart the server. A clean stop does not trigger
 * `Restart=on-failure`.
 */
async function unitOf(pid: number, proc: string): Promise<OldManager | null> {
  const groups = (await readOr(join(proc, String(pid), "cgroup"), "")) ?? "";
  const unit = groups.split(/[\n/]/).findLast((part) => part.endsWith(".service"));
  if (unit === undefined) return null;
  const { MainPID, Restart, UnitFileState } = await propertiesOf(unit);
  const runsPostgres = Number(MainPID) === pid;
  // Other units, such as sshd's, only contain the login session from which the server was started.
  if (!runsPostgres && !OF_A_MANAGER.test(unit.replaceAll("\\x2d", "-"))) return null;
  const name = `systemd (${unit})`;
  if (runsPostgres && (Restart === "always" || Restart === "on-success"))
    return {
      name,
      when: "as soon as it stops",
      end: `run systemctl edit --runtime '${unit}' and set Restart=no under [Service]`,
    };
  return UnitFileState === "enabled" ? { name, when: "at the next boot", end: `systemctl disable '${unit}'` } : null;
}

/** https://www.freedesktop.org/software/systemd/man/latest/systemctl.html */
async function propertiesOf(unit: string): Promise<Readonly<Record<"MainPID" | "Restart" | "UnitFileState", string>>> {
  const args = ["show", "--property=MainPID,Restart,UnitFileState", "--", unit];
  const options = { env: programEnvironment(process.env), timeout: SYSTEMCTL_MS };
  // Without systemd there is no service that could restart the server.
  const { stdout } = await promisify(execFile)("systemctl", args, options).catch(() => ({ stdout: "" }));
  const said = (name: string) => new RegExp(`^${name}=(.*)$`, "m").exec(stdout)?.[1] ?? "";
  return { MainPID: said("MainPID"), Restart: said("Restart"), UnitFileState: said("UnitFileState") };
}

/** An unreadable file is treated as no evidence of a manager. */
async function readOr(path: string, otherwise: string | null): Promise<string | null> {
  return readFile(path, "utf8").catch(() => otherwise);
}
