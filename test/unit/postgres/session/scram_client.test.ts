import { join } from "node:path";
import { expect, test } from "vitest";
import { ScramClient } from "../../../../src/postgres/session/scram_client.js";
import { Session } from "../../../../src/postgres/session/session.js";
import { PASSWORD_REQUESTS, recordingServer } from "../../../support/recording_server.js";
import { tempDir } from "../../../support/temp_dir.js";

const LEAKED = /sesame|md5/;

test.each(Object.entries(PASSWORD_REQUESTS))(
  "sends no credentials to a server that requests %s",
  async (_what, message) => {
    const { port, received } = await recordingServer(() => message);
    const client = new ScramClient({ host: "127.0.0.1", port, user: "r", database: "d", password: "sesame" });
    client.on("error", () => undefined);
    await expect(client.connect()).rejects.toThrow(expect.objectContaining({ code: "SCRAM_REQUIRED" }));
    await client.end();
    expect(received()).not.toMatch(LEAKED);
  },
);

test.each(Object.entries(PASSWORD_REQUESTS))(
  "sends no credentials over the socket of an unmanaged server that requests %s",
  async (_what, message) => {
    const socketDir = await tempDir();
    const { received } = await recordingServer(() => message, join(socketDir, ".s.PGSQL.5432"));
    const login = { socketDir, port: 5432, major: 15, superuser: "postgres", password: "sesame" };
    await expect(Session.open(login)).rejects.toMatchObject({ cause: { code: "SCRAM_REQUIRED" } });
    expect(received()).not.toMatch(LEAKED);
  },
);
