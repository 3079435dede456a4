import { chmod } from "node:fs/promises";
import type { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { type Endpoint, SOURCE } from "../../../../src/features/migration/schema.js";
import { firstValue, STATE_DATABASE, withSession } from "../../../../src/features/migration/service/session.js";
import { reusingSessions } from "../../../../src/features/migration/service/session_reuse.js";
import { UNLOGGED } from "../../../../src/features/migration/service/session_settings.js";
import { createState, dropState, readState } from "../../../../src/features/migration/service/state.js";
import { tempDir } from "../../../support/temp_dir.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { NetworkLink } from "../../harness/network.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";

const SESSION_STATE = `
  select concat_ws(' ', current_user, (select count(*) from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()),
                   (select string_agg(name || '=' || setting, ' ' order by name) from pg_settings))`;
const NO_SESSIONS = "select not exists (select from pg_stat_activity where application_name = 'quorate_move')";

const pidOf = (client: Client) => firstValue(client, "select pg_backend_pid()");
const pidIn = (endpoint: Endpoint, database = STATE_DATABASE) => withSession(endpoint, database, pidOf);
const endpointAt = (uri: string): Endpoint => ({ ...SOURCE, uri, logins: null });

async function startServer(): Promise<{ server: StandaloneServer; endpoint: Endpoint }> {
  const directory = await tempDir();
  await chmod(directory, 0o755);
  const server = await StandaloneServer.start(directory, { of: await clusterBinaries(), conf: ["fsync = off"] });
  return { server, endpoint: endpointAt(server.uri) };
}

test("a command reuses a session only in the state of a new one", { tags: ["gate", "gate-newest"] }, async () => {
  const { server, endpoint } = await startServer();
  await createState(endpoint, "open", "1");
  await server.query(`create role other; alter database ${STATE_DATABASE} set role = other`);
  if ((await clusterBinaries()).major >= 17) await server.query("alter role postgres set transaction_timeout = '1h'");
  const inState = <T>(use: (client: Client) => Promise<T>) => withSession(endpoint, STATE_DATABASE, use);
  const stateOf = async (client: Client) => [await pidOf(client), await firstValue(client, SESSION_STATE)];
  await reusingSessions([endpoint], async () => {
    // A busy host may exceed the time limit of a reset.
    await waitFor("a session to be reused", HEAL_MS, async () => {
      const [pid, before] = await inState(stateOf);
      await inState((client) =>
        client.query(`${UNLOGGED}; set lock_timeout = 99; select pg_advisory_lock(1); set role other`),
      );
      const [nextPid, after] = await inState(stateOf);
      expect(after).toBe(before);
      return nextPid === pid;
    });

    const unfinished = await inState((client) => client.query("begin").then(() => pidOf(client)));
    expect(await pidIn(endpoint)).not.toBe(unfinished);
    const failed = await inState(async (client) => Promise.reject(await pidOf(client))).catch((pid: unknown) => pid);
    expect(await pidIn(endpoint)).not.toBe(failed);
    await inState(async (outer) => expect(await pidIn(endpoint)).not.toBe(await pidOf(outer)));
    expect(await pidIn(endpoint, "postgres")).not.toBe(await pidIn(endpoint, "postgres"));
  });
  expect(await pidIn(endpoint)).not.toBe(await pidIn(endpoint));
  await waitFor("the sessions to end", HEAL_MS, async () => (await server.query(NO_SESSIONS)) === "true");
});

test("an idle session does not hide a restart, a dropped state database or an unreachable host", async () => {
  const { server } = await startServer();
  const link = await NetworkLink.create(["new", "old"], server.port);
  onTestFinished(() => link.close());
  const endpoint = endpointAt(server.uri.replace(`${server.port}`, `${link.port}`));
  await reusingSessions([endpoint], async () => {
    await createState(endpoint, "open", "1");
    await server.kill();
    await server.run();
    expect(await readState(endpoint)).toMatchObject({ access: { state: "open" } });
    await server.query(`drop database ${STATE_DATABASE} with (force)`);
    expect(await readState(endpoint)).toBeNull();
    link.cut = true;
    await expect(readState(endpoint)).rejects.toMatchObject({ code: "connection_failed" });
  });
});

test("idle sessions keep neither a user from creating a database nor the command from dropping its own", async () => {
  const { server } = await startServer();
  await server.query("create role owners createdb; create role boss login in role owners");
  await server.query("alter role boss set role = owners");
  const endpoint = endpointAt(server.uri.replace("postgres@", "boss@"));
  await reusingSessions([endpoint], async () => {
    await createState(endpoint, "open", "1");
    await pidIn(endpoint, "template1");
    await server.query("create database shop");
    await dropState(endpoint);
    expect(await readState(endpoint)).toBeNull();
  });
});
