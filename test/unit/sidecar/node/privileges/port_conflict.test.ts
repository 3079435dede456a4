import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { NodeConfig } from "../../../../../src/config/cluster_config.js";
import { checkNewPort } from "../../../../../src/sidecar/node/privileges/privileged_ports.js";

const nodeOnPort = (port: number) => ({ id: "n1", host: "127.0.0.1", port }) as NodeConfig;

test("detects that a changed port is in use before the sidecar stops", async () => {
  const other = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void other.close());
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  expect(await checkNewPort(nodeOnPort(1), nodeOnPort(port))).toContain(String(port));
  // The port is unchanged, so the listener is the sidecar itself.
  expect(await checkNewPort(nodeOnPort(port), nodeOnPort(port))).toBe(null);
  other.close();
  await once(other, "close");
  expect(await checkNewPort(nodeOnPort(1), nodeOnPort(port))).toBe(null);
});
