/** The manifests that the chart renders. `npm run test:kubernetes` runs them. */

import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { VERSION } from "../../../packaging/metadata.js";
import { buildChart, imageOf, imagesOfChart, LOCAL_NAME } from "../../../packaging/oci.js";
import { initialRuleset } from "../../../src/config/initial_ruleset.js";
import { loadConfig } from "../../../src/config/load.js";
import { buildInitialRuleset } from "../../../src/core/proposal/decide.js";
import { faultToleranceOf } from "../../../src/core/quorum/fault_tolerance.js";
import { NO_LEADER_LINE } from "../../../src/features/pooler/service/hosts_file.js";
import { scramVerifier } from "../../../src/postgres/session/scram_verifier.js";
import { PROBE_PATHS } from "../../../src/sidecar/http/https.js";
import { tempDir } from "../../support/temp_dir.js";
import { needsPrograms } from "./prerequisites.js";

const CHART = "deploy/helm/quorate";
const read = (path: string) => readFileSync(path, "utf8");

function template(values: object, release = "pg", chart = CHART) {
  const args = ["template", release, chart, "--namespace", "shop", "--kube-version", "1.29.0", "--values", "-"];
  return spawnSync("helm", args, { input: JSON.stringify(values), encoding: "utf8" });
}

/** The objects by `Kind/name`. */
function render(values: object, chart = CHART) {
  const { status, stdout, stderr } = template(values, "pg", chart);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  const objects = parseAllDocuments(stdout).flatMap((document) => document.toJS() ?? []);
  return Object.fromEntries(objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]));
}

async function configOf(objects: ReturnType<typeof render>) {
  const text = objects["ConfigMap/pg"].data["quorate.yaml"];
  const result = await loadConfig({ file: "/etc/quorate/quorate.yaml", text, env: {}, secrets: "skip" });
  if (result.kind === "refused") throw new Error(JSON.stringify(result.problems));
  return result.config;
}

test("the chart has the version and the alerting rules of the package", () => {
  const { version } = JSON.parse(read("package.json"));
  expect(parse(read(`${CHART}/Chart.yaml`))).toMatchObject({ version, appVersion: version });
  expect(read(`${CHART}/files/quorate.rules.yml`)).toBe(read("deploy/quorate.rules.yml"));
});

test("the setup Job recognizes a password that is in effect", () => {
  const matches = (VERIFIER: string) =>
    spawnSync(process.execPath, [`${CHART}/files/password_matches.mjs`, "NEW"], {
      env: { VERIFIER, NEW: "it's" },
      encoding: "utf8",
    }).stdout.trim();
  expect([scramVerifier("it's", 10), scramVerifier("old", 10), ""].map(matches)).toEqual(["true", "false", "false"]);
});

const S3 = { bucket: "b", region: "r" };

describe("the Helm chart", needsPrograms("helm"), () => {
  test("once published, selects the only architecture of its image for every pod, unless the image is another", async () => {
    const out = await tempDir();
    writeFileSync(`${out}/quorate-image-${VERSION}-pg18-amd64.tar.gz`, "");
    buildChart("registry.example/ha", out);
    const selectors = (values: object) =>
      Object.values(render(values, `${out}/quorate-chart-${VERSION}.tgz`))
        .map(({ spec }) => spec?.jobTemplate?.spec.template.spec ?? spec?.template?.spec ?? spec)
        .filter((spec) => spec?.containers !== undefined)
        .map(({ nodeSelector }) => nodeSelector ?? {});
    const amd64 = { "kubernetes.io/arch": "amd64" };
    const published = selectors({ nodeSelector: { database: "" } });
    expect(published).toContainEqual({ database: "", ...amd64 });
    for (const selector of published) expect(selector).toMatchObject(amd64);
    expect(selectors({ image: { repository: "own" } })).toEqual(published.map(() => ({})));
    writeFileSync(`${out}/quorate-image-${VERSION}-pg18-arm64.tar.gz`, "");
    buildChart("registry.example/ha", out);
    expect(selectors({})).toEqual(published.map(() => ({})));
  });

  test("runs the image that the Dockerfile builds by default", () => {
    const [, major = ""] = /^ARG POSTGRES=(\d+)$/m.exec(read("deploy/docker/Dockerfile")) ?? [];
    expect(imagesOfChart(CHART)).toEqual([imageOf(LOCAL_NAME, major)]);
  });

  /** `helm template` does not print the notes. */
  async function notesRenderer(): Promise<(values: object) => string> {
    const chart = await tempDir();
    cpSync(CHART, chart, { recursive: true });
    const notes = 'kind: Notes\nmetadata: { name: pg }\ntext: {{ include "quorate/templates/NOTES.txt" . | toJson }}';
    writeFileSync(`${chart}/templates/printed_notes.yaml`, notes);
    return (values) => render(values, chart)["Notes/pg"].text;
  }

  test("its notes name minNodes if several members may share a Kubernetes node", async () => {
    const notes = await notesRenderer();
    const named = [{}, { minNodes: 3 }, { replicas: 1 }].map((values) => notes(values).includes("minNodes"));
    expect(named).toEqual([true, false, false]);
  });

  test("its notes name each CPU limit of a member", async () => {
    const notes = await notesRenderer();
    const limits = (values: object) => notes(values).match(/\S+(?=\.limits\.cpu)/g);
    const resources = { limits: { cpu: "100m" } };
    expect(limits({ resources, witness: { enabled: true, resources } })).toEqual(["resources", "witness.resources"]);
    expect(limits({ resources: { limits: { memory: "1Gi" } }, witness: { resources } })).toBeNull();
  });

  test("renders the same manifests each time, and no Secret", () => {
    expect(template({}).stdout).toBe(template({}).stdout);
    expect(Object.keys(render({})).filter((name) => name.startsWith("Secret/"))).toEqual([]);
  });

  test("https.mode replaces no pod, and the PodMonitor verifies a name that all members have", async () => {
    const values = {
      replicas: 2,
      witness: { enabled: true },
      monitoring: { podMonitor: true },
      tls: { certManager: { issuerRef: { name: "ca" } } },
    };
    const objects = render({ ...values, https: { mode: "required" } });
    expect(objects["StatefulSet/pg"]).toEqual(render(values)["StatefulSet/pg"]);
    const { startupProbe, livenessProbe, readinessProbe } = objects["StatefulSet/pg"].spec.template.spec.containers[0];
    for (const { httpGet } of [startupProbe, livenessProbe, readinessProbe])
      expect(PROBE_PATHS).toContain(httpGet.path.split("?")[0]);
    expect((await configOf(objects)).nodes[0]?.http).toMatchObject({ https: "required", cert: null });
    const [{ scheme, tlsConfig }] = objects["PodMonitor/pg"].spec.podMetricsEndpoints;
    expect([scheme, tlsConfig.ca.secret.name]).toEqual(["https", "pg-tls"]);
    for (const name of ["pg-tls", "pg-witness-tls"])
      expect(objects[`Certificate/${name}`].spec.dnsNames).toContain(tlsConfig.serverName);
    for (const invalid of [{ https: { mode: true } }, { image: { extensions: ["a b"] } }])
      expect(template(invalid).status).toBe(1);
  });

  test("passes settings to the sidecar and to PgBouncer unchanged", async () => {
    const objects = render({
      postgres: { settings: { max_connections: 1_000_000, jit: false, random_page_cost: 1.1 } },
      config: { timings: { detect: "3s" }, nodes: { "pg-1": { priority: 5 } } },
      pooler: { settings: { max_client_conn: 1_000_000, query_wait_timeout: 0 } },
    });
    const config = await configOf(objects);
    expect(config.timings.detect_ms).toBe(3000);
    expect(config.nodes[1]).toMatchObject({
      host: "pg-1.shop.svc",
      priority: 5,
      postgres: { settings: { max_connections: "1000000", jit: "off", random_page_cost: "1.1" } },
    });
    expect(objects["ConfigMap/pg-pooler"].data["pgbouncer.ini"].split("\n")).toEqual(
      expect.arrayContaining(["max_client_conn = 1000000", "query_wait_timeout = 0"]),
    );
  });

  test("leaves the commit guard at its default, unless a value decides", async () => {
    const guardOf = async (values: object) => (await configOf(render(values))).nodes[0]?.postgres.commit_guard;
    expect(await guardOf({})).toBeNull();
    expect(await guardOf({ commitGuard: null })).toBeNull();
    // Also what --reuse-values passes from the chart of 0.5.0.
    expect(await guardOf({ commitGuard: false, replicas: 2, witness: { enabled: true } })).toBe(false);
    expect(await guardOf({ commitGuard: true, replicas: 2, witness: { enabled: true } })).toBe(true);
  });

  test("gives the settings Job the same file as the sidecars, also in a rollback", () => {
    const objects = render({ postgres: { settings: { work_mem: "8MB" }, ident: ["people alice app"] } });
    const { metadata, spec } = objects["Job/pg-settings"];
    expect(spec.template.metadata.annotations["quorate/config"]).toBe(objects["ConfigMap/pg"].data["quorate.yaml"]);
    expect(metadata.annotations["helm.sh/hook"].split(",")).toContain("post-rollback");
  });

  test.each([
    [["hostssl app app 10.244.0.0/16 scram-sha-256", "host all all all reject"], ["10.244.0.0/16 scram-sha-256"]],
    [['host "my db",b  a, b 10.0.0.0 255.0.0.0 md5 # not quorate_pooler'], ["10.0.0.0 255.0.0.0 scram-sha-256"]],
    [
      ["host all postgres all reject", "host all all fd00::/8 reject", "host a a all md5", "host b b all md5"],
      ["fd00::/8 reject", "all scram-sha-256"],
    ],
    [["local all all trust", "hostssl all all all cert", "hostssl a a all md5 clientcert=verify-ca"], []],
    [["host replication all all md5", "hostnossl all all all md5"], []],
    [["host app app all md5", "hostssl all quorate_pooler 10.244.0.0/16 md5"], []],
  ])("adds hba rules only for the pooler, and opens no address: %j", async (hba, added) => {
    const objects = render({ postgres: { hba }, config: { nodes: { "pg-1": { postgres: { hba } } } } });
    for (const node of (await configOf(objects)).nodes)
      expect(node.postgres.hba).toEqual([...added.map((rule) => `hostssl all quorate_pooler ${rule}`), ...hba]);
  });

  test("adds no hba rule without a pooler", async () => {
    const hba = ["host app app all md5"];
    const { nodes } = await configOf(render({ postgres: { hba }, pooler: { replicas: 0 } }));
    expect(nodes[0]?.postgres.hba).toEqual(hba);
  });

  test("lets the setup Job exec only in the data pods, and only if hba rules may refuse it", () => {
    const postgres = { hba: ["host all all all reject"] };
    const accessOf = (values: object) => {
      const objects = render({ replicas: 2, witness: { enabled: true }, ...values });
      const { serviceAccountName, automountServiceAccountToken } = objects["Job/pg-setup"].spec.template.spec;
      return [serviceAccountName, automountServiceAccountToken, objects["Role/pg-setup"]?.rules];
    };
    const rule = { resources: ["pods/exec"], resourceNames: ["pg-0", "pg-1"] };
    for (const values of [{ postgres }, { config: { nodes: { "pg-1": { postgres } } } }])
      expect(accessOf(values)).toMatchObject(["pg-setup", true, [rule]]);
    for (const values of [{}, { postgres, jobs: { skipExec: true } }])
      expect(accessOf(values)).toEqual([undefined, false, undefined]);
  });

  test("takes every name from fullnameOverride, and accepts a parent chart's condition", () => {
    const values = { witness: { enabled: true }, monitoring: { podMonitor: true, prometheusRule: true } };
    const { stdout } = template({ ...values, enabled: true, fullnameOverride: "pg" }, "parent");
    expect(template(values)).toMatchObject({ status: 0, stdout });
  });

  test("gives every Job the pod options", () => {
    const scheduling = { nodeSelector: { a: "b" }, tolerations: [{ key: "c" }], affinity: { nodeAffinity: {} } };
    const resources = { limits: { cpu: "2", memory: "1Gi" } };
    const jobs = { ...scheduling, resources, podLabels: { team: "shop" }, podAnnotations: { mesh: "off" } };
    const pods = Object.values(render({ jobs, resources }))
      .filter(({ kind }) => ["Job", "CronJob", "Pod"].includes(kind))
      .map((object) => (object.spec.jobTemplate ?? object).spec.template ?? object);
    expect(pods).toHaveLength(6);
    for (const { metadata, spec } of pods) {
      expect(metadata).toMatchObject({ labels: jobs.podLabels, annotations: jobs.podAnnotations });
      expect(spec).toMatchObject(scheduling);
      for (const container of spec.containers) expect(container.resources).toEqual(resources);
    }
  });

  test("passes on extra containers, Service options and the minimum of nodes", () => {
    const extraContainers = [{ name: "exporter" }];
    const rw = { spec: { type: "LoadBalancer" }, annotations: { internal: "true" } };
    const objects = render({ extraContainers, pooler: { extraContainers }, services: { rw }, minNodes: 3 });
    for (const name of ["StatefulSet/pg", "Deployment/pg-pooler"])
      expect(objects[name].spec.template.spec.containers.slice(1)).toEqual(extraContainers);
    expect(objects["Service/pg-rw"]).toMatchObject({ spec: rw.spec, metadata: { annotations: rw.annotations } });
    expect(objects["StatefulSet/pg"].spec.template.spec.topologySpreadConstraints[0].minDomains).toBe(3);
  });

  test("lets a single node serve readers and be drained, without consent to shrink", async () => {
    const objects = render({ replicas: 1 });
    expect((await configOf(objects)).automatic).not.toMatchObject({ shrink_to_single_node: true });
    expect(objects["Service/pg-ro"].spec.selector["quorate/role"]).toBe("primary");
    expect(objects["PodDisruptionBudget/pg"]).toBeUndefined();
  });

  test("replaces no pod when replicas or settings change", () => {
    const pods = (values: object) => {
      const objects = render(values);
      return [objects["StatefulSet/pg"].spec.template, objects["Deployment/pg-pooler"].spec.template];
    };
    expect(pods({ replicas: 5, postgres: { settings: { work_mem: "8MB" } } })).toEqual(pods({}));
  });

  test.each([
    { replicas: 2 },
    { replicas: 3 },
    { replicas: 4 },
    { replicas: 5 },
    { replicas: 2, witness: { enabled: true } },
    { replicas: 4, witness: { enabled: true } },
    { replicas: 3, policy: "all" },
    { replicas: 5, policy: "semi_sync" },
    { replicas: 5, policy: { at_least: 4 } },
    { replicas: 3, policy: { zones: 2 } },
    { replicas: 3, policy: { zones: 3 } },
    { replicas: 6, policy: { zones: 2 } },
  ])("permits the evictions that the policy tolerates: %j", async (values) => {
    const objects = render(values);
    const config = await configOf(objects);
    const nodes = config.nodes.map((node, index) => ({ ...node, labels: { zone: `z${index % 3}` } }));
    const ruleset = buildInitialRuleset(
      { ...initialRuleset({ ...config, nodes }), policy: config.policy },
      nodes.map(({ id }) => ({ id, incarnation: id })),
    );
    const evictions = nodes.length - objects["PodDisruptionBudget/pg"].spec.minAvailable;
    expect(evictions).toBe(faultToleranceOf(ruleset).nodes);
  });

  test("grants access only to named objects, except for reading nodes", () => {
    const roles = (values: object) => Object.values(render(values)).filter(({ kind }) => kind.endsWith("Role"));
    const unnamed = (values: object) =>
      roles(values)
        .flatMap(({ rules }) => rules)
        .filter((rule) => !rule.resourceNames);
    expect(unnamed({})).toEqual([{ apiGroups: [""], resources: ["nodes"], verbs: ["get"] }]);
    expect(unnamed({ zones: { clusterRole: false } })).toEqual([]);
  });

  test("lets the leader withdraw poolers only if it may write EndpointSlices", () => {
    const parts = (values: object) => {
      const objects = render(values);
      const rules = JSON.stringify(objects["Role/pg"].rules);
      const annotation = objects["ConfigMap/pg"].metadata.annotations?.["quorate/pooler-service"];
      return [annotation, "Service/pg-pooler-pods" in objects, rules.includes("pg-pooler")];
    };
    expect(parts({})).toEqual(["pg-pooler", true, true]);
    for (const values of [{ pooler: { replicas: 0 } }, { services: { rw: { selector: true } } }])
      expect(parts(values)).toEqual([undefined, false, false]);
  });

  test("permits pod addresses in its EndpointSlices on OpenShift, and asks for that nowhere else", () => {
    const restricted = (...options: string[]) => {
      const args = ["template", "pg", CHART, "--kube-version", "1.29.0", "-s", "templates/rbac.yaml", ...options];
      return parseAllDocuments(spawnSync("helm", args, { encoding: "utf8" }).stdout)
        .flatMap((document) => document.toJS()?.rules ?? [])
        .filter(({ resources }) => resources.includes("endpointslices/restricted"));
    };
    expect(restricted("--api-versions", "security.openshift.io/v1")).toMatchObject([
      { verbs: ["create"], resourceNames: ["pg-rw", "pg-pooler"] },
    ]);
    expect(restricted()).toEqual([]);
  });

  test("lets the witness only read, and never replaces it together with a data node", () => {
    const objects = render({ replicas: 2, witness: { enabled: true } });
    expect(objects["StatefulSet/pg-witness"].spec).toMatchObject({
      updateStrategy: { type: "OnDelete" },
      template: { spec: { serviceAccountName: "pg-witness" } },
    });
    expect(objects["Role/pg-witness"].rules).toMatchObject([{ verbs: ["get"] }, { verbs: ["get"] }]);
  });

  test("makes a pooler ready only once its agent knows the leader", () => {
    const [pgbouncer] = render({})["Deployment/pg-pooler"].spec.template.spec.containers;
    const [program, ...args] = pgbouncer.startupProbe.exec.command.slice(0, -1);
    const passes = (input: string) => spawnSync(program, args, { input }).status === 0;
    expect([`${NO_LEADER_LINE}\n* = host=/run\n`, "* = host=pg-0\n"].map(passes)).toEqual([false, true]);
  });

  test("generates nothing if every Secret exists", () => {
    const objects = render({
      superuser: { existingSecret: "a" },
      app: { existingSecret: "b" },
      tls: { existingSecret: "c" },
      pooler: { existingTlsSecret: "d", existingAuthSecret: "e" },
    });
    expect(Object.keys(objects).filter((name) => name.includes("pg-secrets"))).toEqual([]);
    expect(JSON.stringify(objects)).not.toMatch(/"pg-(superuser|app|tls|pooler-tls|pooler-auth)"/);
  });

  test("asks cert-manager for one identity per certificate, and creates no CA", () => {
    const objects = render({ witness: { enabled: true }, tls: { certManager: { issuerRef: { name: "ca" } } } });
    const certificates = Object.values(objects).filter(({ kind }) => kind === "Certificate");
    expect(Object.fromEntries(certificates.map(({ spec }) => [spec.secretName, spec.uris]))).toEqual({
      "pg-tls": ["quorate://pg/nodes"],
      "pg-pooler-tls": ["quorate://pg/pooler"],
      "pg-witness-tls": ["quorate://pg/node/pg-witness-0"],
    });
    expect(objects["Role/pg-secrets"].rules[0].resourceNames).toEqual(["pg-superuser", "pg-pooler-auth", "pg-app"]);
  });

  test("mounts the files that the backup sections name, on the data nodes only", async () => {
    const objects = render({
      witness: { enabled: true },
      backup: {
        s3: { ...S3, endpoint: "s3:9000", uriStyle: "path", existingSecret: "keys", caConfigMap: "ca" },
        passphraseSecret: "cipher",
        schedule: { full: "0 3 * * 0", incremental: false, verify: "0 5 * * 0" },
        retention: { full: 2 },
        options: { "buffer-size": 1_048_576, "archive-async": true },
        replicas: false,
      },
      restoreFrom: { stanza: "shop", configSecret: "theirs" },
    });
    const { backup, restore_from } = (await configOf(objects)).nodes[0]!;
    const files = "/run/quorate/backup";
    expect(backup).toMatchObject({
      tool: "pgbackrest",
      stanza: "pg",
      repository: {
        ...S3,
        kind: "s3",
        endpoint: "s3:9000",
        path: "/",
        uri_style: "path",
        ca_file: `${files}/ca.crt`,
        key_file: `${files}/AWS_ACCESS_KEY_ID`,
        secret_file: `${files}/AWS_SECRET_ACCESS_KEY`,
      },
      passphrase_file: `${files}/passphrase`,
      schedule: { full: "0 3 * * 0", incremental: null, verify: "0 5 * * 0" },
      retention: { full: 2 },
      options: { "buffer-size": "1048576", "archive-async": "y" },
      replicas: false,
    });
    expect(restore_from?.repository).toMatchObject({ path: "/run/quorate/restore-from/pgbackrest.conf" });
    const { containers, volumes } = objects["StatefulSet/pg"].spec.template.spec;
    expect(containers[0].volumeMounts.slice(-2)).toEqual([
      { name: "backup-files", mountPath: files },
      { name: "restore-from-files", mountPath: "/run/quorate/restore-from" },
    ]);
    const source = (name: string, ...keys: string[]) => ({
      name,
      optional: true,
      items: keys.map((key) => ({ key, path: key })),
    });
    expect(volumes.at(-2).projected).toEqual({
      defaultMode: 0o440,
      sources: [
        { secret: source("keys", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY") },
        { configMap: source("ca", "ca.crt") },
        { secret: source("cipher", "passphrase") },
      ],
    });
    expect(volumes.at(-1).projected.sources).toEqual([{ secret: { name: "theirs", optional: true } }]);
    expect(JSON.stringify(objects["StatefulSet/pg-witness"])).not.toContain("projected");
  });

  test("passes a second repository on, with its own secrets or from the same file", async () => {
    const second = { existingClaim: "b", passphraseSecret: "words", retention: { full: 9 } };
    const objects = render({ backup: { existingClaim: "a", second } });
    expect((await configOf(objects)).nodes[0]?.backup?.second).toMatchObject({
      repository: { path: "/mnt/b" },
      passphrase_file: "/run/quorate/backup-second/passphrase",
      retention: { full: 9 },
    });
    expect(objects["StatefulSet/pg"].spec.template.spec.containers[0].volumeMounts.slice(-2)).toMatchObject([
      { mountPath: "/run/quorate/backup-second" },
      { mountPath: "/mnt/b", readOnly: false },
    ]);
    const shared = render({ backup: { configSecret: "own", second: { configSecret: "own" } } });
    expect((await configOf(shared)).nodes[0]?.backup?.second?.repository).toMatchObject({ only: 2 });
  });

  describe("masking", () => {
    const [rows, server, roles] = ["update people\nset email = '{{ }}';", "drop server old", "alter role app nologin"];
    const renderMasking = (masking: unknown) => render({ restoreFrom: { s3: S3, stanza: "shop" }, masking });
    const entriesOf = async (masking: unknown) => {
      const objects = renderMasking(masking);
      const textOf = (file: string) => objects["ConfigMap/pg"].data[file.replace("/etc/quorate/", "")];
      const files = (await configOf(objects)).nodes[0]?.masking;
      return files?.map(({ role, database, file }) => [role, database, textOf(file)]);
    };

    test("runs the entries of a map without a role first, which detach the original's servers", async () => {
      expect(await entriesOf({ "app@shop": rows, shop: server, postgres: roles })).toEqual([
        [null, "postgres", roles],
        [null, "shop", server],
        ["app", "shop", rows],
      ]);
      expect([await entriesOf({}), await entriesOf([])]).toEqual([undefined, undefined]);
    });

    test("runs a list in its order", async () => {
      expect(await entriesOf([{ shop: server }, { "app@shop": rows }, { postgres: roles }])).toEqual([
        [null, "shop", server],
        ["app", "shop", rows],
        [null, "postgres", roles],
      ]);
    });

    test("refuses a list whose order cannot be kept", () => {
      for (const masking of [[{ shop: server, "app@shop": rows }], [{ shop: server }, { shop: roles }]])
        expect(template({ masking })).toMatchObject({ status: 1, stderr: expect.stringContaining("masking") });
    });
  });

  test("mounts the claim of restoreFrom read-only", async () => {
    const objects = render({ backup: { existingClaim: "a" }, restoreFrom: { existingClaim: "b", stanza: "shop" } });
    const { backup, restore_from } = (await configOf(objects)).nodes[0]!;
    expect([backup?.repository, restore_from?.repository]).toMatchObject([{ path: "/mnt/a" }, { path: "/mnt/b" }]);
    expect(objects["StatefulSet/pg"].spec.template.spec.containers[0].volumeMounts.slice(-2)).toMatchObject([
      { mountPath: "/mnt/a", readOnly: false },
      { mountPath: "/mnt/b", readOnly: true },
    ]);
  });

  test("neither bootstraps nor blocks Helm while it waits for a restore", async () => {
    const jobs = (objects: ReturnType<typeof render>) =>
      Object.values(objects).filter(({ kind, metadata }) => kind === "Job" && metadata.name !== "pg-validate");
    const lost = render({ backup: { s3: S3 }, waitForRestore: true });
    expect((await configOf(lost)).founded).toBe(true);
    for (const objects of [lost, render({ restoreFrom: { s3: S3, stanza: "shop" } })])
      expect(
        jobs(objects).map(({ metadata, spec }) => metadata.annotations?.["helm.sh/hook"] ?? spec.activeDeadlineSeconds),
      ).toEqual(jobs(render({})).map(() => undefined));
    expect(lost["StatefulSet/pg"]).toEqual(render({ backup: { s3: S3, schedule: "off" } })["StatefulSet/pg"]);
  });

  test("limits every alert to the metrics of its release", () => {
    const { spec } = render({ monitoring: { podMonitor: true, prometheusRule: true } })["PrometheusRule/pg"];
    const expressions: string[] = spec.groups[0].rules.map(({ expr }: { expr: string }) => expr);
    expect(expressions).toHaveLength(parse(read("deploy/quorate.rules.yml")).groups[0].rules.length);
    for (const expression of expressions) {
      expect(expression).toContain('{namespace="shop",release="pg"');
      expect(expression).not.toMatch(/\bquorate_\w+\b(?!\{namespace)|\}\{/);
    }
  });

  test.each([
    ["replicas", { replicas: 0 }],
    ["witness", { replicas: 1, witness: { enabled: true } }],
    ["shrinkToSingleNode", { shrinkToSingleNode: true }],
    ["ssl", { postgres: { settings: { ssl: false } } }],
    ["fullnameOverride", { fullnameOverride: "My_db" }],
    ["readinessMaxLag", { readinessMaxLag: "16Mi" }],
    ["replica", { replica: 3 }],
    ["policy", { policy: "most" }],
    ["policy", { policy: { at_least: 4 } }],
    ["zones.report", { policy: { zones: 2 }, zones: { report: false } }],
    ["pooler.existingTlsSecret", { tls: { existingSecret: "mine" } }],
    ["username", { app: { username: "postgres" } }],
    ["existingClaim", { backup: { retention: { full: 2 } } }],
    ["existingClaim", { backup: { s3: S3, existingClaim: "mine" } }],
    ["region", { backup: { s3: { bucket: "b" } } }],
    ["repo1-s3-key-secret", { backup: { s3: S3, options: { "repo1-s3-key-secret": "x" } } }],
    ["configSecret", { backup: { configSecret: "mine", passphraseSecret: "mine" } }],
    ["stanza", { restoreFrom: { s3: S3 } }],
    ["schedule", { restoreFrom: { s3: S3, stanza: "shop", schedule: "off" } }],
    ["s3.path", { backup: { s3: S3 }, restoreFrom: { s3: { ...S3, path: "/" }, stanza: "shop" } }],
    ["waitForRestore", { waitForRestore: true }],
    ["data_dir", { config: { data_dir: "/tmp/elsewhere" } }],
  ])("rejects a wrong value and names it: %s in %j", (name, values) => {
    expect(template(values)).toMatchObject({ status: 1, stdout: "", stderr: expect.stringContaining(name) });
  });

  test("rejects a release name that is no valid node name", () => {
    expect(template({}, "1pg")).toMatchObject({ status: 1, stderr: expect.stringContaining("1pg") });
  });
});
