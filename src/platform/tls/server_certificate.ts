/** A certificate that only a server presents. Unlike a node's, it may come from any CA and needs no identity. */
import { errorMessage, hasCode } from "../errors.js";
import { DISK_TLS_FILES, type TlsFile } from "./files.js";
import {
  checkKeyPermissions,
  checkPrivateKey,
  checkValidityPeriod,
  checkWithOpenssl,
  parseCertificates,
  SERVER_AUTH,
  type TlsMaterial,
  type TlsPaths,
  type TlsProblem,
} from "./material.js";

export type ServerCertificate = Pick<TlsMaterial, "cert" | "key">;
export type ServerPaths = Pick<TlsPaths, "cert" | "key">;

/** Returns the first problem, if there is any. Both paths may name the same file. */
export async function readServerCertificate(
  paths: ServerPaths,
  nowMs: number,
): Promise<ServerCertificate | TlsProblem> {
  const problem = (file: keyof ServerPaths, { code, message }: Omit<TlsProblem, "file">): TlsProblem => ({
    file,
    code,
    message: `${paths[file]} ${message}`,
  });
  const read = (file: keyof ServerPaths): Promise<TlsFile | TlsProblem> =>
    DISK_TLS_FILES.read(paths[file]).catch((error: unknown) =>
      problem(file, {
        code: hasCode(error, "ENOENT") ? "file_missing" : "file_unreadable",
        message: `could not be read (${errorMessage(error)}); specify a file that PostgreSQL's OS user can read`,
      }),
    );
  const [cert, key] = [await read("cert"), await read("key")];
  if ("code" in cert) return cert;
  if ("code" in key) return key;
  const exposed = checkKeyPermissions(paths.key, key);
  if (exposed !== undefined) return { file: "key", code: "key_permissions", message: exposed };
  const [leaf] = parseCertificates(cert.text);
  if (leaf === undefined)
    return problem("cert", {
      code: "no_certificate",
      message: "is incomplete or invalid; specify a certificate file in PEM format",
    });
  const keyProblem = checkPrivateKey(leaf, key.text);
  if (keyProblem !== undefined) return problem("key", keyProblem);
  const [outdated] = checkValidityPeriod(leaf, nowMs);
  if (outdated !== undefined) return problem("cert", outdated);
  if ((leaf.keyUsage as readonly string[] | undefined)?.includes(SERVER_AUTH) === false)
    return problem("cert", {
      code: "wrong_key_usage",
      message: "is not a server certificate; issue it with the extended key usage serverAuth",
    });
  const pair = { cert: cert.text, key: key.text };
  const message = checkWithOpenssl(pair);
  return message === undefined ? pair : problem("cert", { code: "rejected_by_openssl", message });
}
