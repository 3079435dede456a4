import { readFile, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { parseDocument } from "yaml";
import { adoptShape } from "../../../../src/features/adoption/schema.js";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { adoptUnmanaged, startUnmanagedWithStandbys } from "./harness/unmanaged.js";

const { major } = await clusterBinaries();

const FORBID_DDL = [
  "create function no_ddl() returns event_trigger language plpgsql as $$begin raise 'ddl_forbidden'; end$$",
  "create event trigger no_ddl on ddl_command_start execute function no_ddl()",
  "alter event trigger no_ddl enable always",
];

async function adopt(cluster: TestCluster, ...extraArgs: string[]) {
  const { code, stdout, stderr } = await quorate(
    ["adopt", "-c", cluster.home.config, "-o", "json", "--wait-for-clones", ...extraArgs],
    HEAL_MS,
  );
  return { code, stderr, json: adoptShape.parse(JSON.parse(stdout)) };
}

// Since PostgreSQL 17, event triggers do not fire in the sidecar's sessions.
test("refuses adoption while an event trigger rejects the first record, and leaves the primary running", async (context) => {
  context.skip(...unlessPostgres(major, { before: 17 }));
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  await startUnmanagedWithStandbys(cluster, []);
  for (const statement of FORBID_DDL) await cluster.queryValue("n1", statement);
  const postmaster = cluster.postgresOf("n1")[0]?.pid;
  cluster.startAll();
  await cluster.untilStatus("the unmanaged data to be reported", ({ blocked }) => blocked?.code === "not_adopted");
  for (const option of ["--dry-run", "--yes"]) {
    const { code, json } = await adopt(cluster, option);
    expect(code).toBe(4);
    expect(json.refusal).toMatchObject({
      code: "not_adoptable",
      missing: ["n1"],
      reason: expect.stringMatching(/no_ddl.*ddl_forbidden/),
      next_step: expect.stringContaining('ALTER EVENT TRIGGER "no_ddl" ENABLE'),
    });
  }
  expect(cluster.postgresOf("n1")[0]?.pid).toBe(postmaster);
  await cluster.queryValue("n1", "alter event trigger no_ddl enable");
  // Each request inspects the server again, so there is no need to wait.
  const { code, json, stderr } = await adopt(cluster, "--yes");
  expect(code, stderr).toBe(0);
  expect(json).toMatchObject({ ok: true, leader: "n1" });
  await cluster.untilHealthy();
  expect(await cluster.queryValue("n1", "select count(*) from kept")).toBe("1000");
});

// Follows features/adoption/service/hba_blocker.ts: reload
test("refuses adoption until postgres.hba is set", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  await startUnmanagedWithStandbys(cluster, []);
  const { config } = cluster.home;
  const withHba = await readFile(config, "utf8");
  const withoutHba = parseDocument(withHba);
  withoutHba.deleteIn(["postgres", "hba"]);
  await writeFile(config, withoutHba.toString());
  cluster.startAll();
  await cluster.untilStatus(
    "the unmanaged data to be reported",
    ({ blocked, nodes }) => blocked?.code === "not_adopted" && nodes.every(({ reachable }) => reachable),
  );
  expect(await adopt(cluster, "--yes")).toMatchObject({
    code: 4,
    json: { refusal: { code: "not_adoptable", reason: expect.stringContaining("postgres.hba") } },
  });
  await writeFile(config, withHba);
  expect(await quorate(["reload", "--all", "-c", config], HEAL_MS)).toMatchObject({ code: 0 });
  await adoptUnmanaged(cluster);
  await cluster.untilHealthy();
});
