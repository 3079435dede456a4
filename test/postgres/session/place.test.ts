import { expect, test } from "vitest";
import { conninfo, settingOf } from "../../../src/postgres/session/conninfo.js";
import { byName, hostIn, libpqTarget } from "../../../src/postgres/session/place.js";

const heard = { host: "db2.example", port: 5432, known: { ip: "fd00::2", current: true } };

test("passes hostaddr along with host, so that libpq needs no DNS lookup", () => {
  expect(libpqTarget(heard)).toEqual({ host: "db2.example", hostaddr: "fd00::2", port: "5432" });
});

test("tries a possibly stale IP address only after the host name", () => {
  expect(libpqTarget(byName(heard))).toEqual({
    host: "db2.example,db2.example",
    hostaddr: ",fd00::2",
    port: "5432",
  });
});

test("passes only host if no IP address is known", () => {
  for (const place of [
    { host: "10.0.0.2", port: 5432 },
    { host: "db2", port: 5432, known: null },
  ])
    expect(libpqTarget(byName(place))).toEqual({ host: place.host, port: "5432" });
});

test("recovers the host name from each connection string", () => {
  for (const place of [heard, byName(heard)]) {
    const text = conninfo(libpqTarget(place));
    expect(hostIn(settingOf(text, "host") ?? "")).toBe("db2.example");
  }
});
