import { constants, existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type NodeConfig, type PostgresConfig, postgresDirOf } from "../../config/cluster_config.js";
import { effectivePostgres } from "../../config/cluster_settings.js";
import { lookUp } from "../../core/lookup.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readServerCertificate } from "../../platform/tls/server_certificate.js";
import { checkHost } from "../../postgres/backup_repository/host_check.js";
import { InvalidBinDir, NoBinaries } from "../../postgres/binaries/binaries.js";
import { findReattachablePostmaster } from "../../postgres/server/postmaster_record.js";
import { type Refusal, validateConfiguration } from "../../postgres/validation/validate_configuration.js";
import { SUPPORTED_MAJORS } from "../../postgres/versions.js";
import { resolveUserAndBinaries } from "../../sidecar/node/privileges/command.js";
import { canOpenAs, findUnreadableFiles, resolveNodeUser } from "../../sidecar/node/privileges/node_user.js";
import { buildStartOptions } from "../../sidecar/node/start_options.js";
import { readSettingsCache } from "../settings/cache.js";

/** Receives the parameters and rules that need files which only a clone brings. */
type OnUnchecked = ((names: readonly string[]) => void) | undefined;

type Purpose =
  /** Validates the values with which a sidecar would start. */
  | { readonly kind: "start"; readonly onUnchecked?: OnUnchecked }
  /** Also validates the values that cluster-wide settings override. `quorate config apply` would use them. */
  | { readonly kind: "whole_file"; readonly onUnchecked?: OnUnchecked }
  /** Validates a configuration that is to replace `running`. */
  | { readonly kind: "reload"; readonly running: NodeConfig };

/**
 * Validates a node's configuration on this host: first that a sidecar started as root can read the TLS files, then that
 * PostgreSQL accepts the settings, combined with the cluster-wide ones that the node has cached.
 * On a data node, permanently drops root privileges, if any.
 * @throws if no PostgreSQL binaries are available.
 */
export async function validateNode(node: NodeConfig, purpose: Purpose): Promise<readonly Refusal[]> {
  const running = purpose.kind === "reload" ? purpose.running : undefined;
  const onUnchecked = purpose.kind === "reload" ? undefined : purpose.onUnchecked;
  const unreadable = [...(await checkTlsFileAccess(node)), ...(await checkHttpsFiles(node, running))];
  // A witness host may have no PostgreSQL.
  if (unreadable.length > 0 || node.witness) return unreadable;
  const installation = await resolveUserAndBinaries(node).catch(refuseUnsupportedVersion);
  if ("code" in installation) return [installation];
  const { user, binaries } = installation;
  const directories = { dataDir: postgresDirOf(node), stateDir: join(node.data_dir, "state") };
  // A sidecar whose cache is damaged reports that itself, and fetches the settings again.
  const { version } = await readSettingsCache(directories);
  const postgres = effectivePostgres(node, version?.document ?? null);
  const validate = (block: PostgresConfig) =>
    validateConfiguration(
      buildStartOptions({ ...node, postgres: block }, { binaries: () => binaries, user, ...directories }),
      onUnchecked,
    );
  const inEffect = await validate(postgres);
  const inFile = inEffect.length === 0 && purpose.kind === "whole_file" && version !== null;
  const refused = inFile ? await validate(node.postgres) : inEffect;
  const settings = refused.map((each) =>
    version === null || inFile || valueAt(postgres, each.key) === valueAt(node.postgres, each.key)
      ? { ...each, key: ["postgres", ...each.key] }
      : {
          ...each,
          key: ["postgres"],
          next: `the value is from settings version ${version.version}; change it with quorate config edit`,
        },
  );
  return [...settings, ...(await checkBackupTools(node, user, binaries.major, running))];
}

function refuseUnsupportedVersion(error: unknown): Refusal {
  if (!(error instanceof NoBinaries && error.unsupported)) throw error;
  const next = `use PostgreSQL ${SUPPORTED_MAJORS}`;
  if (error instanceof InvalidBinDir)
    return { code: error.code, text: error.problem, next, key: ["postgres", "bin_dir"] };
  return { code: error.code, text: error.reason, next, key: ["postgres"] };
}

/** Skips a section that is already in use: an outage of the repository must not block a change of other keys. */
export async function checkBackupTools(
  node: NodeConfig,
  user: OsUser,
  major: number,
  running?: NodeConfig,
): Promise<readonly Refusal[]> {
  const refusals: Refusal[] = [];
  const inUse = repositorySections(running);
  for (const [index, { path, config, access }] of repositorySections(node).entries()) {
    if (config === undefined || isDeepStrictEqual(config, inUse[index]?.config)) continue;
    for (const { key, code, reason: text, hint } of await checkHost(config, { user, major, access })) {
      const next = hint ?? "check the installation of the tool";
      refusals.push({ code, text, next, key: [...path, ...key] });
    }
  }
  return refusals;
}

function repositorySections({ backup, restore_from }: Pick<NodeConfig, "backup" | "restore_from"> = {}) {
  return [
    { path: ["backup"], config: backup && { ...backup, repo: 1 as const, second: undefined }, access: "write" },
    { path: ["backup", "second"], config: backup?.second, access: "write" },
    { path: ["restore_from"], config: restore_from, access: "read" },
  ] as const;
}

function valueAt(postgres: PostgresConfig, [block, name]: Refusal["key"]): unknown {
  if (block === "hba" || block === "ident") return postgres[block];
  return lookUp(postgres.settings, String(name));
}

/** Skips files that are already in use: a failed renewal must not block other changes, or the return to plain HTTP. */
async function checkHttpsFiles(node: NodeConfig, running?: NodeConfig): Promise<readonly Refusal[]> {
  const { cert, key } = node.http;
  const isInUse = running?.http.cert === cert && running.http.key === key;
  const endsPlainHttp = node.http.https === "required" && running?.http.https !== "required";
  if (cert === null || key === null || (isInUse && !endsPlainHttp)) return [];
  const read = await readServerCertificate({ cert, key }, Date.now());
  if ("code" in read) {
    const hintAt = read.message.lastIndexOf("; ");
    const [text, next] = [read.message.slice(0, hintAt), read.message.slice(hintAt + 2)];
    return [{ code: read.code, text, next, key: ["http", read.file] }];
  }
  if (process.geteuid?.() !== 0) return [];
  const user = await resolveNodeUser(node);
  return Object.entries({ cert, key })
    .filter(([, path]) => !canOpenAs(path, constants.O_RDONLY, user))
    .map(([name, path]) => ({
      code: "file_unreadable",
      text: `sidecar user ${user.name} cannot read ${path}`,
      next: "grant that user access to the file and its directories",
      key: ["http", name],
    }));
}

async function checkTlsFileAccess(node: NodeConfig): Promise<readonly Refusal[]> {
  if (process.geteuid?.() !== 0 || node.tls === null) return [];
  // A node that has never been started can run as any user, depending on its unit.
  if (!existsSync(join(node.data_dir, "state"))) return [];
  const unreadable = await findUnreadableFiles(node.tls, await resolveNodeUser(node));
  return unreadable.flatMap(({ name, problem }) => (problem === null ? [] : [{ ...problem, key: ["tls", name] }]));
}

/**
 * Returns why the next sidecar would restart the running PostgreSQL server, or null if it would not. On a data node,
 * permanently drops root privileges, if any.
 */
export async function postgresRestartReason(node: NodeConfig): Promise<string | null> {
  if (node.witness) return null;
  const { user, binaries } = await resolveUserAndBinaries(node);
  const directories = { dataDir: postgresDirOf(node), stateDir: join(node.data_dir, "state") };
  const postmaster = await findReattachablePostmaster(
    buildStartOptions(node, { binaries: () => binaries, user, ...directories }),
  );
  return typeof postmaster === "string" ? postmaster : null;
}
