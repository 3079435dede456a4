/** Finds out which program would start a Postgres again after the sidecar has taken it over. */

import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { programEnvironment } from "../../platform/program_environment.js";
import { shellWord } from "../../platform/shell_word.js";

/** Units of programs that manage a Postgres. One that runs Postgres itself is known by its main process, whatever its name. */
const OF_A_MANAGER = /^(postgres|postgresql|pgsql|patroni|repmgr|pgautofailover)[^/]*\.service$/i;
const SYSTEMCTL_MS = 2_000;

export interface OldManager {
  readonly name: string;
  readonly when: "at the next boot" | "as soon as it stops";
  /** What ends that. */
  readonly end: string;
}

/**
 * @param configFile of the running Postgres.
 * @param proc where the kernel tells of the units of processes.
 */
export async function oldManager(pid: number, configFile: string, proc = "/proc"): Promise<OldManager | null> {
  return (await debianCluster(configFile)) ?? (await unitOf(pid, proc));
}

/**
 * Debian's tools start every cluster whose `start.conf` says `auto`, at each boot and after each upgrade. With `manual`
 * a person can still start it by them, with `disabled` not even that.
 */
async function debianCluster(configFile: string): Promise<OldManager | null> {
  const path = join(dirname(configFile), "start.conf");
  const text = await readOr(path, null);
  if (text === null || /^\s*(disabled|manual)\b/m.test(text)) return null;
  return { name: `pg_ctlcluster (${path})`, when: "at the next boot", end: `echo disabled > ${shellWord(path)}` };
}

/** The service of systemd in which this Postgres runs, if that starts it again. A clean stop is no failure. */
async function unitOf(pid: number, proc: string): Promise<OldManager | null> {
  const groups = (await readOr(join(proc, String(pid), "cgroup"), "")) ?? "";
  const unit = groups.split(/[\n/]/).findLast((part) => part.endsWith(".service"));
  if (unit === undefined) return null;
  const { MainPID, Restart, UnitFileState } = await propertiesOf(unit);
  const runsPostgres = Number(MainPID) === pid;
  // Others only let a person in, such as that of sshd.
  if (!runsPostgres && !OF_A_MANAGER.test(unit.replaceAll("\\x2d", "-"))) return null;
  const name = `systemd (${unit})`;
  if (runsPostgres && (Restart === "always" || Restart === "on-success"))
    return {
      name,
      when: "as soon as it stops",
      end: `systemctl edit --runtime '${unit}', and write [Service] and Restart=no there`,
    };
  return UnitFileState === "enabled" ? { name, when: "at the next boot", end: `systemctl disable '${unit}'` } : null;
}

/** https://www.freedesktop.org/software/systemd/man/latest/systemctl.html */
async function propertiesOf(unit: string): Promise<Readonly<Record<"MainPID" | "Restart" | "UnitFileState", string>>> {
  const args = ["show", "--property=MainPID,Restart,UnitFileState", "--", unit];
  const options = { env: programEnvironment(process.env), timeout: SYSTEMCTL_MS };
  // Without systemd, no service starts anything.
  const { stdout } = await promisify(execFile)("systemctl", args, options).catch(() => ({ stdout: "" }));
  const said = (name: string) => new RegExp(`^${name}=(.*)$`, "m").exec(stdout)?.[1] ?? "";
  return { MainPID: said("MainPID"), Restart: said("Restart"), UnitFileState: said("UnitFileState") };
}

/** A file that cannot be read tells of no manager. */
async function readOr(path: string, otherwise: string | null): Promise<string | null> {
  return readFile(path, "utf8").catch(() => otherwise);
}
