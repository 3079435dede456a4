import { writeFile } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.js";
import { clusterPathsAt } from "../../../src/local_cluster/cluster_dir.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import {
  type ClusterPlan,
  configText,
  LOW_MEMORY_SETTINGS,
  parsePolicy,
  planNodes,
  portsNeeded,
  startingText,
  withLastAsWitness,
} from "../../../src/local_cluster/plan.js";
import { parseSegments } from "../../../src/local_cluster/shared_memory.js";
import { tempDir } from "../../support/temp_dir.js";

describe("plan", () => {
  test.each([
    ["majority", "majority"],
    ["at_least:2", { at_least: 2 }],
    ["at_least=3", { at_least: 3 }],
    ["{ at_least: 2 }", { at_least: 2 }],
    ["zones:2", { spread: "zone", at_least: 2 }],
    ["zones:3", null],
    ["most", null],
    ["at_least", null],
    ["at_least:-1", null],
  ])("policy %s", (text, policy) => {
    expect(parsePolicy(text)).toEqual(policy);
  });

  test("the startup message distinguishes a witness from nodes with PostgreSQL", { tags: ["wording"] }, async () => {
    const nodes = planNodes(clusterPathsAt(await tempDir()), 3, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    expect(startingText(nodes)).toMatch(
      /^starting 3 sidecars, each with its own PostgreSQL server: n1 .*, n2 .*, n3 on/,
    );
    expect(startingText(withLastAsWitness(nodes))).toMatch(
      /n1 .* and n2 .*, each with its own PostgreSQL server, and the witness n3/,
    );
  });

  test("the generated configuration is valid and has the planned values", async () => {
    const clusterDir = clusterPathsAt(await tempDir());
    const nodes = planNodes(clusterDir, 3, await freePorts(portsNeeded(3)));
    const plan: ClusterPlan = {
      cluster: "demo",
      declaredNew: true,
      nodes,
      policy: { at_least: 2 },
      settings: LOW_MEMORY_SETTINGS,
      binDir: null,
      password: "p",
    };
    await writeFile(clusterDir.config, configText(plan));
    const loaded = await loadConfig({ file: clusterDir.config, env: {}, secrets: "skip" });
    if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded.problems));
    expect(loaded.warnings).toEqual([]);
    expect(loaded.config.policy).toEqual({ at_least: 2 });
    expect(loaded.config.declaredNew, "data of other demos is not searched for").toBe(true);
    expect(loaded.config.nodes.map(({ id, port, postgres, data_dir }) => [id, port, postgres.port, data_dir])).toEqual(
      nodes.map(({ id, port, pgPort, dataDir }) => [id, port, pgPort, dataDir]),
    );
    expect(loaded.config.nodes[0]?.postgres.hba, "every client needs the password").toEqual([]);
    expect(configText({ ...plan, password: null })).toContain("host all all 127.0.0.1/32 trust");
  });

  test("a two-zone policy spreads the nodes over three zones", async () => {
    const clusterDir = clusterPathsAt(await tempDir());
    const policy = { spread: "zone", at_least: 2 };
    const nodes = planNodes(clusterDir, 5, await freePorts(portsNeeded(5)), policy);
    const plan = {
      cluster: "demo",
      nodes,
      policy,
      settings: LOW_MEMORY_SETTINGS,
      binDir: null,
      password: null,
    } as const;
    await writeFile(clusterDir.config, configText(plan));
    const loaded = await loadConfig({ file: clusterDir.config, env: {}, secrets: "skip" });
    if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded.problems));
    expect(loaded.warnings).toEqual([]);
    expect(loaded.config.nodes.map(({ labels }) => labels.zone)).toEqual(["a", "b", "c", "a", "b"]);
  });

  test("the free ports are distinct", async () => {
    const ports = await freePorts(21);
    expect(new Set(ports).size).toBe(21);
    for (const port of ports) expect(port).toBeGreaterThan(1024);
  });

  test("a reserved port is not returned again before anything listens on it", async () => {
    // Without reservations, 250 draws from 22,000 ports contain a duplicate in three of four runs.
    const ports = (await Promise.all(Array.from({ length: 50 }, () => freePorts(5)))).flat();
    expect(new Set(ports).size).toBe(250);
  });
});

test("parses the table of shared memory segments", () => {
  const table = `       key      shmid perms                  size  cpid  lpid nattch   uid   gid
   2206255     327724   600                    56 18566 18566      1   101   104
`;
  expect(parseSegments(table)).toEqual([{ key: 2206255, id: 327724, creator: 18566, attached: 1, uid: 101 }]);
  expect(parseSegments("")).toEqual([]);
});
