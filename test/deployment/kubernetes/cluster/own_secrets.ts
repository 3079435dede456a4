/** Secrets as a user would create them, with OpenSSL and without Quorate. */
import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "./commands.js";
import type { Release } from "./release.js";

export const OWN_SECRETS = {
  tls: "own-tls",
  witnessTls: "own-witness-tls",
  poolerTls: "own-pooler-tls",
  poolerAuth: "own-pooler-auth",
  superuser: "own-superuser",
  app: "own-app",
} as const;

const NEW_CERTIFICATE = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "365"];

export async function createOwnSecrets(release: Release): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-kubernetes-"));
  const [caCert, caKey, cert, key] = ["ca.crt", "ca.key", "tls.crt", "tls.key"].map((name) =>
    join(directory, name),
  ) as [string, string, string, string];
  const certificate = async (identity: string, ...services: ("pooler" | "rw" | "ro")[]) => {
    const names = [`URI:quorate://pg/${identity}`, ...services.map((name) => `DNS:${release.service(name).host}`)];
    const extensions = [
      "basicConstraints=CA:FALSE",
      "extendedKeyUsage=serverAuth,clientAuth",
      `subjectAltName=${names}`,
    ];
    const options = ["-subj", "/CN=pg", "-CA", caCert, "-CAkey", caKey, "-out", cert, "-keyout", key];
    await run(["openssl", ...NEW_CERTIFICATE, ...options, ...extensions.flatMap((text) => ["-addext", text])]);
    const read = (path: string) => readFile(path, "utf8");
    return { "ca.crt": await read(caCert), "tls.crt": await read(cert), "tls.key": await read(key) };
  };
  const newPassword = () => randomBytes(16).toString("hex");
  try {
    await run(["openssl", ...NEW_CERTIFICATE, "-subj", "/CN=Test CA", "-out", caCert, "-keyout", caKey]);
    const password = newPassword();
    const { host } = release.service("pooler");
    const secrets = {
      [OWN_SECRETS.tls]: await certificate("nodes", "rw", "ro"),
      [OWN_SECRETS.witnessTls]: await certificate("node/pg-witness-0"),
      [OWN_SECRETS.poolerTls]: await certificate("pooler", "pooler"),
      [OWN_SECRETS.poolerAuth]: { password, "userlist.txt": `"quorate_pooler" "${password}"\n` },
      [OWN_SECRETS.superuser]: { password: newPassword() },
      // The chart reads only the password. The other keys are for the writer.
      [OWN_SECRETS.app]: { password: newPassword(), username: "app", dbname: "app", host, port: "5432" },
    };
    await release.apply(
      ...Object.entries(secrets).map(([name, stringData]) => ({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name },
        stringData,
      })),
    );
  } finally {
    await rm(directory, { recursive: true });
  }
}
