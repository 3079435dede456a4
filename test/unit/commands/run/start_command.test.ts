import { expect, test } from "vitest";
import type { ClusterConfig, NodeConfig } from "../../../../src/config/cluster_config.js";
import { hbaLines, nextSteps, startCommand } from "../../../../src/features/adoption/command/leave/steps.js";

test("the command that starts a standalone PostgreSQL quotes paths for the shell", () => {
  const user = { name: "postgres", uid: 999, gid: 999, drop: false };
  const binaries = { binDir: "/opt/pg 15/bin", version: "15.18", major: 15, source: "configured" as const };
  const standalone = { binaries, dataDir: "/srv/it's (new)/pgdata", user };
  expect(startCommand(null, standalone)).toBe(
    "sudo -u postgres '/opt/pg 15/bin/pg_ctl' -D '/srv/it'\\''s (new)/pgdata' -l '/srv/it'\\''s (new)/pgdata.log' start",
  );
  expect(startCommand("15 main", standalone)).toBe("pg_ctlcluster 15 main start");
});

test("a witness is not offered as a standby", () => {
  const nodes = ["n1", "n2", "n3"].map((id, i) => ({
    id,
    host: `10.0.0.${i + 1}`,
    witness: id === "n3",
    postgres: { port: 5432, hba: [], socket_dirs: [], settings: {} },
    tls: null,
  })) as unknown as readonly [NodeConfig, NodeConfig, NodeConfig];
  const config = { nodes } as unknown as ClusterConfig;
  expect(hbaLines(config, nodes[0]).join()).not.toContain("10.0.0.3");
  const steps = nextSteps({
    request: { config, node: nodes[0], as: { kind: "primary", peers: [] }, dryRun: false, warn: () => undefined },
    start: { binaries: { binDir: "/bin" }, dataDir: "/d", user: { name: "postgres" } },
    files: { config: { dir: "/d", debian: null }, debianSteps: [], kept: [], revived: [], refused: null },
    ended: { slots: [], roles: ["standby"], refused: [] },
  } as unknown as Parameters<typeof nextSteps>[0]);
  expect(steps.filter((step) => step.includes("--standby"))).toEqual([expect.stringMatching(/^(?!.*\bn3\b).*\bn2\b/)]);
  expect(steps.at(-1)).toMatch(/^(?!.*--standby).*\bn3\b/);
});
