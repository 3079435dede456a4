import { createServer, type Server } from "node:net";
import { afterEach, expect, it } from "vitest";
import { portTaken } from "../../../src/postgres/server/port_taken.js";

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
  if (address === null || typeof address === "string") throw new Error("no port");
  return address.port;
}

it("is taken for all addresses if another program has it on loopback alone, as another Postgres of the host does", async () => {
  const port = await occupy("127.0.0.1");
  expect(await portTaken(["*"], port)).toMatch(new RegExp(`${port}.*0\\.0\\.0\\.0.*systemctl disable`));
  expect(await portTaken(["127.0.0.1"], port)).toContain("127.0.0.1");
});

it("is free again once no program listens there, and the check itself leaves nothing behind", async () => {
  const port = await occupy("127.0.0.1");
  for (const server of servers.splice(0)) await new Promise((done) => server.close(done));
  expect(await portTaken(["*"], port)).toBeNull();
  expect(await portTaken(["*"], port)).toBeNull();
});

it("leaves it to Postgres to refuse an address that this host does not have", async () => {
  expect(await portTaken(["192.0.2.1"], 5432)).toBeNull();
});
