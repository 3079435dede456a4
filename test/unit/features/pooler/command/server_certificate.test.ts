import { X509Certificate } from "node:crypto";
import { mkdir, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { expect, test } from "vitest";
import { ServerCertificateFile } from "../../../../../src/features/pooler/command/server_certificate.js";
import { issue, newAuthority } from "../../../../../src/platform/tls/authority.js";
import { tempDir } from "../../../../support/temp_dir.js";

const authority = await newAuthority("shop", Date.now());
const certificate = (...hosts: string[]) =>
  issue(authority, { cluster: "shop", identity: { kind: "pooler" }, hosts, days: 1, nowMs: Date.now() });

test("the file follows each certificate that a server can present, also after a failure", async () => {
  const [dir, warnings] = [join(await tempDir(), "state"), [] as string[]];
  const file = new ServerCertificateFile(dir, (line) => warnings.push(line));
  const first = await certificate("10.0.0.9");
  for (const _ of [1, 2]) await file.update(first);
  expect(warnings).toHaveLength(1);
  await mkdir(dir);
  await file.update(await certificate());
  expect(await readdir(dir)).toEqual([]);
  const path = join(dir, "server.pem");
  for (const pair of [first, await certificate("10.0.0.9")]) {
    await file.update(pair);
    const pem = await readFile(path);
    expect(new X509Certificate(pem).serialNumber).toBe(new X509Certificate(pair.cert).serialNumber);
    expect(() => createSecureContext({ cert: pem, key: pem })).not.toThrow();
  }
  expect((await stat(path)).mode & 0o777).toBe(0o600);
});
