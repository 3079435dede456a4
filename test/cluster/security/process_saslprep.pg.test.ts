/**
 * @module-tag gate
 * @module-tag gate-newest
 */
import { escapeLiteral } from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { openClientAccess } from "../../../src/postgres/server/client_access.js";
import { ScramClient } from "../../../src/postgres/session/scram_client.js";
import { passwordMatches } from "../../../src/postgres/session/scram_verifier.js";
import type { Session } from "../../../src/postgres/session/session.js";
import { binaries, CLIENT_ROLE, Instance, testUser } from "../server_harness/instance.js";

const host = "127.0.0.1";
let instance: Instance;
let session: Session;

beforeAll(async () => {
  instance = await Instance.create(binaries);
  const running = await instance.start();
  session = await instance.session(running);
  await instance.promote(session);
  await session.query(`create role ${CLIENT_ROLE} login`);
  await openClientAccess({
    hbaFile: running.hbaFile,
    hba: instance.startOptions().hba,
    user: testUser,
    postmasterPid: running.pid,
    target: { host, port: instance.port },
    deadlineMs: 60_000,
  });
});
afterAll(() => instance?.destroy());

/** Returns the verifier that PostgreSQL computes. */
async function setPassword(password: string): Promise<string | null> {
  await session.query(`alter role ${CLIENT_ROLE} password ${escapeLiteral(password)}`);
  const sql = "select rolpassword from pg_authid where rolname = $1";
  const [role] = await session.query<{ rolpassword: string }>(sql, [CLIENT_ROLE]);
  return role?.rolpassword ?? null;
}

async function logIn(password: string): Promise<void> {
  const client = new ScramClient({ host, port: instance.port, user: CLIENT_ROLE, password, database: "postgres" });
  await client.connect().finally(() => client.end());
}

test.each([
  ["an ASCII control character", "a\tb"],
  ["a combining mark and a no-break space", "pa\u0308ss\u00a0wort"],
  ["compatibility characters", "a²\u2168"],
  ["characters that are dropped", "a\u00adb\u1806"],
  ["only characters that are dropped", "\u00ad"],
  ["a zero-width space", "a\u200bb"],
  ["an invisible character that is kept", "a\u3164"],
  ["a character that Unicode 3.2 lacks", "a²₹"],
  ["an emoji with a variation selector", "\u{1f5dd}\ufe0f"],
  ["a prohibited character", "a²\u200e"],
  ["right-to-left text", "\u05d0²\u05d1"],
  ["text in both directions", "\u05d0²a"],
  ["text in both directions only after normalization", "\u05d0™\u05d1"],
  ["a letter that becomes right-to-left", "a\u2135"],
  ["a right-to-left letter that decomposes", "\u05d0\ufb2a"],
  ["a character that Unicode 3.2 lacks until it is normalized", "b\u1d43"],
])("a password with %s matches PostgreSQL's verifier and logs in", async (_what, password) => {
  expect(passwordMatches(await setPassword(password), password)).toBe(true);
  await logIn(password);
  await expect(logIn(`${password}x`)).rejects.toMatchObject({ code: "28P01" });
});
