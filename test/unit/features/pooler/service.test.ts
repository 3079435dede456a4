import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ClusterConfig } from "../../../../src/config/cluster_config.js";
import { startAgent } from "../../../../src/features/pooler/service.js";
import { NotifySocket } from "../../platform/systemd/notify_socket.js";
import { FakeConsole } from "./service/fake_console.js";
import { fakeSidecar } from "./service/fake_sidecar.js";

test("notifies systemd of readiness only after PgBouncer has loaded the leader's address", async () => {
  const [socket, pgbouncer, { desk, port }] = await Promise.all([
    NotifySocket.listen(),
    FakeConsole.start(),
    fakeSidecar(),
  ]);
  vi.stubEnv("NOTIFY_SOCKET", socket.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { directory: dir } = pgbouncer.address;
  let reloadedBeforeReady = false;
  pgbouncer.beforeQuery = async (query) => {
    if (query !== "RELOAD") return;
    await new Promise((done) => setTimeout(done, 300));
    reloadedBeforeReady = socket.messages.length === 0;
  };
  const agent = startAgent({
    config: {
      cluster: "shop",
      nodes: [{ id: "n1", host: "127.0.0.1", port, data_dir: dir, postgres: { port: 5001 } }],
    } as unknown as ClusterConfig,
    name: "app1",
    tls: () => null,
    console: pgbouncer.address,
    file: join(dir, "quorate.ini"),
    reads: [],
    holdMs: 60_000,
  });
  onTestFinished(() => agent.close());
  desk.publish({ state: "serves", term: 2n, askedMs: null, port: 5001 });
  await socket.until("the service to be ready", () => socket.messages.length > 0);
  expect(reloadedBeforeReady).toBe(true);
  expect(socket.messages[0]).toMatch(/^READY=1\tSTATUS=.*\bn1\b/);
});
