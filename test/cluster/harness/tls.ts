import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { parseDocument } from "yaml";
import { readMaterial } from "../../../src/platform/tls/material.js";
import { tlsFilesIn } from "../features/regions/harness/region_examples.js";
import type { TestCluster } from "./cluster.js";
import { quorate } from "./command.js";

/** Configures each node with the certificate directory that `tls init` creates for it on this machine. */
export async function configureTls(cluster: TestCluster): Promise<void> {
  const { config } = cluster.home;
  const document = parseDocument(await readFile(config, "utf8"));
  for (const id of cluster.ids) document.setIn(["nodes", id, "tls"], tlsFilesIn(`quorate-tls/nodes/${id}`));
  await writeFile(config, document.toString());
}

/** Also creates the certificates. Call this after `configure`, and before starting a sidecar. */
export async function enableTls(cluster: TestCluster): Promise<void> {
  await configureTls(cluster);
  await createCertificates(cluster);
}

/** Runs `tls init` for a cluster whose configuration names the certificate files. */
export async function createCertificates(cluster: TestCluster): Promise<void> {
  const { code, stderr } = await quorate(["tls", "init", "-c", cluster.home.config]);
  expect(code, stderr).toBe(0);
  const expected = { cluster: cluster.plan.cluster, node: null, nowMs: Date.now() };
  const read = await readMaterial(tlsFilesIn(join(cluster.home.dir, "quorate-tls", "admin")), expected);
  if (read.kind === "refused") throw new Error(JSON.stringify(read.problems));
  cluster.adminTls = read.material;
}
