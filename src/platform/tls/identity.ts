/**
 * The identity in a certificate is a URI among its subject alternative names: `quorate://shop/node/n1` for a node,
 * `quorate://shop/nodes` for any node, `quorate://shop/admin` for an administrator, and `quorate://shop/pooler` for a
 * pooler agent, which runs on application hosts. The URI includes the cluster name, so one CA can serve several
 * clusters. Host names are ignored, so a node can change its address and keep its certificate.
 */
export type Identity =
  | { readonly kind: "node"; readonly node: string }
  /** For nodes that cannot keep their keys from each other, such as the pods of a StatefulSet. */
  | { readonly kind: "nodes" }
  | { readonly kind: "admin" }
  | { readonly kind: "pooler" };

export function uriOf(cluster: string, identity: Identity): string {
  return identity.kind === "node"
    ? `quorate://${cluster}/node/${identity.node}`
    : `quorate://${cluster}/${identity.kind}`;
}

/**
 * Matches one entry of the list as Node.js formats it: `URI:quorate://shop/node/n1, DNS:db1`. A value that contains a
 * comma or a quote is formatted as a JSON string, so one name cannot appear to be two.
 */
const NAME = /([A-Za-z][A-Za-z ]*):("(?:[^"\\]|\\.)*"|[^",]*)(?:, |$)/y;

/** Returns the URIs in a `subjectAltName`, or none if any part of it cannot be parsed. */
export function urisOf(subjectAltName: string | undefined): readonly string[] {
  const text = subjectAltName ?? "";
  const uris: string[] = [];
  NAME.lastIndex = 0;
  while (NAME.lastIndex < text.length) {
    const [, kind, value] = NAME.exec(text) ?? [];
    if (kind === undefined || value === undefined) return [];
    if (kind === "URI" && !value.startsWith('"')) uris.push(value);
  }
  return uris;
}

/** Returns null unless the certificate has exactly one identity for this cluster. */
export function identityOf(subjectAltName: string | undefined, cluster: string): Identity | null {
  const prefix = `quorate://${cluster}/`;
  const [uri, another] = urisOf(subjectAltName).filter((name) => name.startsWith(prefix));
  if (uri === undefined || another !== undefined) return null;
  return parseIdentity(uri.slice(prefix.length));
}

/** Parses the part of the URI after the cluster name, such as `node/n1`. */
export function parseIdentity(path: string): Identity | null {
  if (path === "nodes" || path === "admin" || path === "pooler") return { kind: path };
  const node = /^node\/([A-Za-z][A-Za-z0-9_.-]{0,39})$/.exec(path)?.[1];
  return node === undefined ? null : { kind: "node", node };
}

/**
 * Describes why a certificate does not belong to this cluster, as a phrase that follows "the certificate". Undefined if
 * it does.
 */
export function describeClusterMismatch(subjectAltName: string | undefined, cluster: string): string | undefined {
  if (identityOf(subjectAltName, cluster) !== null) return undefined;
  const actualNames = subjectAltName === undefined || subjectAltName === "" ? "none" : subjectAltName;
  return (
    `does not identify a member of cluster ${cluster} (expected exactly one subject alternative name such as ` +
    `${uriOf(cluster, { kind: "node", node: "NODE" })}, found ${actualNames})`
  );
}

/**
 * Describes why a certificate does not belong to this node, as a phrase that follows "the certificate". Undefined if it
 * does.
 */
export function describeNodeMismatch(
  subjectAltName: string | undefined,
  cluster: string,
  node: string,
): string | undefined {
  const identity = identityOf(subjectAltName, cluster);
  if (identity === null) return describeClusterMismatch(subjectAltName, cluster);
  if (identity.kind === "nodes") return undefined;
  if (identity.kind === "admin") return `was issued to an administrator, not to node ${node}`;
  if (identity.kind === "pooler") return `was issued to a pooler, not to node ${node}`;
  return identity.node === node ? undefined : `was issued to node ${identity.node}, not to node ${node}`;
}
