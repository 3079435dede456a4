import { X509Certificate } from "node:crypto";
import { readFile, rm, stat, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { describe, expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.js";
import { tlsPathsIn } from "../../../src/features/installation/layout.js";
import { tlsShape } from "../../../src/json_output/schemas.js";
import { reissueAdministrator } from "../../../src/platform/tls/administrator.js";
import { writeCertificateDir } from "../../../src/platform/tls/certificate_dir.js";
import { identityOf } from "../../../src/platform/tls/identity.js";
import { readMaterial } from "../../../src/platform/tls/material.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli } from "../cli/cli_run.js";
import { ADMIN, node } from "../grpc/certificates.js";

const YAML = `cluster: shop
nodes: { n1: { host: 10.0.0.1 }, n2: { host: db2.example }, n3: { host: 10.0.0.3 } }
policy: majority
tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }
`;
const DAY_MS = 86_400_000;

async function start(yaml = YAML) {
  const parentDir = await tempDir();
  const file = join(parentDir, "quorate.yaml");
  await writeFile(file, yaml);
  const dir = join(parentDir, "quorate-tls");
  return { parentDir, file, dir, init: (...args: string[]) => cli(["tls", "init", "-c", file, ...args]) };
}

const mode = async (path: string) => ((await stat(path)).mode & 0o777).toString(8);

describe("quorate tls init", () => {
  test("creates a CA and certificates for each node and an admin, with keys only the owner can read", async () => {
    const { dir, init } = await start();
    const { code, stdout } = await init("-o", "json");
    expect(code).toBe(0);
    const created = tlsShape.parse(JSON.parse(stdout));
    expect(created.certificates.map(({ node, written }) => [node, written])).toEqual([
      ["n1", true],
      ["n2", true],
      ["n3", true],
      [null, true],
    ]);
    const ca = new X509Certificate(await readFile(join(dir, "ca.crt")));
    for (const [parentDir, identity, host] of [
      ["nodes/n1", { kind: "node", node: "n1" }, "10.0.0.1"],
      ["nodes/n2", { kind: "node", node: "n2" }, "db2.example"],
      ["admin", { kind: "admin" }, null],
    ] as const) {
      const cert = new X509Certificate(await readFile(join(dir, parentDir, "tls.crt")));
      expect(cert.verify(ca.publicKey) && cert.checkIssued(ca)).toBe(true);
      expect(identityOf(cert.subjectAltName, "shop")).toEqual(identity);
      if (host !== null) expect(cert.subjectAltName).toContain(host);
      expect(Date.parse(cert.validTo) - Date.now()).toBeGreaterThan(364 * DAY_MS);
      expect(await readFile(join(dir, parentDir, "ca.crt"), "utf8")).toBe(await readFile(join(dir, "ca.crt"), "utf8"));
      expect(await mode(join(dir, parentDir, "tls.key"))).toBe("600");
      expect(await mode(join(dir, parentDir))).toBe("700");
    }
    expect([await mode(join(dir, "ca.key")), await mode(dir)]).toEqual(["600", "700"]);
  });

  test("a data node's certificate covers proxies, and a renewal keeps their names until --san replaces them", async () => {
    const { dir, init } = await start(YAML.replace("10.0.0.3", "10.0.0.3, witness: true"));
    const covered = async (node: string) => {
      const cert = new X509Certificate(await readFile(join(dir, "nodes", node, "tls.crt")));
      const addresses = ["127.0.0.1", "::1", "fd00::9"].filter((ip) => cert.checkIP(ip));
      return [...addresses, ...["localhost", "db.example"].filter((name) => cert.checkHost(name))];
    };
    await init();
    expect(await covered("n1")).toEqual(["127.0.0.1", "::1", "localhost"]);
    expect((await init("--san", "db.example")).code).toBe(64);
    expect((await init("--renew", "--san", "db.example:5000")).code).toBe(64);
    await init("--renew", "--san", "db.example", "fd00::9");
    await init("--renew");
    expect(await covered("n1")).toHaveLength(5);
    expect(await covered("n3")).toEqual([]);
    await init("--renew", "--san", "fd00::9");
    expect(await covered("n1")).not.toContain("db.example");
  });

  test("a second run keeps all files, and --node adds a certificate for a new node", async () => {
    const { dir, init } = await start();
    await init();
    const files = ["ca.crt", "ca.key", "nodes/n1/tls.crt", "nodes/n1/tls.key", "admin/tls.crt"];
    const read = () => Promise.all(files.map((file) => readFile(join(dir, file), "utf8")));
    const before = await read();
    const again = await init("--json");
    expect(again.code).toBe(0);
    const kept = tlsShape.parse(JSON.parse(again.stdout));
    expect(kept).toMatchObject({ ca: { written: false }, certificates: Array(4).fill({ written: false }) });
    const added = await init("--node", "n4");
    expect(added.stderr).toMatch(/n4 .*quorate\.yaml/);
    const cert = new X509Certificate(await readFile(join(dir, "nodes/n4/tls.crt")));
    expect(identityOf(cert.subjectAltName, "shop")).toEqual({ kind: "node", node: "n4" });
    expect(await read()).toEqual(before);
  });

  test("--renew issues new certificates from the same CA, with --node only for the named nodes", async () => {
    const { dir, init } = await start();
    await init();
    const read = (file: string) => readFile(join(dir, file), "utf8");
    const [ca, key, n1, n2] = [
      await read("ca.crt"),
      await read("ca.key"),
      await read("nodes/n1/tls.crt"),
      await read("nodes/n2/tls.crt"),
    ];
    expect((await init("--renew", "--node", "n1", "--days", "90")).code).toBe(0);
    const renewed = new X509Certificate(await read("nodes/n1/tls.crt"));
    expect(renewed.toString()).not.toBe(n1);
    expect(Date.parse(renewed.validTo) - Date.now()).toBeLessThan(91 * DAY_MS);
    expect(await mode(join(dir, "nodes/n1/tls.key"))).toBe("600");
    expect([await read("ca.crt"), await read("ca.key"), await read("nodes/n2/tls.crt")]).toEqual([ca, key, n2]);
  });

  test("--renew covers every identity in the directory, and all but the administrator renew themselves", async () => {
    const { dir, init } = await start();
    await init("--node", "n4", "--pooler");
    const renewed = tlsShape.parse(JSON.parse((await init("--renew", "-o", "json")).stdout)).certificates;
    const lastDueYears: Record<string, number> = {};
    for (const { folder, written } of renewed) {
      const read = await readMaterial(tlsPathsIn(folder), { cluster: "shop", node: null, nowMs: Date.now() });
      const dueMs = read.kind === "read" ? (read.material.renewals?.successors.at(-1)?.dueMs ?? Date.now()) : 0;
      if (written) lastDueYears[relative(dir, folder)] = Math.trunc((dueMs - Date.now()) / DAY_MS / 365);
    }
    const nodes = { "nodes/n1": 19, "nodes/n2": 19, "nodes/n3": 19, "nodes/n4": 19 };
    expect(lastDueYears).toEqual({ ...nodes, pooler: 19, admin: expect.closeTo(0) });
  });

  test.for([["tls", "init"], ["init"]])(
    "%$: init replaces a certificate for a former address, or an expired one",
    async (command) => {
      const { parentDir, file, dir } = await start();
      const members = [
        { identity: ADMIN, hosts: [] },
        { identity: node("n1"), hosts: ["10.0.0.1", "localhost", "db.example"] },
      ];
      await writeCertificateDir({ dir, cluster: "shop", members, renew: false, days: 365, nowMs: Date.now() });
      const expired = [{ identity: node("n3"), hosts: ["10.0.0.3"] }];
      await writeCertificateDir({ dir, cluster: "shop", members: expired, renew: false, days: 0, nowMs: Date.now() });
      const certificate = async (path: string) => new X509Certificate(await readFile(join(dir, path, "tls.crt")));
      const admin = await certificate("admin");
      await writeFile(file, YAML.replace("10.0.0.1", "10.0.0.4"));
      const where = command.length === 1 ? ["--dir", parentDir] : ["-c", file];
      expect((await cli([...command, ...where])).code).toBe(0);
      const moved = await certificate("nodes/n1");
      expect([moved.checkIP("10.0.0.4"), moved.checkIP("10.0.0.1"), moved.checkHost("db.example")]).toEqual([
        "10.0.0.4",
        undefined,
        "db.example",
      ]);
      expect(Date.parse((await certificate("nodes/n3")).validTo)).toBeGreaterThan(Date.now() + 364 * DAY_MS);
      expect((await certificate("admin")).serialNumber).toBe(admin.serialNumber);
    },
  );

  // Follows config/tls_checks.ts: tls init
  test("a certificate for a former address causes a warning until it is replaced", async () => {
    const yaml = YAML.replaceAll("tls/", "quorate-tls/nodes/n1/");
    const { file, init } = await start(yaml);
    const warned = async () => {
      const loaded = await loadConfig({ file, env: {}, secrets: "read", node: "n1" });
      return loaded.kind === "loaded" ? loaded.warnings.filter(({ path }) => path === "tls.cert").length : null;
    };
    await init("--node", "n1");
    await writeFile(file, yaml.replace("10.0.0.1", "10.0.0.4"));
    expect(await warned()).toBe(1);
    await init();
    expect(await warned()).toBe(0);
  });

  test("where the CA key is, commands work after the administrator's certificate has expired", async () => {
    const { dir } = await start();
    const members = [{ identity: ADMIN, hosts: [] }];
    await writeCertificateDir({ dir, cluster: "shop", members, renew: false, days: 0, nowMs: Date.now() });
    const reissue = () => reissueAdministrator(dir, tlsPathsIn(join(dir, "admin")), "shop");
    expect(await reissue()).toMatchObject({ identity: ADMIN });
    await rm(join(dir, "ca.key"));
    expect(await reissue()).toBeNull();
  });

  test("fails if the CA key is missing or invalid, and never replaces the CA", async () => {
    const { dir, init } = await start();
    await init();
    const cert = await readFile(join(dir, "ca.crt"), "utf8");
    await rm(join(dir, "ca.key"));
    const lost = await init();
    expect(lost.code).toBe(1);
    expect(lost.stderr).toMatch(/ca\.key.*ca\.crt/);
    expect(await readFile(join(dir, "ca.crt"), "utf8")).toBe(cert);
    await writeFile(join(dir, "ca.key"), "junk");
    expect(await init("--renew")).toMatchObject({ code: 1, stderr: expect.stringContaining("`quorate tls init`") });
  });

  test("config check accepts the generated files on the host of the node", async () => {
    const { parentDir, file, init } = await start();
    // This host is 10.0.0.1, n1.
    const missing = await cli(["config", "check", file]);
    expect(missing.code).toBe(78);
    expect(missing.stderr).toMatch(/quorate.yaml:4:8 tls.ca: \S+tls\/ca.crt.*`quorate tls init`/);
    await init("--dir", join(parentDir, "made"));
    const as = (node: string) => writeFile(file, YAML.replaceAll("tls/", `made/nodes/${node}/`));
    await as("n1");
    const { code, stdout } = await cli(["config", "check", file]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/mutual TLS/);
    await as("n2");
    expect((await cli(["config", "check", file])).stderr).toMatch(/tls.cert: \S+ .*n2.*n1/);
    await init("--dir", join(parentDir, "made"), "--renew", "--days", "20");
    await as("n1");
    expect((await cli(["config", "check", file])).stdout).not.toMatch(/warning: .*tls\.cert/);
    // The same lifetime, without automatic renewal.
    const members = [{ identity: node("n1"), hosts: [] }];
    const dir = join(parentDir, "made");
    await writeCertificateDir({ dir, cluster: "shop", members, renew: true, days: 20, nowMs: Date.now() });
    expect((await cli(["config", "check", file])).stdout).toMatch(/warning: .*tls\.cert.* n1 .*\b(19|20)\b/);
  });

  test.each([
    [["--days", "0"], /--days.*3650/],
    [["--node", "n+4"], /"n\+4".*^error code: invalid_node_id$/ms],
  ])("%s is a usage error", async (args, reason) => {
    const { init } = await start();
    const { code, stderr } = await init(...args);
    expect(code).toBe(64);
    expect(stderr).toMatch(reason);
  });
});
