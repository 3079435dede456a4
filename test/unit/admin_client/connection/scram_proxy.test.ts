import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createPsqlRunner } from "../../../../src/admin_client/connection/psql_process.js";
import { login, startScramProxy } from "../../../../src/admin_client/connection/scram_proxy.js";
import { startupPacket } from "../../../../src/postgres/session/startup_probe.js";
import { PASSWORD_REQUESTS, recordingServer } from "../../../support/recording_server.js";
import { tempDir } from "../../../support/temp_dir.js";

const AUTHENTICATION_OK = Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 0]);

/**
 * Logs in through the proxy like psql before version 16, which answers any password request. @returns the bytes
 * received.
 */
async function logIn(uri: string): Promise<string> {
  const socket = connect(Number(/:(\d+)\//.exec(uri)?.[1]), "127.0.0.1");
  let output = "";
  socket.on("data", (bytes) => {
    output += bytes.toString("latin1");
    if (bytes[0] === 0x52 && bytes[8] !== 0) socket.write("p\0\0\0\x0bsesame\0");
    if (output.endsWith("ready")) socket.end();
  });
  socket.write(startupPacket());
  await once(socket, "close");
  return output;
}

async function proxyTo(port: number): Promise<string> {
  const proxy = await startScramProxy(
    `postgresql://postgres@127.0.0.1:${port}/postgres?target_session_attrs=read-write`,
  );
  onTestFinished(() => proxy.close());
  return proxy.uri;
}

test.each(Object.entries(PASSWORD_REQUESTS))(
  "a server that requests %s is rejected and never receives the password",
  async (_, message) => {
    const { port, received } = await recordingServer(() => message);
    expect(await logIn(await proxyTo(port))).toMatch(/^E.*28000/s);
    expect(received()).toContain("quorate_probe");
    expect(received()).not.toContain("sesame");
  },
);

test("a server that requires no password is proxied", async () => {
  const { port } = await recordingServer(() => Buffer.concat([AUTHENTICATION_OK, Buffer.from("ready")]));
  expect(await logIn(await proxyTo(port))).toBe(`${AUTHENTICATION_OK.toString("latin1")}ready`);
});

test("a Unix socket is not proxied", async () => {
  const proxy = await startScramProxy("postgresql://postgres@%2Fdata%2Fsocket:5432,10.0.0.1:5432/postgres");
  onTestFinished(() => proxy.close());
  expect(proxy.uri).toMatch(/^postgresql:\/\/postgres@%2Fdata%2Fsocket:5432,127\.0\.0\.1:\d+\/postgres$/);
});

test("a node that is down makes libpq try the next host", async () => {
  expect(await logIn(await proxyTo(1))).toMatch(/^E.*57P03/s);
});

test("SCRAM is forwarded without channel binding, even if the message is fragmented", () => {
  const names = Buffer.from("SCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0");
  const sasl = Buffer.concat([Buffer.from([0x52, 0, 0, 0, 8 + names.length, 0, 0, 0, 10]), names]);
  expect(login(sasl.subarray(0, 12))).toMatchObject({ state: "pending", rest: sasl.subarray(0, 12) });
  expect(login(sasl)).toMatchObject({ state: "pending", rest: Buffer.alloc(0) });
  expect(login(sasl).forward.toString("latin1")).toBe("R\0\0\0\x17\0\0\0\nSCRAM-SHA-256\0\0");
  expect(login(Buffer.concat([AUTHENTICATION_OK, Buffer.from("Z")]))).toMatchObject({
    state: "in",
    rest: Buffer.from("Z"),
  });
});

test("psql before version 16 connects through the proxy, and later versions connect directly", async () => {
  const dir = await tempDir();
  const run = { args: [], uri: "postgresql://postgres@10.0.0.1:5432/postgres", password: "sesame", binDirs: [dir] };
  const address = async (version: string, environment = {}) => {
    const script = `#!/bin/sh\n[ "$1" = --version ] && echo "psql (PostgreSQL) ${version}" || echo "$2 $PGPASSWORD" > ${dir}/seen`;
    await writeFile(join(dir, "psql"), script, { mode: 0o755 });
    expect(await createPsqlRunner({ PATH: "", ...environment })(run)).toBe(0);
    return readFile(join(dir, "seen"), "utf8");
  };
  expect(await address("15.18 (Debian)")).toMatch(/@127\.0\.0\.1:\d+\/postgres sesame$/m);
  expect(await address("16.1")).toMatch(/@10\.0\.0\.1:5432\/postgres sesame$/m);
  expect(await address("15.18", { PGSSLMODE: "verify-full" })).toMatch(/@10\.0\.0\.1:5432\/postgres $/m);
});
