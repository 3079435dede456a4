/** No node can renew an administrator's certificate. Where the CA's key is, a command needs no renewal. */
import { join } from "node:path";
import { expiryCode, validityOf } from "./expiry.js";
import { DISK_TLS_FILES } from "./files.js";
import { identityOf } from "./identity.js";
import { parseCertificates, readMaterial, type TlsMaterial, type TlsPaths } from "./material.js";

/** Long enough for `quorate status` not to warn. The key exists only in this process. */
const DAYS = 60;

/**
 * Issues a certificate in memory if the administrator's is about to expire or has expired.
 * @param dir the directory of `quorate tls init`.
 * @returns null if none is needed, or if the directory has no usable CA key. The caller then reports the expiry.
 */
export async function reissueAdministrator(dir: string, paths: TlsPaths, cluster: string): Promise<TlsMaterial | null> {
  const read = (path: string) =>
    DISK_TLS_FILES.read(path).then(
      ({ text }) => text,
      () => "",
    );
  const [leaf] = parseCertificates(await read(paths.cert));
  const nowMs = Date.now();
  if (leaf === undefined || identityOf(leaf.subjectAltName, cluster)?.kind !== "admin") return null;
  if (expiryCode(validityOf(leaf), nowMs) === null) return null;
  const authority = { cert: await read(join(dir, "ca.crt")), key: await read(join(dir, "ca.key")) };
  // Imported lazily, because the module is large.
  const { canIssue, issue } = await import("./authority.js");
  if (parseCertificates(authority.cert).length === 0 || !(await canIssue(authority.key))) return null;
  const { cert, key } = await issue(authority, { cluster, identity: { kind: "admin" }, hosts: [], days: DAYS, nowMs });
  const files = {
    read: async (path: string) =>
      path === paths.ca ? DISK_TLS_FILES.read(path) : { text: path === paths.key ? key : cert, uid: 0, mode: 0o600 },
  };
  const issued = await readMaterial(paths, { cluster, node: null, nowMs }, files);
  return issued.kind === "read" ? issued.material : null;
}
