import { expect, test } from "vitest";
import { loadConfig } from "../../../../../src/config/load.js";
import {
  checkServerCertificates,
  checkServerVerification,
} from "../../../../../src/features/pooler/service/server_tls.js";

const TLS = "tls: { ca: /ca, cert: /c, key: /k }";

async function cluster(keys: string) {
  const text = `cluster: c\npolicy: majority\nnodes: { n1: { host: a }, n2: { host: b }, n3: { host: c } }\n${keys}\n`;
  const loaded = await loadConfig({ file: "/quorate.yaml", text, env: {}, secrets: "skip" });
  return loaded.kind === "loaded" ? loaded.config : expect.unreachable();
}

const withMode = (mode: string) =>
  new Map(Object.entries({ server_tls_sslmode: mode, server_tls_ca_file: "/missing" }));

test.for(["disable", "allow", "prefer", "require"])("%s is reported only if every server has TLS", async (mode) => {
  const [secure, plain] = [await cluster(TLS), await cluster("insecure: true")];
  expect(checkServerVerification(withMode(mode), [secure])).toMatchObject([{ code: "server_not_verified" }]);
  expect(checkServerVerification(withMode(mode), [secure, plain])).toEqual([]);
  expect(checkServerVerification(withMode(mode), [secure], { host: "source", port: 1 })).toEqual([]);
  expect(checkServerVerification(withMode(mode), [])).toEqual([]);
});

test.for(["verify-ca", "verify-full"])("%s passes, but fails the check without its CA", async (mode) => {
  expect(checkServerVerification(withMode(mode), [await cluster(TLS)])).toEqual([]);
  expect(await checkServerCertificates({ config: withMode(mode), pid: null }, [])).toMatchObject([
    { kind: "wrong", code: "tls_files_unreadable" },
  ]);
});
