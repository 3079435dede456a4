import { CHECK_TLS_SECRET, inKubernetes } from "../platform/deployment.js";
import { describeExpiryOf } from "../platform/tls/expiry.js";
import { coversHost, parseCertificates, readMaterial } from "../platform/tls/material.js";
import { ReleaseKeys } from "../platform/tls/release_keys.js";
import { type CheckInput, isNodeKeyRejected } from "./check_input.js";
import { isOnThisHost } from "./hosts.js";
import type { Problem } from "./problems.js";
import { releaseKeyPaths } from "./release_key_paths.js";
import { nodeKeyPath } from "./source.js";

const KEYS = ["ca", "cert", "key"] as const;

/** Whether `tls` is set anywhere in the file. If so, it must be set for all nodes. */
export function configuresTls({ source, nodes }: Pick<CheckInput, "source" | "nodes">): boolean {
  return source.has(["tls"]) || nodes.some(({ id }) => source.has(["nodes", id, "tls"]));
}

/** TLS must be enabled on all nodes or on none, because a node with TLS cannot communicate with one without. */
export function checkTls(input: CheckInput): readonly Problem[] {
  const { source, file, nodes } = input;
  if (!configuresTls({ source, nodes })) return [];
  const problems: Problem[] = [];
  if (file.insecure === true) {
    problems.push(source.problem(["insecure"], "conflicts with `tls`, which would be ignored; remove one of the two"));
  }
  for (const { id } of nodes) {
    const missing = KEYS.filter((key) => !source.has(["tls", key]) && !source.has(["nodes", id, "tls", key]));
    if (missing.length === 0 || isNodeKeyRejected(input, id, ["tls"])) continue;
    const message =
      `${id} is missing ${missing.map((key) => `tls.${key}`).join(", ")}; set the path inside ${id}, or at the top ` +
      "level for all nodes";
    problems.push(source.problem(nodeKeyPath(source, id, ["tls"]), message));
  }
  return problems;
}

export function checkHttps(input: CheckInput): readonly Problem[] {
  const { source, nodes } = input;
  return nodes.flatMap(({ id, http }) => {
    if (isNodeKeyRejected(input, id, ["http"])) return [];
    const has = (key: string) => source.has(["http", key]) || source.has(["nodes", id, "http", key]);
    const at = (key: string, message: string) => [source.problem(nodeKeyPath(source, id, ["http", key]), message)];
    if (has("cert") !== has("key"))
      return at(has("cert") ? "cert" : "key", `${id} has only one of http.cert and http.key; set both`);
    if (has("cert") && !has("https"))
      return at("cert", `${id} would not use this certificate; set http.https to optional or required`);
    if (http.https !== "disabled" && !has("cert") && !configuresTls(input))
      return at("https", `${id} has no certificate for HTTPS; set http.cert and http.key, or tls`);
    return [];
  });
}

export interface CertificateCheckResult {
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];
}

/**
 * Verifies local certificates as a peer would: those of `node`, or else of every node whose host is in `localHosts`.
 */
export async function checkCertificates(
  { source, file, nodes }: CheckInput,
  node: string | undefined,
  localHosts: readonly string[],
): Promise<CertificateCheckResult> {
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  // A certificate contains the cluster name, so it cannot be verified without one.
  if (file.cluster === undefined) return { problems, warnings };
  const nowMs = Date.now();
  const localNodes = nodes.filter(({ id, host }) =>
    node === undefined ? isOnThisHost(host, localHosts) : id === node,
  );
  for (const local of localHosts.length === 0 && node === undefined ? [] : localNodes) {
    const { id, tls, host, witness } = local;
    if (tls === null) continue;
    const at = (key: (typeof KEYS)[number]) => nodeKeyPath(source, id, ["tls", key]);
    const releaseKeys = new ReleaseKeys(releaseKeyPaths({ file: source.file, cluster: file.cluster }, local));
    const read = await readMaterial(tls, { cluster: file.cluster, node: id, nowMs, releaseKeys });
    if (read.kind === "refused") {
      for (const { file: key, message } of read.problems) problems.push(source.problem(at(key), message));
      continue;
    }
    const expiry = describeExpiryOf(read.material, nowMs);
    if (expiry !== null) warnings.push(source.problem(at("cert"), `the certificate of ${id} ${expiry}; renew it`));
    const [leaf] = parseCertificates(read.material.cert);
    // Only a certificate from `quorate tls init` is certain to be meant for this host.
    if (!witness && read.material.renewals !== undefined && leaf !== undefined && !coversHost(leaf, host)) {
      const hint = inKubernetes()
        ? CHECK_TLS_SECRET
        : "run `quorate tls init` with this configuration, and install the new files";
      const message = `the certificate of ${id} is not valid for ${host}, so clients with sslmode=verify-full reject it; ${hint}`;
      warnings.push(source.problem(at("cert"), message));
    }
  }
  return { problems, warnings };
}
