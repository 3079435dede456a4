import { expect, test } from "vitest";
import { PersistentClients } from "./persistent_clients.js";

test("a failed transaction is reported, is not acknowledged, and stops only its client", async () => {
  const clients = new PersistentClients([() => Promise.reject(new Error("planted")), () => Promise.resolve()], 1);
  await expect.poll(() => clients.acked.slice(0, 3)).toEqual([2, 3, 4]);
  expect(await clients.end()).toEqual([expect.stringContaining("planted")]);
});

test("a transaction that fails after the call of end is reported", async () => {
  const clients = new PersistentClients([() => new Promise((_, reject) => setImmediate(reject, new Error("planted")))]);
  expect(await clients.end()).toHaveLength(1);
});
