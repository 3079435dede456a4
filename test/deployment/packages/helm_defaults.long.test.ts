/** How the chart renders volume sizes, PgBouncer's password lookup and the example of production values. */

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { loadConfig } from "../../../src/config/load.js";
import { needsPrograms } from "./prerequisites.js";

const CHART = "deploy/helm/quorate";

function template(values: object) {
  const args = ["template", "pg", CHART, "--kube-version", "1.29.0", "--values", "-"];
  return spawnSync("helm", args, { input: JSON.stringify(values), encoding: "utf8" });
}

function render(values: object) {
  const { status, stdout, stderr } = template(values);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  const objects = parseAllDocuments(stdout).flatMap((document) => document.toJS() ?? []);
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]));
}

describe("the Helm chart", needsPrograms("helm"), () => {
  test("grows volumes without changing a StatefulSet, and grants access only to their claims", () => {
    const before = render({ replicas: 2, storage: { size: "1.5Gi" }, witness: { enabled: true } });
    const after = render({
      replicas: 2,
      storage: { size: "1.5Gi", expandTo: "2Ti" },
      witness: { enabled: true, storageExpandTo: "7G" },
    });
    for (const name of ["StatefulSet/pg", "StatefulSet/pg-witness"]) expect(after[name]).toEqual(before[name]);
    expect(after["ConfigMap/pg"].data).toEqual({
      ...before["ConfigMap/pg"].data,
      "volume-bytes": String(2 * 2 ** 40),
      "witness-volume-bytes": "7000000000",
    });
    const claimsOf = (role: string) =>
      after[role].rules.find(({ resources }: { resources: string[] }) => resources.includes("persistentvolumeclaims"))
        .resourceNames;
    expect(["Role/pg", "Role/pg-witness"].map(claimsOf)).toEqual([["data-pg-0", "data-pg-1"], ["data-pg-witness-0"]]);
  });

  test.for(["9Gi", "10G", "20", "1.2.3Gi"])("refuses to expand 10Gi to %s", (expandTo) => {
    expect(template({ storage: { expandTo } })).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("expandTo"),
    });
  });

  const hba = (...lines: string[]) => ({ postgres: { hba: ["hostssl app app all scram-sha-256", ...lines] } });
  test.for([
    [{}, true],
    [hba(), true],
    [hba("hostssl app,postgres quorate_pooler 10.0.0.0/8 scram-sha-256"), true],
    [{ pooler: { settings: { auth_user: "" } } }, false],
    [{ pooler: { settings: { auth_query: "select * from mine($1)", auth_dbname: "mine" } } }, false],
    [{ pooler: { settings: { auth_dbname: "mine" } } }, false],
  ] as const)("with %j, sets auth_dbname: %s", ([values, expected]) => {
    const [{ command }] = render(values)["Deployment/pg-pooler"].spec.template.spec.containers;
    expect(command.join(" ").includes("auth_dbname = postgres")).toBe(expected);
  });

  test.for([
    hba("hostssl app quorate_pooler 10.0.0.0/8 scram-sha-256"),
    { pooler: { settings: { auth_query: "select * from mine($1)" } } },
    { pooler: { settings: { auth_user: "mine" } } },
  ])("with %j, refuses to look up passwords in each database", (values) => {
    expect(template(values)).toMatchObject({ status: 1, stderr: expect.stringContaining("auth_dbname") });
  });

  test("passes the failure detection timeout to the Job for the Secrets, which each sync of Argo CD runs", () => {
    const objects = render({ config: { timings: { detect: "4s" } } });
    const job = Object.entries(objects).find(([name]) => name.startsWith("Job/pg-secrets-"))?.[1];
    expect(job.spec.template.spec.containers[0].env).toEqual([{ name: "QUORATE_DETECT", value: "4s" }]);
    expect(job.metadata.annotations).toEqual({ "argocd.argoproj.io/sync-options": "Force=true,Replace=true" });
    expect(JSON.stringify(objects)).not.toContain("argocd.argoproj.io/hook");
  });

  test("lets OpenShift assign all IDs", () => {
    const { stdout, status } = template({ podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null } });
    expect([status, stdout.match(/\b(runAsUser|runAsGroup|fsGroup)\b/g)]).toEqual([0, null]);
  });

  test("accepts the production values, which limit the memory of every container and no CPU", async () => {
    const objects = render(parse(readFileSync(`${CHART}/examples/production.yaml`, "utf8")));
    const text = objects["ConfigMap/pg"].data["quorate.yaml"];
    const loaded = await loadConfig({ file: "/etc/quorate/quorate.yaml", text, env: {}, secrets: "skip" });
    expect(loaded).toMatchObject({ kind: "loaded" });
    expect(objects["PodMonitor/pg"].spec.podMetricsEndpoints).toContainEqual({ port: "exporter" });
    for (const name of ["StatefulSet/pg", "Deployment/pg-pooler"]) {
      const { containers, initContainers = [] } = objects[name].spec.template.spec;
      for (const { resources } of [...containers, ...initContainers])
        expect(resources.limits).toEqual({ memory: resources.requests.memory });
    }
  });
});
