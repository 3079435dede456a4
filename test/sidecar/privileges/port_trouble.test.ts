import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { NodeConfig } from "../../../src/config/cluster_config.js";
import { portTrouble } from "../../../src/sidecar/privileges/open_ports.js";

const on = (port: number) => ({ id: "n1", host: "127.0.0.1", port }) as NodeConfig;

test("detects that a changed port is in use before the sidecar stops", async () => {
  const other = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  expect(await portTrouble(on(1), on(port))).toContain(String(port));
  // The port is unchanged, so the listener is the sidecar itself.
  expect(await portTrouble(on(port), on(port))).toBe(null);
  other.close();
  await once(other, "close");
  expect(await portTrouble(on(1), on(port))).toBe(null);
});
