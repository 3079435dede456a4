/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import { connect } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { listChildren } from "../../../src/platform/process/proc_table.js";
import { openIdentifyConnection } from "../../../src/postgres/replication/connection.js";
import type { CloseClientAccessOptions } from "../../../src/postgres/server/client_access.js";
import { closeClientAccess, openClientAccess } from "../../../src/postgres/server/client_access.js";
import { stopFast } from "../../../src/postgres/server/fence.js";
import { STOP_DEADLINE_MS } from "../../../src/postgres/server/instance.js";
import type { Running } from "../../../src/postgres/server/safe_start.js";
import type { Session } from "../../../src/postgres/session/session.js";
import { probe, startupPacket } from "../../../src/postgres/session/startup_probe.js";
import { until } from "../harness/waiting.js";
import { binaries, CLIENT_ROLE, Instance, testUser } from "../server_harness/instance.js";

describe("client access", () => {
  let instance: Instance;
  let running: Running;
  let session: Session;

  /** Creates a standby with roles: it is promoted once to create them, and then restarted. */
  beforeEach(async () => {
    instance = await Instance.create(binaries);
    const first = await instance.session(await instance.start());
    await instance.promote(first);
    await first.query(`CREATE ROLE ${CLIENT_ROLE} LOGIN PASSWORD '${CLIENT_ROLE}'`);
    const { replicationUser } = instance.startOptions().hba;
    await first.query(`CREATE ROLE ${replicationUser} LOGIN REPLICATION PASSWORD 'r'`);
    await stopFast({ dataDir: instance.dataDir, deadlineMs: STOP_DEADLINE_MS });
    running = await instance.start();
    session = await instance.session(running);
  });
  afterEach(async () => {
    await instance.destroy();
  });

  function accessOptions(): CloseClientAccessOptions {
    return {
      hbaFile: running.hbaFile,
      hba: instance.startOptions().hba,
      user: testUser,
      postmasterPid: running.pid,
      target: { host: "127.0.0.1", port: instance.port },
      deadlineMs: 60_000,
      session,
      walsenders: "end",
    };
  }

  it("rejects clients until it is opened, and then accepts them", async () => {
    expect(await probe({ host: "127.0.0.1", port: instance.port }, 60_000)).toEqual({ kind: "closed" });
    await expect(instance.client()).rejects.toThrow(/pg_hba.conf/);
    await openClientAccess(accessOptions());
    const client = await instance.client();
    expect((await client.query("SELECT current_user AS me")).rows).toEqual([{ me: CLIENT_ROLE }]);
  });

  it("keeps a follower's connection for a promotion, and terminates walsenders of other roles", async () => {
    const { replicationUser, superuser } = instance.startOptions().hba;
    const common = { port: instance.port, applicationName: "a test", connectTimeoutMs: 60_000 };
    const follower = await openIdentifyConnection({
      ...common,
      host: "127.0.0.1",
      user: replicationUser,
      password: "r",
    });
    const other = await openIdentifyConnection({ ...common, host: running.socketDir, user: superuser, password: null });
    await closeClientAccess({ ...accessOptions(), walsenders: "ours" });
    await follower.identify();
    await expect(other.identify()).rejects.toThrow();
    await follower.close();
  });

  it("closes at max_connections: all other sessions are terminated and no client can reconnect", async () => {
    await openClientAccess(accessOptions());
    let connected = 0;
    const full = async (): Promise<void> => {
      for (; ; connected++) await instance.client();
    };
    await expect(full()).rejects.toMatchObject({ code: "53300" });
    const { ended } = await closeClientAccess(accessOptions());
    expect(connected).toBeGreaterThan(50);
    expect(ended).toBeGreaterThanOrEqual(connected);
    expect(await session.query("SELECT 1 FROM pg_stat_activity WHERE backend_type = 'client backend'")).toHaveLength(1);
    await expect(instance.client()).rejects.toThrow(/pg_hba.conf/);
  });

  it("terminates a connection that has sent no startup packet: design/postgres.md#trap-20", async () => {
    await openClientAccess(accessOptions());
    const before = new Set(listChildren(running.pid).map(({ pid }) => pid));
    const idleSocket = connect({ host: "127.0.0.1", port: instance.port });
    idleSocket.on("error", () => undefined);
    const responses: Buffer[] = [];
    idleSocket.on("data", (chunk: Buffer) => responses.push(chunk));
    const closed = new Promise<void>((done) => idleSocket.once("close", () => done()));
    await until("a backend to be forked for the connection", () =>
      listChildren(running.pid).some(({ pid }) => !before.has(pid)),
    );
    await closeClientAccess(accessOptions());
    idleSocket.write(startupPacket());
    await closed;
    expect(responses.map((response) => response.toString("latin1", 0, 1))).not.toContain("R");
  });

  it("detects an invalid hba file even though the reload succeeds", async () => {
    const broken = {
      ...accessOptions(),
      hba: { ...accessOptions().hba, userLines: ["host all all nonsense"] },
      deadlineMs: 300,
    };
    await expect(openClientAccess(broken)).rejects.toThrow(broken.hbaFile);
    expect(await probe(accessOptions().target, 60_000)).toEqual({ kind: "closed" });
  });

  it("does not wait for a frozen session, which runs no statement when it resumes", async () => {
    await openClientAccess(accessOptions());
    const client = await instance.client();
    client.on("error", () => undefined);
    const { rows } = await client.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
    const pid = rows[0]?.pid ?? 0;
    process.kill(pid, "SIGSTOP");
    const queued = client.query("SELECT 1");
    queued.catch(() => undefined);
    await closeClientAccess(accessOptions());
    process.kill(pid, "SIGCONT");
    await expect(queued).rejects.toThrow();
  });
});
