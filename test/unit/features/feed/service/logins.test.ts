import { expect, test } from "vitest";
import { openSession } from "../../../../../src/postgres/session/logical_session.js";
import { errorResponse, PASSWORD_REQUESTS, recordingServer } from "../../../../support/recording_server.js";

const LOGINS = [
  { user: "quorate_feed", password: "sesame" },
  { user: null, password: "open" },
];
const addressOf = (port: number, logins = LOGINS) => ({
  uri: `postgresql://postgres@127.0.0.1:${port}/shop?connect_timeout=5`,
  logins: async () => logins,
});

test.each(Object.entries(PASSWORD_REQUESTS))(
  "a stored password is never sent to a server that requests %s",
  async (_what, message) => {
    const { port, received } = await recordingServer(() => message);
    await expect(openSession(addressOf(port), "slot", "sql")).rejects.toThrow(
      expect.objectContaining({ code: "SCRAM_REQUIRED" }),
    );
    expect(received()).toContain("quorate_feed");
    expect(received()).not.toMatch(/sesame|open|md5/);
  },
);

test.each(["28P01", "28000", "42501"])("a role rejected with %s falls back to the next role", async (code) => {
  const { port, received } = await recordingServer((startup) =>
    errorResponse(startup.includes("quorate_feed") ? code : "57P03", "not you"),
  );
  await expect(openSession(addressOf(port), "slot", "sql")).rejects.toMatchObject({ code: "57P03" });
  expect(received()).toMatch(/user\0quorate_feed\0.*user\0postgres\0/s);
});

test("a server error does not cause a fallback to another role", async () => {
  const { port, received } = await recordingServer(() => errorResponse("57P03", "starting up"));
  await expect(openSession(addressOf(port), "slot", "sql")).rejects.toMatchObject({ code: "57P03" });
  expect(received()).not.toContain("user\0postgres\0");
});
