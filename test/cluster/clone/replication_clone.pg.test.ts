import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import {
  access,
  chmod,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  type BaseBackupOptions,
  baseBackup,
  CloneFailed,
  discardClone,
} from "../../../src/postgres/clone/base_backup.js";
import type { BackupProgress } from "../../../src/postgres/clone/base_backup_protocol.js";
import { writeAutoConf } from "../../../src/postgres/data_directory/auto_conf.js";
import {
  cloneMarkerPath,
  markIncomplete,
  newTablespacesDir,
  readCloneMarker,
} from "../../../src/postgres/data_replacement/clone_marker.js";
import { discardOld, swap } from "../../../src/postgres/data_replacement/swap.js";
import type { Session } from "../../../src/postgres/session/session.js";
import { LAST_CHECKSUM_FAILURE } from "../../../src/postgres/takeover/damage_monitor.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { type Node, REPLICATION_PASSWORD } from "../server_harness/replication_node.js";

const run = promisify(execFile);

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

async function clientMinMessages(session: Session): Promise<string | undefined> {
  const [row] = await session.query<{ client_min_messages: string }>("show client_min_messages");
  await session.close();
  return row?.client_min_messages;
}

async function treeOf(path: string): Promise<string[]> {
  return (await readdir(path, { recursive: true })).sort();
}

describe("clone", () => {
  let cluster: Cluster;
  let leader: Node;
  let serial = 0;

  beforeAll(async () => {
    cluster = await Cluster.create();
    leader = await cluster.node("n1");
    await leader.start({ standby: true });
    await leader.promote(2n);
    await leader.write(`create role quorate_replication login replication password '${REPLICATION_PASSWORD}'`);
    await leader.write(
      "create table public.big as select i, repeat(md5(i::text), 4) as filler from generate_series(1, 40000) i",
    );
  });
  afterAll(async () => {
    await cluster?.destroy();
  });

  async function options(more: Partial<BaseBackupOptions> = {}): Promise<BaseBackupOptions> {
    const nodeDir = join(cluster.dir, `clone${++serial}`);
    await mkdir(nodeDir);
    return {
      source: { host: "127.0.0.1", port: leader.port, user: "quorate_replication", password: REPLICATION_PASSWORD },
      dir: join(nodeDir, "data"),
      user: cluster.user,
      major: cluster.binaries.major,
      applicationName: "n2@2",
      ...more,
    };
  }

  async function expectNothingLeft(dir: string): Promise<void> {
    expect(await readdir(join(dir, ".."))).toEqual([]);
    await until(
      "all walsenders to exit",
      async () => (await leader.session.query("select 1 from pg_stat_replication")).length === 0,
    );
  }

  it("warns and copies in its own process if it cannot start a child", async () => {
    const causes: unknown[] = [];
    const request = await options({ warn: (_, cause) => causes.push(cause) });
    const { execPath } = process;
    process.execPath = join(cluster.dir, "missing-node");
    const ends = await baseBackup(request).finally(() => Object.assign(process, { execPath }));
    expect(causes).toMatchObject([{ code: "ENOENT" }]);
    expect(await readCloneMarker(request.dir)).toMatchObject({ kind: "complete", ends });
  });

  it("copies everything with the right owner and modes, and streams from the leader", async () => {
    const progressReports: BackupProgress[] = [];
    const request = await options({ onProgress: (progress) => progressReports.push(progress) });
    const ends = await baseBackup(request);
    expect(ends.startTimeline).toBe(2n);
    expect(ends.endTimeline).toBe(2n);
    expect(ends.endLsn).toBeGreaterThan(ends.startLsn);
    expect(await readCloneMarker(request.dir)).toMatchObject({ kind: "complete", ends });
    expect(progressReports[0]?.phase).toBe("waiting_for_checkpoint");
    expect(progressReports.at(-1)?.phase).toBe("syncing");
    for (const path of ["", "base", "PG_VERSION", "global/pg_control", "backup_label", "pg_wal"]) {
      const info = await stat(join(request.dir, path));
      expect(info.uid, path).toBe(cluster.user.uid);
      expect(info.mode & 0o777, path).toBe(info.isDirectory() ? 0o700 : 0o600);
    }
    const follower = await cluster.nodeFromClone("n2", request.dir);
    await follower.start({ standby: true });
    await follower.follow(leader, 2n);
    const rows = await follower.session.query<{ n: string }>("select count(*)::text as n from public.big");
    expect(rows[0]?.n).toBe("40000");
    await follower.kill();
  });

  it("creates a copy that pg_verifybackup accepts", async ({ skip }) => {
    const binary = join(cluster.binaries.binDir, "pg_verifybackup");
    skip(!existsSync(binary), "pg_verifybackup is not installed");
    const request = await options();
    await baseBackup(request);
    await run(binary, ["-n", request.dir]);
  });

  it("gives a clone its own tablespaces, so that two nodes never share one", async () => {
    const space = join(cluster.dir, "space");
    await mkdir(space);
    await cluster.chownRecursive(space);
    await leader.write(`create tablespace fast location '${space}'`);
    await leader.write("create table public.placed(i int) tablespace fast");
    await leader.write("insert into public.placed select generate_series(1, 1000)");
    const request = await options();
    await baseBackup(request);
    const [oid] = await readdir(join(request.dir, "pg_tblspc"));
    const tablespacePath = await realpath(join(request.dir, "pg_tblspc", oid ?? ""));
    expect(tablespacePath.startsWith(`${await realpath(request.dir)}.tablespaces.`)).toBe(true);
    const follower = await cluster.nodeFromClone("n3", request.dir);
    await follower.start({ standby: true });
    await follower.follow(leader, 2n);
    await leader.write("insert into public.placed select generate_series(1, 1000)");
    await until("all rows to be replicated", async () => {
      const rows = await follower.session.query<{ n: string }>("select count(*)::text as n from public.placed");
      return rows[0]?.n === "2000";
    });
    const second = await options();
    await baseBackup({ ...second, source: { ...second.source, port: follower.port } });
    const again = await realpath(join(second.dir, "pg_tblspc", oid ?? ""));
    expect(again).not.toBe(tablespacePath);
    expect(await treeOf(again)).toEqual(await treeOf(tablespacePath));
    await follower.kill();
    await discardClone(second.dir);
    expect(await readdir(join(second.dir, ".."))).toEqual([]);
    await discardOld({ dataDir: leader.dataDir, oldDir: follower.dataDir });
    expect(await exists(tablespacePath)).toBe(false);
    await leader.write("drop table public.placed");
    await leader.write("drop tablespace fast");
  });

  it("notices a tablespace that a server on its host begins to use during the checkpoint", async () => {
    const space = join(cluster.dir, "late");
    await mkdir(space);
    await cluster.chownRecursive(space);
    const [checkpointer] = await leader.session.query<{ pid: number }>(
      "select pid from pg_stat_activity where backend_type = 'checkpointer'",
    );
    if (checkpointer === undefined) throw new Error("the leader has no checkpointer");
    const request = await options();
    process.kill(checkpointer.pid, "SIGSTOP");
    const cloned = baseBackup(request);
    try {
      const waiting = "select from pg_stat_progress_basebackup where phase = 'waiting for checkpoint to finish'";
      await until("the backup to wait", async () => (await leader.session.query(waiting)).length > 0);
      await leader.write(`create tablespace late location '${space}'`);
    } finally {
      process.kill(checkpointer.pid, "SIGCONT");
    }
    await cloned;
    const [oid = ""] = await readdir(join(request.dir, "pg_tblspc"));
    expect(await realpath(join(request.dir, "pg_tblspc", oid))).toContain(
      `${await realpath(request.dir)}.tablespaces.`,
    );
    await discardClone(request.dir);
    await leader.write("drop tablespace late");
  });

  it("keeps tablespaces and WAL on the node's existing disks, also with long paths", async () => {
    const directory = async (...names: string[]) => {
      const path = join(cluster.dir, ...names);
      await mkdir(path, { recursive: true });
      await cluster.chownRecursive(join(cluster.dir, names[0] ?? ""));
      return path;
    };
    const long = "a_directory_whose_path_does_not_fit_into_a_header_of_tar".repeat(2);
    await leader.write(`create tablespace far location '${await directory("far", long)}'`);
    await leader.write("create table public.placed tablespace far as select generate_series(1, 1000) as i");
    const first = await options();
    await baseBackup(first);
    const [oid = ""] = await readdir(join(first.dir, "pg_tblspc"));
    const follower = await cluster.nodeFromClone("n4", first.dir);
    const { dataDir } = follower;
    // Move both to separate disks, as an administrator would.
    const disks = { [`pg_tblspc/${oid}`]: await directory("fast", long), pg_wal: await directory("wal") };
    for (const [link, disk] of Object.entries(disks)) {
      const path = join(dataDir, link);
      for (const name of await readdir(path)) await rename(join(path, name), join(disk, name));
      await rm(path, { recursive: true });
      await symlink(disk, path);
    }
    await mkdir(join(disks.pg_wal, "lost+found"));
    const paths = { dataDir, cloneDir: `${dataDir}.clone`, oldDir: `${dataDir}.old` };
    const expectReplication = async () => {
      await follower.start({ standby: true });
      await follower.follow(leader, 2n);
      await leader.write("insert into public.placed select generate_series(1, 1000)");
      const count = "select count(*)::int as n from public.placed";
      const [request] = await leader.session.query<{ n: number }>(count);
      await until(
        "all rows to be replicated",
        async () => (await follower.session.query<{ n: number }>(count))[0]?.n === request?.n,
      );
      await follower.stop();
    };
    await expectReplication();
    await symlink("../log", join(dataDir, "log"));
    await baseBackup({ ...first, dir: paths.cloneDir, replaces: dataDir });
    await swap({ ...paths, user: cluster.user });
    await follower.configure();
    for (const [link, disk] of Object.entries(disks)) expect(await readlink(join(dataDir, link))).toBe(disk);
    expect(await readlink(join(dataDir, "log"))).toBe("../log");
    expect(await readlink(join(paths.oldDir, "pg_wal"))).toBe(join(disks.pg_wal, "quorate_old"));
    await expectReplication();
    await discardOld(paths);
    for (const disk of Object.values(disks)) expect(await readdir(disk)).not.toContain("quorate_old");
    await expectReplication();
    await leader.write("drop table public.placed");
    await leader.write("drop tablespace far");
  });

  it("copies an in-place tablespace", async () => {
    await leader.setAutoConf({ allow_in_place_tablespaces: "on" });
    await leader.session.query("select pg_reload_conf()");
    await until("the tablespace to be created", () =>
      leader.write("create tablespace inside location ''").then(
        () => true,
        () => false,
      ),
    );
    await leader.write("create table public.inner tablespace inside as select generate_series(1, 1000) as i");
    const request = await options();
    await baseBackup(request);
    const follower = await cluster.nodeFromClone("n5", request.dir);
    await follower.start({ standby: true });
    await follower.follow(leader, 2n);
    const rows = await follower.session.query<{ n: number }>("select count(*)::int as n from public.inner");
    expect(rows[0]?.n).toBe(1000);
    await follower.kill();
    await leader.write("drop table public.inner");
    await leader.write("drop tablespace inside");
  });

  it("detects that PostgreSQL skipped a symbolic link, even if the server suppresses warnings", async () => {
    const quiet = (value: string) =>
      leader.setAutoConf({ client_min_messages: value }).then(() => leader.control.reload());
    const link = join(leader.dataDir, "base/77777");
    await quiet("error");
    await until(
      "client_min_messages to take effect",
      async () => (await leader.connect().then(clientMinMessages)) === "error",
    );
    await symlink(leader.rootDir, link);
    try {
      const request = await options();
      await expect(baseBackup(request)).rejects.toThrow("base/77777");
      await expectNothingLeft(request.dir);
    } finally {
      await rm(link);
      await quiet("notice");
    }
  });

  it("rejects a source of another major version before copying any data", async () => {
    const request = await options();
    await expect(baseBackup({ ...request, major: 14 })).rejects.toThrow(/\b14\b.*postgres\.bin_dir/);
    await expectNothingLeft(request.dir);
  });

  it("reports the file with a corrupt page and leaves nothing behind; PostgreSQL counts the failure", async () => {
    const [row] = await leader.session.query<{ path: string }>("select pg_relation_filepath('public.big') as path");
    const path = row?.path ?? "";
    await leader.write("checkpoint");
    const file = await open(join(leader.dataDir, path), "r+");
    // A base backup counts a file's checksum failures only if there are at least two.
    const pages = [];
    for (const at of [3 * 8192 + 4000, 5 * 8192 + 4000])
      pages.push({ at, original: (await file.read(Buffer.alloc(1), 0, 1, at)).buffer });
    try {
      for (const { at, original } of pages) await file.write(Buffer.from([(original[0] ?? 0) ^ 0xff]), 0, 1, at);
      const request = await options();
      const clone = baseBackup(request);
      await expect(clone).rejects.toThrow(new RegExp(`127.0.0.1:${leader.port}.*${path}`));
      await expect(clone).rejects.toMatchObject({ sourceIsCorrupt: true });
      await expectNothingLeft(request.dir);
      await until(
        "the checksum failure to be counted",
        async () => (await leader.session.query(LAST_CHECKSUM_FAILURE)).length === 1,
      );
    } finally {
      for (const { at, original } of pages) await file.write(original, 0, 1, at);
      await file.close();
    }
  });

  it("names a file that the source cannot read, and succeeds after the repair in the hint", async () => {
    const path = join(leader.dataDir, "notes.txt");
    await writeFile(path, "notes", { mode: 0 });
    try {
      const request = await options();
      await expect(baseBackup(request)).rejects.toThrow(/notes\.txt.*Hint: .*readable/);
      await expectNothingLeft(request.dir);
      await chmod(path, 0o644);
      await baseBackup(request);
    } finally {
      await rm(path);
    }
  });

  it("leaves nothing behind when it is cancelled", async () => {
    const abort = new AbortController();
    const request = await options({
      maxRateKbPerS: 1024,
      signal: abort.signal,
      onProgress: (progress) => progress.receivedBytes > 0 && abort.abort(),
    });
    await expect(baseBackup(request)).rejects.toMatchObject({ code: "clone_cancelled" });
    await expectNothingLeft(request.dir);
  });

  it("leaves nothing behind when the leader's walsender dies", async () => {
    let ended = false;
    const request = await options({
      maxRateKbPerS: 1024,
      onProgress: (progress) => {
        if (ended || progress.receivedBytes === 0) return;
        ended = true;
        void leader.session.query("select pg_terminate_backend(pid) from pg_stat_replication");
      },
    });
    await expect(baseBackup(request)).rejects.toThrow(CloneFailed);
    expect(ended).toBe(true);
    await expectNothingLeft(request.dir);
  });

  it("reports the limit of retained WAL, also if the source only closes the connection", async () => {
    const sockets: Socket[] = [];
    const proxy = createServer((client) => {
      const server = connect(leader.port, "127.0.0.1");
      for (const socket of [client, server]) sockets.push(socket.on("error", () => undefined));
      client.pipe(server).pipe(client);
    });
    await new Promise<void>((listening) => proxy.listen(0, "127.0.0.1", listening));
    const { source } = await options();
    const interrupted = async (segments: number) => {
      let hasData = false;
      const request = await options({
        source: { ...source, port: (proxy.address() as AddressInfo).port },
        maxRateKbPerS: 32,
        onProgress: ({ receivedBytes }) => {
          hasData ||= receivedBytes > 0;
        },
      });
      const failure = baseBackup(request).catch((error: unknown) => error);
      await until("the first data", () => hasData);
      for (let i = 0; i < segments; i++)
        await leader.session.query("select pg_logical_emit_message(false, 'test', ''), pg_switch_wal()");
      for (const socket of sockets.splice(0)) socket.destroy();
      return failure;
    };
    await writeAutoConf(leader.dataDir, { max_slot_wal_keep_size: "64MB" }, cluster.user);
    await leader.session.query("select pg_reload_conf()");
    try {
      const [{ segment = 0 } = {}] = await leader.session.query<{ segment: number }>(
        "select setting::int / 1048576 as segment from pg_settings where name = 'wal_segment_size'",
      );
      await leader.session.query("checkpoint");
      expect(await interrupted(0)).toMatchObject({ code: "clone_failed" });
      expect(await interrupted(64 / segment + 1)).toMatchObject({ code: "keep_wal_exceeded" });
    } finally {
      proxy.close();
      await writeAutoConf(leader.dataDir, { max_slot_wal_keep_size: null }, cluster.user);
      await leader.session.query("select pg_reload_conf()");
    }
  });

  it("names the network if the source sends and nothing arrives", { tags: ["wording"] }, async () => {
    const proxy = createServer((client) => {
      const server = connect(leader.port, "127.0.0.1");
      for (const socket of [client, server]) socket.on("error", () => client.destroy());
      client
        .pipe(server)
        .pipe(client)
        .once("close", () => server.destroy());
      client.on("data", (bytes) => bytes.includes("BASE_BACKUP") && server.unpipe(client));
    }).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    const phases: string[] = [];
    const request = await options({ stallMs: 16_000, onProgress: ({ phase }) => phases.push(phase) });
    const source = { ...request.source, port: (proxy.address() as AddressInfo).port };
    await expect(baseBackup({ ...request, source }).finally(() => proxy.close())).rejects.toThrow("MTU");
    expect(phases).toEqual(["waiting_for_checkpoint", "copying"]);
    await expectNothingLeft(request.dir);
  });

  it("fails when the leader's walsender hangs", async () => {
    let hasBegun = false;
    const request = await options({
      maxRateKbPerS: 1024,
      stallMs: 2_000,
      onProgress: ({ receivedBytes }) => {
        hasBegun = receivedBytes > 0;
      },
    });
    const ended = expect(baseBackup(request)).rejects.toMatchObject({ code: "clone_failed" });
    await until("the first data", async () => hasBegun);
    const senders = await leader.session.query<{ pid: number }>("select pid from pg_stat_progress_basebackup");
    for (const { pid } of senders) process.kill(pid, "SIGSTOP");
    try {
      await ended;
    } finally {
      for (const { pid } of senders) process.kill(pid, "SIGCONT");
    }
    await expectNothingLeft(request.dir);
  });

  it("uses TCP keepalives, so that it notices a source that disappears silently", async () => {
    const abort = new AbortController();
    const request = await options({ maxRateKbPerS: 32, signal: abort.signal });
    const ended = expect(baseBackup(request)).rejects.toMatchObject({ code: "clone_cancelled" });
    const sql = "select upper(to_hex(client_port)) as port from pg_stat_activity where query like 'BASE_BACKUP%'";
    await until("a keepalive timer on the clone's socket", async () => {
      const [sender] = await leader.session.query<{ port: string }>(sql);
      // The local port, the remote address, the state, the queues and the timer. Timer 2 is the keepalive timer.
      const socket = new RegExp(`^ *\\d+: \\w+:0*${sender?.port} \\S+ 01 \\S+ 02:`, "m");
      return socket.test(await readFile("/proc/net/tcp", "utf8"));
    });
    abort.abort();
    await ended;
    await expectNothingLeft(request.dir);
  });

  it("waits for an earlier clone to end, and obeys the rate limit", async () => {
    const abort = new AbortController();
    const first = await options({ atOnce: 1, maxRateKbPerS: 1024, signal: abort.signal });
    const ended = expect(baseBackup(first)).rejects.toMatchObject({ code: "clone_cancelled" });
    const throttled = "select 1 from pg_stat_activity where query like 'BASE_BACKUP%MAX_RATE 1024%'";
    await until("the first base backup to start", async () => (await leader.session.query(throttled)).length === 1);
    const phases = new Set<string>();
    const recordPhase = (phase: string) => {
      phases.add(phase);
      if (phase === "waiting_for_turn") abort.abort();
    };
    const second = await options({ atOnce: 1, onProgress: ({ phase }) => recordPhase(phase) });
    await baseBackup(second);
    await ended;
    expect([...phases]).toEqual(["waiting_for_turn", "waiting_for_checkpoint", "copying", "syncing"]);
    await expectNothingLeft(first.dir);
    expect(await leader.session.query("select 1 from pg_replication_slots where temporary")).toEqual([]);
    await discardClone(second.dir);
  });

  it("does not start without enough disk space, and reports how much is free", async () => {
    const request = await options({ keepFreeBytes: 2 ** 60 });
    await expect(baseBackup(request)).rejects.toMatchObject({
      code: "disk_full",
      message: expect.stringMatching(/\d+ MB.*\d+ MB/),
    });
    await expectNothingLeft(request.dir);
  });

  it("reports a wrong password and leaves nothing behind", async () => {
    const request = await options();
    await expect(baseBackup({ ...request, source: { ...request.source, password: "wrong" } })).rejects.toThrow(
      /password authentication failed/,
    );
    await expectNothingLeft(request.dir);
  });

  it("never touches a directory that no clone created, and replaces an interrupted clone", async () => {
    const request = await options();
    await mkdir(request.dir);
    await writeFile(join(request.dir, "precious"), "data");
    await expect(baseBackup(request)).rejects.toMatchObject({ code: "foreign_directory" });
    expect(await readFile(join(request.dir, "precious"), "utf8")).toBe("data");
    await markIncomplete({ cloneDir: request.dir, tablespacesDir: newTablespacesDir(request.dir), user: cluster.user });
    await baseBackup(request);
    expect(await exists(join(request.dir, "precious"))).toBe(false);
    await expect(baseBackup(request)).rejects.toMatchObject({ code: "clone_exists" });
    await discardClone(request.dir);
    expect(await exists(cloneMarkerPath(request.dir))).toBe(false);
    expect(await exists(request.dir)).toBe(false);
  });
});
