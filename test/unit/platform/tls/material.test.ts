import { chmod, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { beforeAll, describe, expect, test } from "vitest";
import type { CertificatePair } from "../../../../src/platform/tls/authority.js";
import { CertificateReloader } from "../../../../src/platform/tls/certificate_reloader.js";
import {
  describeUpcomingExpiry,
  readMaterial,
  type TlsMaterial,
  type TlsPaths,
} from "../../../../src/platform/tls/material.js";
import { tempDir } from "../../../support/temp_dir.js";
import {
  ADMIN,
  authority,
  certManagerMaterial,
  DAY_MS,
  expiredCopyOf,
  material,
  NODES,
  node,
} from "../../grpc/certificates.js";
import { until } from "../../grpc/test_peers.js";

let ca: CertificatePair;
beforeAll(async () => {
  ca = await authority();
});

async function writeMaterial({ ca: trusted, cert, key }: TlsMaterial, into?: string): Promise<TlsPaths> {
  const dir = into ?? (await tempDir());
  await mkdir(dir, { recursive: true });
  const paths = { ca: join(dir, "ca.crt"), cert: join(dir, "tls.crt"), key: join(dir, "tls.key") };
  await writeFile(paths.ca, trusted);
  await writeFile(paths.cert, cert);
  await writeFile(paths.key, key, { mode: 0o600 });
  return paths;
}

const good = () => material({ by: ca, identity: node("n1") });
const expected = { cluster: "shop", node: "n1" };

async function problems(paths: TlsPaths, who: { cluster: string; node: string | null } = expected) {
  const read = await readMaterial(paths, { ...who, nowMs: Date.now() });
  if (read.kind === "read") return [];
  for (const { file, message } of read.problems) expect(message).toContain(paths[file]);
  return read.problems.map(({ file, code }) => `${file}: ${code}`);
}

describe("certificate validation", () => {
  test("reads valid files, and hides the key from logs and JSON", async () => {
    const read = await readMaterial(await writeMaterial(await good()), { ...expected, nowMs: Date.now() });
    if (read.kind !== "read") throw new Error(JSON.stringify(read));
    expect(read.material.key).toMatch(/^-----BEGIN PRIVATE KEY-----/);
    expect(inspect(read) + JSON.stringify(read) + inspect({ ...read.material })).not.toMatch(/PRIVATE/);
  });

  test("accepts an administrator certificate for the CLI but not for a node", async () => {
    const paths = await writeMaterial(await material({ by: ca, identity: ADMIN }));
    expect(await problems(paths, { cluster: "shop", node: null })).toEqual([]);
    expect(await problems(paths)).toEqual(["cert: wrong_identity", "cert: wrong_key_usage"]);
  });

  test("accepts a certificate for all nodes, also from cert-manager, for any node and for the CLI", async () => {
    for (const shared of [await material({ by: ca, identity: NODES }), await certManagerMaterial(ca)]) {
      const paths = await writeMaterial(shared);
      for (const id of ["n1", "n2", null]) expect(await problems(paths, { cluster: "shop", node: id })).toEqual([]);
      expect(await problems(paths, { cluster: "bank", node: "n1" })).toEqual(["cert: wrong_identity"]);
    }
  });

  test.each([
    ["issued for another node", { identity: node("n2") }, "wrong_identity"],
    ["issued for another cluster", { identity: node("n1"), cluster: "bank" }, "wrong_identity"],
    ["expired", { identity: node("n1"), nowMs: Date.now() - 9 * DAY_MS, days: 5 }, "expired"],
    ["not yet valid", { identity: node("n1"), nowMs: Date.now() + DAY_MS }, "not_yet_valid"],
  ])("%s", async (_, change, code) => {
    expect(await problems(await writeMaterial(await material({ by: ca, ...change })))).toEqual([`cert: ${code}`]);
  });

  test("signed by another CA", async () => {
    const trusts = (await authority()).cert;
    expect(await problems(await writeMaterial(await material({ by: ca, identity: node("n1"), trusts })))).toEqual([
      "cert: unknown_issuer",
    ]);
  });

  test("names a file that is missing, malformed, mismatched or readable by others", async () => {
    const paths = await writeMaterial(await good());
    await writeFile(paths.key, (await good()).key);
    expect(await problems(paths)).toEqual(["key: key_mismatch"]);
    await writeFile(paths.key, "junk");
    expect(await problems(paths)).toEqual(["key: key_invalid"]);
    await chmod(paths.key, 0o644);
    expect(await problems(paths)).toEqual(["key: key_permissions", "key: key_invalid"]);
    expect(await readMaterial(paths, { ...expected, nowMs: Date.now() })).toMatchObject({
      problems: [{ message: expect.stringContaining(`chmod 600 ${paths.key}`) }, {}],
    });
    await chmod(paths.key, 0o600);
    await writeFile(paths.cert, "junk");
    await writeFile(paths.ca, await readFile(paths.key));
    expect(await problems(paths)).toEqual(["ca: no_authority", "cert: no_certificate"]);
    expect(await problems({ ...paths, key: `${paths.key}.gone` })).toEqual(["key: file_missing"]);
  });

  test("gives OpenSSL both CAs of a file whose first lacked its last line break, and refuses a truncated one", async () => {
    const [other, paths] = [await authority(), await writeMaterial(await good())];
    await writeFile(paths.ca, `\uFEFF${other.cert.trimEnd()}${ca.cert.replaceAll("\n", "\r\n")}`);
    const read = await readMaterial(paths, { ...expected, nowMs: Date.now() });
    expect(read).toMatchObject({ material: { ca: `${other.cert}${ca.cert}` } });
    await writeFile(paths.ca, `${ca.cert}${other.cert.slice(0, 200)}`);
    expect(await problems(paths)).toEqual(["ca: no_authority"]);
  });

  test.for([node("n1"), ADMIN])("rejects a chain for %j that fails only in a handshake", async (identity) => {
    const paths = await writeMaterial(await material({ by: ca, identity, trusts: await expiredCopyOf(ca) }));
    const who = { cluster: "shop", node: identity.kind === "node" ? identity.node : null };
    expect(await problems(paths, who)).toEqual(["cert: rejected_by_openssl"]);
  });

  test("rejects a node certificate as the CA", async () => {
    const nodeMaterial = await good();
    expect(
      await problems(await writeMaterial({ ...nodeMaterial, key: nodeMaterial.key, ca: nodeMaterial.cert })),
    ).toContainEqual("ca: no_authority");
  });
});

/** Replaces a file atomically, since the reloader polls every 5 ms and could read a partial write. */
async function replace(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { mode: 0o600 });
  await rename(`${path}.new`, path);
}

describe("certificate reloading", () => {
  interface LogLine {
    readonly level: string;
    readonly mark: string;
    readonly text: string;
  }

  async function openReloader(paths: TlsPaths, nowMs: () => number = Date.now) {
    const logged: LogLine[] = [];
    const at = (level: string) => (fields: object, text: string) =>
      void logged.push({ level, mark: (fields as { mark: string }).mark, text });
    const log = { info: at("info"), warn: at("warn"), error: at("error") };
    const result = await CertificateReloader.open({ paths, expected, nowMs, log, everyMs: 5 });
    if (result.kind === "refused") throw new Error(JSON.stringify(result.problems));
    return { source: result.source, logged };
  }

  test("uses the new certificate, notifies listeners once and logs the reload", async () => {
    const paths = await writeMaterial(await good());
    const { source, logged } = await openReloader(paths);
    let notifications = 0;
    source.changed(() => {
      notifications += 1;
    });
    const next = await good();
    await writeMaterial(next, join(paths.ca, ".."));
    await until("the reload", () => source.current().cert === next.cert);
    expect(source.current().key).toBe(next.key);
    await until("the notification", () => notifications === 1);
    expect(logged.filter(({ mark }) => mark === "tls_reloaded").length).toBe(1);
    source.close();
  });

  test("keeps the old pair and warns once until the new key's certificate arrives", async () => {
    const first = await good();
    const paths = await writeMaterial(first);
    let polls = 0;
    const { source, logged } = await openReloader(paths, () => {
      // The clock is read on every poll.
      polls += 1;
      return Date.now();
    });
    const next = await good();
    await replace(paths.key, next.key);
    await until("the warning", () => logged.some(({ mark }) => mark === "tls_not_reloaded"));
    const pollsAtWarning = polls;
    await until("more polls", () => polls > pollsAtWarning + 5);
    expect(await problems(paths)).toEqual(["key: key_mismatch"]);
    expect(logged).toEqual([{ level: "warn", mark: "tls_not_reloaded", text: expect.stringContaining(paths.key) }]);
    expect(source.current().cert).toBe(first.cert);
    await replace(paths.cert, next.cert);
    await until("the reload", () => source.current().cert === next.cert);
    source.close();
  });

  test("logs an upcoming expiry at once and daily, and as an error once expired", async () => {
    let nowMs = Date.now();
    const paths = await writeMaterial(await material({ by: ca, identity: node("n1"), days: 12 }));
    const { source, logged } = await openReloader(paths, () => nowMs);
    const expires = () => logged.filter(({ mark }) => mark === "tls_expires");
    const expiry = () => expect.stringContaining(`${describeUpcomingExpiry(source.current().notAfterMs, nowMs)}`);
    expect(expires()).toMatchObject([{ level: "warn", text: expiry() }]);
    nowMs += DAY_MS;
    await until("the second warning", () => expires().length === 2);
    nowMs += 20 * DAY_MS;
    await until("the error", () => expires().length === 3);
    expect(expires()[2]).toMatchObject({ level: "error", text: expiry() });
    source.close();
  });
});
