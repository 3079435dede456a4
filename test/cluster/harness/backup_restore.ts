import { execFile } from "node:child_process";
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type ConnectTarget, connect, disconnect, type Login } from "../../../src/local_cluster/client.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { chooseOsUser, chownToUser, spawnIdentity } from "../../../src/platform/process/os_user.js";
import { shellQuote } from "../../../src/platform/shell_quote.js";
import { HEAL_MS } from "./cluster.js";
import { waitFor } from "./waiting.js";

const run = promisify(execFile);

/** Takes a base backup with the low-level API and a file copy, as an administrator's script would. */
export async function backUp(address: ConnectTarget, source: string, dir: string): Promise<void> {
  const user = await chooseOsUser({});
  const client = await connect(address, HEAL_MS);
  try {
    await client.query("select pg_backup_start('by hand', true)");
    const skipped = ["postmaster.pid", "postmaster.opts", "pg_wal", "pg_replslot", "standby.signal"];
    await mkdir(dir, { mode: 0o700 });
    await cp(source, dir, { recursive: true, filter: (path) => !skipped.includes(path.slice(source.length + 1)) });
    const { rows } = await client.query<{ labelfile: string }>("select labelfile from pg_backup_stop()");
    await writeFile(join(dir, "backup_label"), rows[0]?.labelfile ?? "");
    for (const name of ["pg_wal/archive_status", "pg_replslot"]) await mkdir(join(dir, name), { recursive: true });
  } finally {
    disconnect(client);
  }
  if (user.drop) await run("chown", ["-R", `${user.uid}:${user.gid}`, dir]);
}

/**
 * Restores with the defaults (the whole archive, timeline `latest`), runs one query and stops the server.
 * @param more additional settings that the server needs to start.
 */
export async function queryRestored(
  binDir: string,
  dir: string,
  archive: string,
  sql: string,
  { login = {}, more = {} }: { readonly login?: Login; readonly more?: Readonly<Record<string, string>> } = {},
): Promise<string> {
  const user = await chooseOsUser({});
  const [port = 0] = await freePorts(1);
  const socket = `${dir}.socket`;
  await mkdir(socket, { mode: 0o700 });
  await chownToUser(user, socket);
  const hba = join(socket, "hba.conf");
  await writeFile(hba, "local all all trust\n", { mode: 0o644 });
  await writeFile(join(dir, "recovery.signal"), "");
  await chownToUser(user, join(dir, "recovery.signal"));
  const settings = {
    listen_addresses: "",
    port: String(port),
    unix_socket_directories: socket,
    hba_file: hba,
    archive_mode: "off",
    synchronous_standby_names: "",
    primary_conninfo: "",
    primary_slot_name: "",
    restore_command: `cp ${archive}/%f %p`,
    ...more,
  };
  const assignments = Object.entries(settings).map(([name, value]) => `-c ${name}=${shellQuote(value)}`);
  const log = `${socket}/log`;
  const control = (...args: string[]) =>
    run(join(binDir, "pg_ctl"), ["-D", dir, ...args], { ...spawnIdentity(user), cwd: socket });
  await control("-l", log, "-t", "120", "-w", "-o", assignments.join(" "), "start").catch(async (error: unknown) => {
    throw new Error(`could not start the restored server: ${await readFile(log, "utf8")}`, { cause: error });
  });
  try {
    const client = await connect({ host: socket, port, ...login }, HEAL_MS);
    try {
      await waitFor("recovery to finish", HEAL_MS, async () => {
        const { rows } = await client.query<{ ends: boolean }>("select not pg_is_in_recovery() as ends");
        return rows[0]?.ends === true;
      });
      const { rows } = await client.query<[unknown]>({ text: sql, rowMode: "array" });
      return String(rows[0]?.[0]);
    } finally {
      disconnect(client);
    }
  } finally {
    await control("-m", "immediate", "-w", "stop");
    await rm(socket, { recursive: true });
  }
}

/** The archive_command that docs/operations/backup.md recommends, adapted to this archive directory. */
export async function recommendedCommand(archive: string): Promise<string> {
  const page = await readFile(new URL("../../../docs/operations/backup.md", import.meta.url), "utf8");
  const [, command] = /^ *archive_command: (if .*)$/m.exec(page) ?? [];
  if (command === undefined) throw new Error("could not find the archive_command example in docs/operations/backup.md");
  return command.replaceAll("/archive/", `${archive}/`).replace("sync /archive;", `sync ${archive};`);
}
