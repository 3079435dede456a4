import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { cp, mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { inspect } from "node:util";
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import type { AdminContext } from "../../../src/admin_client/context.js";
import { requireClientTls } from "../../../src/admin_client/sidecars/certificates.js";
import { loadConfig } from "../../../src/config/load.js";
import { release } from "../../../src/features/certificates/release.js";
import { RENEWAL_RPC, requireReleased } from "../../../src/features/certificates/schema.js";
import { tlsPathsIn } from "../../../src/features/installation/layout.js";
import { certificateFindings } from "../../../src/features/pooler/command/renewal.js";
import { jsonCall, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import type { Membership } from "../../../src/grpc/authorizer.js";
import { type CertificatePair, issue, issueRenewable, newAuthority } from "../../../src/platform/tls/authority.js";
import { type Identity, uriOf } from "../../../src/platform/tls/identity.js";
import { readMaterial, type TlsMaterial } from "../../../src/platform/tls/material.js";
import { ReleaseKeys } from "../../../src/platform/tls/release_keys.js";
import {
  latestDueMs,
  openSuccessor,
  parseRenewals,
  type ReleaseRequest,
  releaseKeyFor,
} from "../../../src/platform/tls/renewals.js";
import { CertificateRenewer } from "../../../src/platform/tls/renewer.js";
import { handleRpc } from "../../../src/sidecar/node/service.js";
import { tempDir } from "../../support/temp_dir.js";
import { ADMIN, DAY_MS, material, NODES, node, source } from "../grpc/certificates.js";
import { closeAll, createPeer, freePort, HOST } from "../grpc/test_peers.js";

const POOLER: Identity = { kind: "pooler" };
const cluster = "shop";
const ROLES: Record<string, Membership> = { n1: "member", n2: "member", n4: "member", w: "witness", o: "configured" };
const NODE_LIST = ["n1", "n2", "n3", "w", "o"].map((id) => ({ id, witness: id === "w", observer: id === "o" }));
/** One successor is due, and the first certificate is still valid. */
const AGE_DAYS = 200;

let ca: CertificatePair;
beforeAll(async () => {
  // It expires in three years, which limits the number of successors.
  ca = await newAuthority(cluster, Date.now() - 17 * 365 * DAY_MS);
});
afterEach(closeAll);

/** Installs a certificate that was issued some days ago. */
async function install(identity: Identity, { ageDays = AGE_DAYS, nodes = NODE_LIST, by = ca } = {}) {
  const dir = await tempDir();
  const paths = tlsPathsIn(dir);
  const request = { cluster, identity, hosts: ["db.example"], days: 365, nowMs: Date.now() - ageDays * DAY_MS };
  const { cert, key } = await issueRenewable(by, request, nodes);
  await Promise.all([writeFile(paths.ca, by.cert), writeFile(paths.cert, cert)]);
  await writeFile(paths.key, key, { mode: 0o600 });
  const stores = [join(dir, "first"), join(dir, "second")] as const;
  const read = (releaseKeys = new ReleaseKeys(stores)) =>
    readMaterial(paths, { cluster, node: null, nowMs: Date.now(), releaseKeys }).then((result) =>
      result.kind === "read" ? result.material : Promise.reject(new Error(result.problems[0]?.code)),
    );
  const renewals = parseRenewals(key, new X509Certificate(cert).serialNumber);
  if (renewals === null || renewals === "damaged") throw new Error("the key file has no renewals");
  // It may have expired.
  const tls: TlsMaterial = { ca: by.cert, cert, key, identity, notAfterMs: request.nowMs + 365 * DAY_MS, renewals };
  const due = (at = "n1"): ReleaseRequest => ({
    dueMs: latestDueMs(renewals, Date.now()),
    wrapped: renewals.wrapped.get(uriOf(cluster, node(at))),
  });
  return { identity, dir, paths, stores, read, tls, renewals, due };
}
type Holder = Awaited<ReturnType<typeof install>>;

function releaserOf({ identity, renewals }: Holder) {
  const self = identity.kind === "node" ? identity.node : "";
  const membership = (id: string) => ROLES[id] ?? (id === "n3" ? "configured" : "none");
  return { cluster, self, renewals, membership, observers: ["o"], nowMs: Date.now() };
}

/** A renewer that asks these nodes directly. */
async function renewerOf(holder: Holder, releasers: readonly Holder[], stores: readonly string[] = holder.stores) {
  const keys = new ReleaseKeys(stores);
  let tls = holder.tls;
  const byName = new Map(releasers.map(releaserOf).map((each) => [each.self, each]));
  const renewer = new CertificateRenewer({
    cluster,
    keys,
    current: () => tls,
    reload: async () => {
      tls = await holder.read(keys);
    },
    nodes: () => [...byName.keys()],
    request: async (id, request) => {
      const releaser = byName.get(id);
      if (releaser === undefined) throw new Error("unreachable");
      return requireReleased(id, release(releaser, holder.identity, request));
    },
  });
  const checkOften = async () => {
    for (let i = 0; i < 10; i++) await renewer.check();
    return renewer.failure;
  };
  return { renewer, checkOften, current: () => tls };
}

describe("a renewal", () => {
  test.for([node("n2"), node("w"), node("o"), POOLER])("gives %j a new key for the same names", async (identity) => {
    const holder = await install(identity);
    const { checkOften, current } = await renewerOf(holder, [await install(node("n1"))]);
    expect(await checkOften()).toBeNull();
    const [before, after] = [holder.tls, current()].map(({ cert }) => new X509Certificate(cert));
    expect(after?.subjectAltName).toBe(before?.subjectAltName);
    expect(current().key).not.toBe(holder.tls.key.slice(0, current().key.length));
    expect(Math.round((current().notAfterMs - holder.tls.notAfterMs) / DAY_MS - 0.1)).toBe(182);
    expect(inspect(current()) + JSON.stringify(current())).not.toMatch(/PRIVATE|sealed|secrets/);
    // After a restart, even if one copy is lost.
    await rm(holder.stores[0]);
    expect((await holder.read()).cert).toBe(current().cert);
  });

  test("skips missed periods, and the expired files are usable only with the stored key", async () => {
    const holder = await install(node("n2"), { ageDays: 800 });
    await expect(holder.read()).rejects.toThrow("expired");
    await (await renewerOf(holder, [await install(node("n1"))])).checkOften();
    expect((await holder.read()).notAfterMs).toBeGreaterThan(Date.now() + 182 * DAY_MS);
  });

  test("works in both directions between a node and one that was added later", async () => {
    const n1 = await install(node("n1"));
    const n4 = await install(node("n4"), { nodes: [...NODE_LIST, { id: "n4", witness: false, observer: false }] });
    for (const [holder, releaser] of [
      [n1, n4],
      [n4, n1],
    ] as const) {
      const { checkOften, current } = await renewerOf(holder, [releaser]);
      expect([await checkOften(), current().renewedMs]).toEqual([null, holder.due().dueMs]);
    }
  });

  test("needs another node, unless the cluster has only one data node", async () => {
    const among = await install(node("n1"));
    expect(release(releaserOf(among), among.identity, among.due())).toMatchObject({ code: "no_secret" });
    const alone = await install(node("n1"), { nodes: NODE_LIST.filter(({ id }) => id !== "n2" && id !== "n3") });
    expect(release(releaserOf(alone), alone.identity, alone.due())).toMatchObject({ kind: "released" });
  });

  test("keeps the certificate and reports it if only a node of another CA responds, then tries the next", async () => {
    const holder = await install(POOLER);
    const foreign = await install(node("n1"), { by: await newAuthority(cluster, Date.now() - 18 * 365 * DAY_MS) });
    const failing = await renewerOf(holder, [foreign]);
    await failing.renewer.check();
    expect(failing.renewer.failure).toBeNull();
    const failure = await failing.checkOften();
    expect(failing.current()).toBe(holder.tls);
    const codes = (days: number) =>
      certificateFindings(holder.tls, failure, holder.tls.notAfterMs - days * DAY_MS).map(({ code }) => code);
    expect([codes(100), codes(20), codes(2)]).toEqual([
      ["certificate_renewal_failed"],
      ["certificate_renewal_failed", "certificate_renewal_due"],
      ["certificate_renewal_failed", "certificate_expiring"],
    ]);
    expect(await (await renewerOf(holder, [foreign, await install(node("n2"))])).checkOften()).toBeNull();
  });

  test("takes effect although it cannot be stored, and reports that until it can", async () => {
    const holder = await install(node("n2"));
    const store = join(holder.dir, "missing", "key");
    const { checkOften, current } = await renewerOf(holder, [await install(node("n1"))], [store]);
    expect((await checkOften())?.text).toContain(store);
    expect(current().renewedMs).toBe(holder.due().dueMs);
    await mkdir(dirname(store));
    expect(await checkOften()).toBeNull();
    expect((await holder.read(new ReleaseKeys([store]))).cert).toBe(current().cert);
  });

  test("is ignored if the stored key is damaged, a link or a FIFO, or the certificate was replaced", async () => {
    const holder = await install(node("n2"));
    await (await renewerOf(holder, [await install(node("n1"))])).checkOften();
    const [link, fifo, junk] = [join(holder.dir, "link"), join(holder.dir, "fifo"), join(holder.dir, "junk")];
    await Promise.all([symlink(holder.stores[0], link), writeFile(junk, "A".repeat(44))]);
    execFileSync("mkfifo", [fifo]);
    expect((await holder.read(new ReleaseKeys([link, fifo, junk, holder.dir]))).cert).toBe(holder.tls.cert);
    const own = await issue(ca, { cluster, identity: node("n2"), hosts: [], days: 9, nowMs: Date.now() });
    const block = (await readFile(holder.paths.key, "utf8")).replace(/^.*?END PRIVATE KEY-----\n/s, "");
    await Promise.all([writeFile(holder.paths.cert, own.cert), writeFile(holder.paths.key, own.key + block)]);
    const replaced = await holder.read();
    expect([replaced.cert, replaced.renewals]).toEqual([own.cert, undefined]);
  });

  test("survives Windows line endings in the key file, but a truncated file is refused", async () => {
    const { paths, read, renewals } = await install(node("n2"));
    const text = await readFile(paths.key, "utf8");
    await writeFile(paths.key, text.replaceAll("\n", "\r\n").trimEnd());
    expect((await read()).renewals).toEqual(renewals);
    await writeFile(paths.key, text.slice(0, -100));
    await expect(read()).rejects.toThrow("key_invalid");
  });
});

describe("a node refuses to release a key", () => {
  /** Serves the RPC as n1. The returned function calls it with a client certificate. */
  async function serve(changes: object = {}) {
    const [n1, port] = [await install(node("n1")), await freePort()];
    const rpc = handleRpc(RENEWAL_RPC, async (body, holder) =>
      release({ ...releaserOf(n1), ...changes }, holder, body),
    );
    await createPeer({
      id: "n1",
      port,
      peers: [],
      tls: source(n1.tls),
      rpcs: [{ ...rpc, scope: "holder" }],
    }).transport.start();
    return async (tls: TlsMaterial, request: ReleaseRequest) => {
      const target = { id: "n1", host: HOST, port, dataDir: n1.dir, cluster, deadlineMs: 30_000, tls };
      const reply = await sendAdminRequest(target, jsonCall(RENEWAL_RPC.method), JSON.stringify(request));
      return reply.ok ? RENEWAL_RPC.response.parse(JSON.parse(reply.result)) : null;
    };
  }

  test.for(["n3", "gone"])("to the removed node %s, whether or not the configuration lists it", async (id) => {
    const removed = await install(node(id));
    expect(await (await serve())(removed.tls, removed.due())).toMatchObject({ code: "not_a_member" });
  });

  test.for([ADMIN, NODES])("to %j", async (identity) => {
    const tls = await material({ by: ca, identity });
    expect(await (await serve())(tls, { dueMs: 1 })).toMatchObject({ code: "not_renewable" });
  });

  test("to an expired certificate, or one of another CA", async () => {
    const call = await serve();
    const expired = await install(node("n2"), { ageDays: 400 });
    const by = await newAuthority(cluster, Date.now());
    expect(await call(expired.tls, expired.due())).toBeNull();
    expect(await call(await material({ by, identity: node("n2"), trusts: ca.cert }), expired.due())).toBeNull();
  });

  test("before it is due by its own clock", async () => {
    const n2 = await install(node("n2"));
    const call = await serve();
    expect(await call(n2.tls, n2.due())).toMatchObject({ kind: "released" });
    expect(await call(n2.tls, { dueMs: n2.renewals.successors[1]?.dueMs ?? 0 })).toMatchObject({ code: "not_due" });
  });

  test.for([{ membership: null }, { self: "n3" }, { self: "w" }])("unless it is a data member: %j", async (changes) => {
    const n2 = await install(node("n2"));
    expect(await (await serve(changes))(n2.tls, n2.due())).toMatchObject({ code: "releaser_not_a_member" });
  });

  test.for([POOLER, node("w")])("of another holder to %j, whose file has no secret either", async (identity) => {
    const [holder, n2] = [await install(identity), await install(node("n2"))];
    const response = await (await serve())(holder.tls, n2.due());
    expect(response?.kind === "released" && openSuccessor(n2.renewals, response.key)).toBeNull();
    expect(releaseKeyFor(holder.renewals, uriOf(cluster, node("n2")), n2.due("w"))).toBeNull();
  });
});

describe("commands, after the installed certificate has expired", () => {
  const YAML = `cluster: shop
nodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3 } }
policy: majority
data_dir: data
tls: { ca: ca.crt, cert: tls.crt, key: tls.key }
`;

  test("use the node's renewed certificate", async () => {
    const holder = await install(node("n1"), { ageDays: 400 });
    const file = join(holder.dir, "quorate.yaml");
    await writeFile(file, YAML);
    const check = async () => (await loadConfig({ file, env: {}, secrets: "read", node: "n1" })).kind;
    expect(await check()).toBe("refused");
    await (await renewerOf(holder, [await install(node("n2"))])).checkOften();
    await cp(holder.stores[0], join(holder.dir, "bootstrapped", "shop.n1@renewal"));
    const loaded = await loadConfig({ file, env: {}, secrets: "read", node: "n1" });
    if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded.problems));
    // The certificate is for another host.
    expect(loaded.warnings.map(({ path }) => path)).toContain("tls.cert");
    const context = { hosts: ["10.0.0.1"] } as unknown as AdminContext;
    expect(await requireClientTls(context, loaded.config, undefined)).toMatchObject({ renewedMs: holder.due().dueMs });
  });
});
