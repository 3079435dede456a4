/** How the settings that Quorate prints make a client verify its server. */
import { dirname, resolve } from "node:path";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { postgresCertificates } from "../../config/postgres_tls.js";
import { exists } from "../../platform/exists.js";
import { CommandFailed, EXIT } from "../errors.js";

export const SSL_MODES = ["verify-full", "verify-ca", "prefer"] as const;

export interface VerificationOptions {
  readonly sslmode?: (typeof SSL_MODES)[number];
  readonly caFile?: string;
}

export interface Verification {
  readonly mode: "verify-full" | "verify-ca";
  /** The path on the client's host. */
  readonly caFile: string;
}

/**
 * Returns null if the client is not to verify the server, and keeps its own default.
 * @param isExempt whether the connection needs no TLS unless an option asks for it.
 */
export async function serverVerification(
  config: ClusterConfig,
  { sslmode, caFile }: VerificationOptions,
  isExempt = false,
): Promise<Verification | null> {
  if (sslmode === "prefer" && caFile !== undefined)
    throw new CommandFailed(EXIT.usage, "conflicting_arguments", "--ca-file cannot be used with --sslmode prefer.");
  const certificates = postgresCertificates(config);
  const isRequested = sslmode !== undefined || caFile !== undefined;
  if (sslmode === "prefer" || (!isRequested && (isExempt || certificates === null))) return null;
  const file = caFile ?? (certificates === "cluster" ? await clusterCaFile(config) : null);
  if (file !== null) return { mode: sslmode ?? "verify-full", caFile: file };
  throw new CommandFailed(
    EXIT.usage,
    "ca_file_required",
    `could not determine the CA of the server's certificate: with ${config.file}, PostgreSQL does not present ` +
      "that of `tls`",
    { hint: "specify the CA with --ca-file, or --sslmode prefer to leave the server unverified" },
  );
}

/**
 * The cluster's CA as this host has it: that of `tls`, or the one in the administrator's directory. Null without `tls`.
 * @throws CommandFailed if neither exists.
 */
export async function clusterCaFile({ file, nodes }: ClusterConfig): Promise<string | null> {
  const configured = nodes.flatMap(({ tls }) => tls?.ca ?? []);
  if (configured.length === 0) return null;
  const candidates = [...new Set(configured), resolve(dirname(file), "quorate-tls", "ca.crt")];
  // The client may be able to read what this user cannot.
  for (const path of candidates) if (await exists(path).catch(() => true)) return path;
  throw new CommandFailed(
    EXIT.usage,
    "ca_file_required",
    `could not find the CA of ${file} at ${candidates.join(" or ")}`,
    { hint: "specify its path with --ca-file, or the installed configuration with -c" },
  );
}
