import { expect, test } from "vitest";
import { connected } from "../../src/feed/sessions.js";
import { ScramRequired } from "../../src/postgres/session/scram_client.js";
import { ASKS, nosyServer, refusal } from "../nosy_server.js";

const LOGINS = [
  { user: "quorate_feed", password: "sesame" },
  { user: null, password: "open" },
];
const addressOf = (port: number, logins = LOGINS) => ({
  uri: `postgresql://postgres@127.0.0.1:${port}/shop?connect_timeout=5`,
  logins: async () => logins,
});

test.each(Object.entries(ASKS))(
  "a stored password is never sent to a server that requests %s",
  async (_what, message) => {
    const { port, heard } = await nosyServer(() => message);
    await expect(connected(addressOf(port), "slot", "sql")).rejects.toThrow(ScramRequired);
    expect(heard()).toContain("quorate_feed");
    expect(heard()).not.toMatch(/sesame|open|md5/);
  },
);

test.each(["28P01", "28000", "42501"])("a role rejected with %s falls back to the next role", async (code) => {
  const { port, heard } = await nosyServer((startup) =>
    refusal(startup.includes("quorate_feed") ? code : "57P03", "not you"),
  );
  await expect(connected(addressOf(port), "slot", "sql")).rejects.toMatchObject({ code: "57P03" });
  expect(heard()).toMatch(/user\0quorate_feed\0.*user\0postgres\0/s);
});

test("a server error does not cause a fallback to another role", async () => {
  const { port, heard } = await nosyServer(() => refusal("57P03", "starting up"));
  await expect(connected(addressOf(port), "slot", "sql")).rejects.toMatchObject({ code: "57P03" });
  expect(heard()).not.toContain("user\0postgres\0");
});
