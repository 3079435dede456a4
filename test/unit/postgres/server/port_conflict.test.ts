import { createServer, type Server } from "node:net";
import { afterEach, expect, it } from "vitest";
import { findPortConflict } from "../../../../src/postgres/server/port_conflict.js";

const servers: Server[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) await new Promise((done) => server.close(done));
});

/** Listens on a free port, and returns it. */
async function occupy(host: string): Promise<number> {
  const server = createServer();
  servers.push(server);
  await new Promise<void>((done) => server.listen(0, host, done));
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("could not determine the listening port");
  return address.port;
}

it("reports a conflict for all addresses if another process listens on loopback only", async () => {
  const port = await occupy("127.0.0.1");
  expect(await findPortConflict(["*"], port)).toMatch(new RegExp(`${port}.*0\\.0\\.0\\.0.*systemctl disable`));
  expect(await findPortConflict(["127.0.0.1"], port)).toContain("127.0.0.1");
});

it("reports no conflict once the listener is gone, and releases the port after checking", async () => {
  const port = await occupy("127.0.0.1");
  for (const server of servers.splice(0)) await new Promise((done) => server.close(done));
  expect(await findPortConflict(["*"], port)).toBeNull();
  expect(await findPortConflict(["*"], port)).toBeNull();
});

it("reports no conflict for a non-local address, which PostgreSQL rejects itself", async () => {
  expect(await findPortConflict(["192.0.2.1"], 5432)).toBeNull();
});
