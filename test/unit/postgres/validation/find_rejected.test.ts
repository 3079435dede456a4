import { describe, expect, it } from "vitest";
import { type Attempt, findRefused } from "../../../../src/postgres/validation/find_rejected.js";
import type { Part } from "../../../../src/postgres/validation/parts.js";

function setting(name: string, text: string): Part {
  return { from: "settings", name, text, at: "" };
}

/** A fake PostgreSQL that rejects these settings with these messages, reporting only the first. */
function rejecting(errors: Readonly<Record<string, string>>) {
  let attempts = 0;
  const attempt: Attempt = (parts) => {
    attempts += 1;
    return Promise.resolve(parts.flatMap(({ name }) => errors[name] ?? [])[0] ?? null);
  };
  return { attempt, attempts: () => attempts };
}

const MANY = Array.from({ length: 30 }, (_, index) => setting(`setting_${index}`, String(index)));

describe("search for rejected settings", () => {
  it("needs one attempt if all settings are accepted", async () => {
    const postgres = rejecting({});
    expect(await findRefused(MANY, postgres.attempt)).toEqual({ accepted: MANY, refused: [] });
    expect(postgres.attempts()).toBe(1);
  });

  it("uses the value named in the error message", async () => {
    const library = setting("shared_preload_libraries", "pg_stat_statements,timescaledb");
    const output = `could not access file "timescaledb": No such file or directory`;
    const postgres = rejecting({ shared_preload_libraries: output });
    const parts = [...MANY.slice(0, 9), library, ...MANY.slice(9)];
    expect(await findRefused(parts, postgres.attempt)).toEqual({
      accepted: MANY,
      refused: [{ parts: [library], serverError: output }],
    });
    expect(postgres.attempts()).toBe(3);
  });

  it("finds several settings whose messages name nothing, and keeps the order of the rest", async () => {
    const postgres = rejecting({ setting_3: "no", setting_17: "never", setting_18: "not here" });
    const { accepted, refused } = await findRefused(MANY, postgres.attempt);
    expect(refused.map(({ parts, serverError: output }) => [parts.map(({ name }) => name), output])).toEqual([
      [["setting_3"], "no"],
      [["setting_17"], "never"],
      [["setting_18"], "not here"],
    ]);
    expect(accepted).toEqual(MANY.filter(({ name }) => !["setting_3", "setting_17", "setting_18"].includes(name)));
  });

  it("tests the TLS settings together, and reports the one named in the message", async () => {
    const key = setting("ssl_key_file", "/etc/pg/server.key");
    const tls = [setting("ssl", "on"), setting("ssl_cert_file", "/etc/pg/server.crt"), key];
    const output = `private key file "/etc/pg/server.key" has group or world access`;
    const attempt: Attempt = (parts) => Promise.resolve(parts.some(({ name }) => name === "ssl") ? output : null);
    const [first, ...others] = tls;
    const parts = first === undefined ? [] : [first, ...MANY, ...others];
    expect(await findRefused(parts, attempt)).toEqual({
      accepted: MANY,
      refused: [{ parts: [key], serverError: output }],
    });
  });

  it("reports no setting if PostgreSQL also fails to start without any", async () => {
    await expect(findRefused(MANY, () => Promise.resolve("no such user"))).rejects.toThrow(
      expect.objectContaining({ code: "BASELINE_START_FAILED" }),
    );
  });
});
