import { join } from "node:path";
import { expect, test } from "vitest";
import { ScramClient, ScramRequired } from "../../../src/postgres/session/scram_client.js";
import { Session } from "../../../src/postgres/session/session.js";
import { ASKS, nosyServer } from "../../nosy_server.js";
import { tempDir } from "../../temp_dir.js";

const GIVEN_AWAY = /sesame|md5/;

test.each(Object.entries(ASKS))("sends no credentials to a server that requests %s", async (_what, message) => {
  const { port, heard } = await nosyServer(() => message);
  const client = new ScramClient({ host: "127.0.0.1", port, user: "r", database: "d", password: "sesame" });
  client.on("error", () => undefined);
  await expect(client.connect()).rejects.toThrow(ScramRequired);
  await client.end();
  expect(heard()).not.toMatch(GIVEN_AWAY);
});

test.each(Object.entries(ASKS))(
  "sends no credentials over the socket of an unmanaged server that requests %s",
  async (_what, message) => {
    const socketDir = await tempDir();
    const { heard } = await nosyServer(() => message, join(socketDir, ".s.PGSQL.5432"));
    const login = { socketDir, port: 5432, major: 15, superuser: "postgres", password: "sesame" };
    await expect(Session.open(login)).rejects.toMatchObject({ cause: expect.any(ScramRequired) });
    expect(heard()).not.toMatch(GIVEN_AWAY);
  },
);
