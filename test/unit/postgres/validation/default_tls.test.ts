import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { defaultTlsParts } from "../../../../src/postgres/validation/default_tls.js";
import type { Part } from "../../../../src/postgres/validation/parts.js";
import { tempDir } from "../../../support/temp_dir.js";

const FILES = ["ssl_cert_file", "ssl_key_file"];
const ALL = ["ssl", ...FILES];
const NO_SSL = "hostnossl all all all scram-sha-256";

function defaults(
  settings: Readonly<Record<string, string>>,
  {
    userLines = [] as string[],
    hasChannelBinding = true,
    dataDir = "/nonexistent",
    accepted = [] as readonly Part[],
  } = {},
) {
  const parts = Object.entries(settings).map(([name, text]) => ({ from: "settings" as const, name, text, at: "" }));
  const nodeCertificate = { certificateFile: "/state/node.pem", hasChannelBinding };
  const hba = { superuser: "postgres", replicationUser: "replication", userLines };
  return defaultTlsParts({ nodeCertificate, dataDir, hba }, parts, accepted);
}

const names = (...args: Parameters<typeof defaults>) => defaults(...args).map(({ name }) => name);

test("the defaults add only what the user has not set", async () => {
  expect(names({})).toEqual(ALL);
  expect(names({ ssl_min_protocol_version: "TLSv1.3" })).toEqual(ALL);
  expect(names({ ssl: "off" })).toEqual([]);
  expect(names({ ssl: "on" })).toEqual(FILES);
  expect(names({ ssl_cert_file: "own.crt" })).toEqual(["ssl"]);
  expect(names({ ssl: "on", ssl_cert_file: "own.crt" })).toEqual([]);
  const dataDir = await tempDir();
  await writeFile(join(dataDir, "server.crt"), "");
  expect(names({ ssl: "on" }, { dataDir })).toEqual([]);
});

test("ssl is not enabled if existing clients would fail", () => {
  expect(names({}, { hasChannelBinding: false })).toEqual([]);
  expect(names({}, { userLines: [NO_SSL] })).toEqual([]);
  expect(names({}, { userLines: [NO_SSL, "hostssl all all all scram-sha-256"] })).toEqual(ALL);
  expect(names({}, { userLines: ["hostnossl all all all reject", "host all all all md5"] })).toEqual(ALL);
  expect(names({}, { userLines: [NO_SSL], accepted: defaults({}) })).toEqual(ALL);
});
