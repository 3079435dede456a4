import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { readAdoptionPlan } from "../../../../../src/features/adoption/service/plan.js";
import { tempDir } from "../../../../support/temp_dir.js";

/** Builds an authentication request message of PostgreSQL. */
function request(kind: number, text: string): Buffer {
  const head = Buffer.alloc(9);
  head.write("R");
  head.writeInt32BE(8 + text.length, 1);
  head.writeInt32BE(kind, 5);
  return Buffer.concat([head, Buffer.from(text)]);
}

test("the hint matches the cause when PostgreSQL cannot be inspected", async () => {
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.once("data", () => {
      socket.write(request(10, "SCRAM-SHA-256\0\0"));
      socket.once("data", () => socket.write(request(11, "r=x,s=eA==,i=4096")));
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const conninfo = `host=127.0.0.1 port=${port} user=postgres`;
  await expect(readAdoptionPlan(conninfo)).rejects.toThrow("passfile=");
  server.close();
  await once(server, "close");
  await expect(readAdoptionPlan(conninfo)).rejects.toThrow("ECONNREFUSED");
});

const BY_FILE: [string, (port: number, file: string) => string][] = [
  ["keywords", (port, file) => `host=127.0.0.1 port=${port} user=boss passfile='${file}'`],
  ["a URI", (port, file) => `postgresql://boss@127.0.0.1:${port}/postgres?passfile=${encodeURIComponent(file)}`],
];

test.each(BY_FILE)("reads the password from the passfile of the connection string: %s", async (_, conninfoFor) => {
  vi.stubEnv("PGPASSFILE", undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const file = join(await tempDir(), "plan pgpass");
  await writeFile(file, "127.0.0.1:*:*:boss:sesame\n", { mode: 0o600 });
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.once("data", () => {
      socket.write(request(3, ""));
      socket.once("data", (response) => {
        received.push(response.toString("latin1", 5));
        socket.destroy();
      });
    });
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await expect(readAdoptionPlan(conninfoFor(port, file))).rejects.toThrow(`127.0.0.1:${port}`);
  expect(received).toEqual(["sesame\0"]);
});
