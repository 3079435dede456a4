import { expect, test } from "vitest";
import { conninfo, conninfoValue } from "../../../../src/postgres/session/conninfo.js";
import { firstHost, libpqTarget, preferDns } from "../../../../src/postgres/session/server_address.js";

const knownAddress = { host: "db2.example", port: 5432, known: { ip: "fd00::2", current: true } };

test("passes hostaddr along with host, so that libpq needs no DNS lookup", () => {
  expect(libpqTarget(knownAddress)).toEqual({ host: "db2.example", hostaddr: "fd00::2", port: "5432" });
});

test("tries a possibly stale IP address only after the host name", () => {
  expect(libpqTarget(preferDns(knownAddress))).toEqual({
    host: "db2.example,db2.example",
    hostaddr: ",fd00::2",
    port: "5432",
  });
});

test("passes only host if no IP address is known", () => {
  for (const address of [
    { host: "10.0.0.2", port: 5432 },
    { host: "db2", port: 5432, known: null },
  ])
    expect(libpqTarget(preferDns(address))).toEqual({ host: address.host, port: "5432" });
});

test("recovers the host name from each connection string", () => {
  for (const address of [knownAddress, preferDns(knownAddress)]) {
    const text = conninfo(libpqTarget(address));
    expect(firstHost(conninfoValue(text, "host") ?? "")).toBe("db2.example");
  }
});

test("leaves no lookup to libpq while DNS is slow", () => {
  const slow = { host: "db2", port: 5432, resolved: ["10.0.0.3"] };
  expect(libpqTarget(slow)).toMatchObject({ host: "db2", hostaddr: "10.0.0.3" });
  const known = { ip: "10.0.0.2", current: false };
  expect(libpqTarget({ ...slow, known })).toMatchObject({ host: "db2,db2", hostaddr: "10.0.0.3,10.0.0.2" });
});
