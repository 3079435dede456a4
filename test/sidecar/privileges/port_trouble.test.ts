import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { NodeConfig } from "../../../src/config/cluster_config.js";
import { portTrouble } from "../../../src/sidecar/privileges/open_ports.js";

const on = (port: number) => ({ id: "n1", host: "127.0.0.1", port }) as NodeConfig;

test("a changed port that something else listens on is found before the sidecar ends", async () => {
  const other = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  expect(await portTrouble(on(1), on(port))).toContain(String(port));
  // The sidecar itself listens there.
  expect(await portTrouble(on(port), on(port))).toBe(null);
  other.close();
  await once(other, "close");
  expect(await portTrouble(on(1), on(port))).toBe(null);
});
