import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import type { ProbeResult } from "../../../../src/core/messages/probes.js";
import { HealthProbes } from "../../../../src/postgres/monitoring/health_probes.js";
import type { Instance } from "../../../../src/postgres/server/instance.js";
import { LocalConnector } from "../../../../src/postgres/session/local_connector.js";
import { socketFile } from "../../../../src/postgres/session/socket_dir.js";
import { tempDir } from "../../../support/temp_dir.js";

/** Runs one connect probe against a server that handles the startup packet with `respond`. */
async function runProbe(transport: "socket" | "tcp", respond: (socket: Socket) => void): Promise<ProbeResult[]> {
  const socketDir = await tempDir();
  const server = createServer((socket) => socket.once("data", () => respond(socket)));
  if (transport === "tcp") server.listen(0, "127.0.0.1");
  else server.listen(socketFile(socketDir, 5432));
  await once(server, "listening");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => {
    vi.useRealTimers();
    server.close();
  });
  const port = transport === "tcp" ? (server.address() as AddressInfo).port : 5432;
  const warn = () => undefined;
  const instance = {
    start: { port, binaries: { major: 15 }, listenAddresses: ["127.0.0.1"], stateDir: socketDir, dataDir: socketDir },
    running: { socketDir },
    connector: new LocalConnector({ socketDir, port, major: 15, superuser: "postgres", warn }),
  } as unknown as Instance;
  const results: ProbeResult[] = [];
  const report = ({ probe, result }: { probe: string; result: ProbeResult }) => {
    if (probe === "connect") results.push(result);
  };
  await new HealthProbes({ report, warn, probedAs: () => "standby" }, instance, "standby", () => true).run();
  return results;
}

it.each(["socket", "tcp"] as const)("reports a connect timeout over %s as pending", async (transport) => {
  const results = await runProbe(transport, () => vi.advanceTimersByTime(60_000));
  expect(new Set(results.map(({ kind }) => kind))).toEqual(new Set(["pending"]));
});

it.each(["socket", "tcp"] as const)(
  "reports a connection over %s that the server closes as failed",
  async (transport) => {
    expect((await runProbe(transport, (socket) => socket.end())).at(-1)?.kind).toBe("failed");
  },
);
