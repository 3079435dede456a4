import { expect, test } from "vitest";
import { formatHostPort, splitHostPort } from "../../../src/platform/host_port.js";

test.each([
  ["db1", 5432, "db1:5432"],
  ["10.0.0.1", 65_535, "10.0.0.1:65535"],
  ["fd00::1", 1, "[fd00::1]:1"],
])("%s with port %d is written as %s, and read back", (host, port, text) => {
  expect([formatHostPort(host, port), splitHostPort(text)]).toEqual([text, { host, port }]);
});

test.each(["", "db1", "db1:", ":5432", "db1:65536", "db1:x", "[fd00::1]"])("%j is no host and port", (text) => {
  expect(splitHostPort(text)).toBeNull();
});
