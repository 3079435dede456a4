import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { mountFor } from "../harness/private_disks.js";
import { canCreateMountNamespace } from "../harness/private_dns.js";
import { dedicatedCluster } from "../harness/scenarios.js";

/** The locale directory of glibc. */
const LOCALES = "/usr/lib/locale";
const { major } = await clusterBinaries();

test("a new cluster converts the case of non-ASCII characters on every node", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  for (const id of [leader, ...cluster.others(leader)])
    expect(await cluster.queryValue(id, "select lower('MÜLLER') || ('b' < 'é' and 'Z' < 'a')")).toBe("müllertrue");
});

// Since PostgreSQL 18, no operating system locale is needed.
test("falls back to ASCII-only case conversion and reports it if one host has no UTF-8 locale", async (context) => {
  context.skip(...unlessPostgres(major, { before: 18 }));
  context.skip(!(await canCreateMountNamespace()), "cannot create a mount namespace");
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  const emptyDir = join(cluster.home.dir, "none");
  await mkdir(emptyDir);
  const [nodeWithoutLocale = ""] = cluster.ids;
  await mountFor(cluster, nodeWithoutLocale, emptyDir, LOCALES);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "select lower('MÜLLER')")).toBe("mÜller");
  const warnings = async () =>
    (await cluster.untilHealthy()).nodes
      .flatMap(({ troubles }) => troubles ?? [])
      .filter(({ code }) => code === "few_letters");
  await expect
    .poll(warnings, { timeout: HEAL_MS })
    .toMatchObject([{ text: expect.stringContaining(nodeWithoutLocale) }]);
  await cluster.stopSidecar(leader);
  cluster.start(leader);
  expect(await warnings()).toEqual([]);
});

test("does not bootstrap if one host lacks the configured locale, and reports that host", async (context) => {
  context.skip(!(await canCreateMountNamespace()), "cannot create a mount namespace");
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  const { config } = cluster.home;
  await writeFile(config, (await readFile(config, "utf8")).replace("\npostgres:\n", "\npostgres:\n  locale: C.utf8\n"));
  expect(await readFile(config, "utf8")).toContain("locale");
  const emptyDir = join(cluster.home.dir, "none");
  await mkdir(emptyDir);
  const [nodeWithoutLocale = "", ...others] = cluster.ids;
  await mountFor(cluster, nodeWithoutLocale, emptyDir, LOCALES);
  cluster.startAll();
  const namesHost = new RegExp(`postgres\\.locale[^"]*${nodeWithoutLocale}`);
  await cluster.untilStatus("status to report the host", (status) => namesHost.test(JSON.stringify(status)));
  for (const id of others) expect(existsSync(join(cluster.node(id).dataDir, "pgdata"))).toBe(false);
  // Simulate installing the locale on that host.
  await cluster.stopSidecar(nodeWithoutLocale);
  cluster.wrappers.delete(nodeWithoutLocale);
  cluster.start(nodeWithoutLocale);
  const { leader } = await cluster.untilHealthy();
  expect(await cluster.queryValue(leader, "select lower('MÜLLER')")).toBe("müller");
});
