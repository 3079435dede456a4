import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readFinalCheckpoint, readSource } from "../../../../../src/features/adoption/command/source_input.js";

async function fileWith(text: string): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), "quorate-source-"));
  onTestFinished(() => rm(dir, { recursive: true }));
  await writeFile(join(dir, "file"), text);
  return join(dir, "file");
}

test("parses a URI with several servers", async () => {
  expect(await readSource("postgresql://admin:a%40b@old1,[::1]:5433/shop?sslmode=require", {})).toEqual({
    servers: [
      { host: "old1", port: 5432 },
      { host: "::1", port: 5433 },
    ],
    user: "admin",
    password: "a@b",
    sslmode: "require",
    ca: null,
  });
});

test("takes the password from the environment or from the matching line of a file", async () => {
  const file = await fileWith("old2:5432:*:other:no\r\nold2:5432:*:postgres:a\\:b\\\\\r\n");
  expect((await readSource(`postgres://old1,old2?passfile=${file}`, {})).password).toBe("a:b\\");
  expect((await readSource("postgres://old1", { PGPASSWORD: "x" })).password).toBe("x");
});

test.each([
  ["host=old1 password='s3 cret' target_session_attrs=primary gssencmode=disable", "s3 cret"],
  ["postgres://old1?password=s3+cret", "s3+cret"],
  ["postgres://postgres:s3@cret@old1", "s3@cret"],
])("reads %s", async (text, password) => {
  const source = { servers: [{ host: "old1", port: 5432 }], user: "postgres", password, sslmode: "prefer", ca: null };
  expect(await readSource(text, { PGOPTIONS: "-c work_mem=1MB" })).toEqual(source);
});

test("a root certificate is always verified", async () => {
  const ca = "-----BEGIN CERTIFICATE-----";
  const file = await fileWith(ca);
  for (const mode of ["", "sslmode=require", "sslmode=verify-ca"])
    expect(await readSource(`host=old1 sslrootcert=${file} ${mode}`, {})).toMatchObject({ sslmode: "verify-ca", ca });
});

test.each([
  "PGCHANNELBINDING=require",
  "PGREQUIREAUTH=scram-sha-256",
  "PGSSLCRL=/a",
  "PGSSLCERT=/a",
  "PGHOSTADDR=::1",
  "PGGSSENCMODE=require",
])("refuses %s, which the sidecars would not receive", async (assignment) => {
  const [name = "", value] = assignment.split("=");
  const refusal = { code: "invalid_argument", message: expect.stringContaining(name) };
  await expect(readSource("postgres://old1", { [name]: value })).rejects.toMatchObject(refusal);
});

test.each([
  "password=s3cret",
  "host=old1 password=my s3cret",
  "host=old1 password=s3cret connect_timeout=1",
  "postgres://u:1/s3cret@old1",
  "postgres://u:s3cret/1@old1",
  "postgres://u:s3cret%ff@old1",
  "postgres://u:s3cret@old1?sslmode=verify-full",
  "postgres://u:s3cret@old1?sslmode=verify-ca",
])("rejects %s without repeating the password", async (uri) => {
  await expect(readSource(uri, {})).rejects.toMatchObject({
    code: "invalid_argument",
    message: expect.not.stringContaining("s3cret"),
  });
});

const controlData = (state: string) =>
  [
    "Database system identifier:           7725000000000000001",
    `Database cluster state:               ${state}`,
    "Latest checkpoint location:           0/5000028",
    "Latest checkpoint's TimeLineID:       3",
    "",
  ].join("\r\n");

test("reads the final checkpoint of a stopped primary", async () => {
  expect(await readFinalCheckpoint(await fileWith(controlData("shut down")))).toEqual({
    system: "7725000000000000001",
    timeline: 3,
    lsn: "0/5000028",
  });
});

test.each([
  ["a crashed primary", controlData("in production"), "source_not_stopped"],
  ["a standby", controlData("shut down in recovery"), "source_not_stopped"],
  ["two runs", controlData("shut down").repeat(2), "invalid_argument"],
  ["a failed command", "", "invalid_argument"],
])("rejects the output for %s", async (_, text, code) => {
  await expect(readFinalCheckpoint(await fileWith(text))).rejects.toMatchObject({ code });
});
