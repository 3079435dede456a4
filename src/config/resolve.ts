import { dirname, join, resolve } from "node:path";
import { lookUp } from "../core/lookup.js";
import type { Policy } from "../core/ruleset/policy.js";
import { PRIORITY_DEFAULT, type RegionSettings } from "../core/ruleset/ruleset.js";
import type { TlsPaths } from "../platform/tls/material.js";
import type { ClusterConfig, NodeConfig, RejoinConfig } from "./cluster_config.js";
import { credentials } from "./cluster_config.js";
import { DETECT_DEFAULT_MS, deriveTimings } from "./derive.js";
import { sameAddress } from "./hosts.js";
import { resolveBackup, resolveMasking, resolveRepository } from "./resolve_backup.js";
import type { FileConfig, FileNode } from "./schema.js";

export const DEFAULT_PORT = 7432;
export const DEFAULT_POSTGRES_PORT = 5432;
export const DEFAULT_HTTP_PORT = 8008;
export const DEFAULT_SUPERUSER = "postgres";
export const DEFAULT_REPLICATION_USER = "quorate_replication";
/** Most of a 1 Gbit/s link, or a tenth of 10 Gbit/s. Cloning 1 TB takes three hours. */
export const DEFAULT_MAX_RATE_KB = 100 * 1024;
/** One at a time would finish the first clone sooner, but a new three-node cluster has two nodes to clone. */
export const DEFAULT_AT_ONCE = 2;
/** A total rather than a per-node limit, because all nodes that are down need the same WAL. */
export const DEFAULT_KEEP_WAL_KB = 4 * 1024 * 1024;
const DEFAULT_KEEP_LOG_KB = 64 * 1024;
const DEFAULT_PREWARM_RATE_KB = 32 * 1024;
/** The default of initdb. */
const DEFAULT_WAL_SEGMENT_KB = 16 * 1024;
const DATA_ROOT = "/var/lib/quorate";

export type RoleName = "superuser" | "replication";
/** Passwords by node and role. */
export type Passwords = ReadonlyMap<string, { readonly password: string; readonly file?: string }>;

export function passwordKey(id: string, role: RoleName): string {
  return `${id}/${role}`;
}

/** PostgreSQL spells booleans as on and off. */
export function settingText(value: string | number | boolean): string {
  if (typeof value === "boolean") return value ? "on" : "off";
  return String(value);
}

function settingTexts(settings: Readonly<Record<string, string | number | boolean>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, settingText(value)]));
}

function nodeKeysOf({ postgres = {} }: FileNode): readonly string[] {
  const lists = Object.keys(postgres).filter((key) => key === "hba" || key === "ident");
  return [...lists, ...Object.keys(postgres.settings ?? {}).map((name) => `settings.${name}`)].sort();
}

/** Relative paths are relative to the configuration file, not to the working directory. */
export function resolvePath(file: string, path: string): string {
  return resolve(dirname(resolve(file)), path);
}

export function dataDirOf(file: string, top: FileConfig, node: FileNode, id: string): string {
  const configured = node.data_dir ?? top.data_dir;
  return configured === undefined ? join(DATA_ROOT, top.cluster ?? "", id) : resolvePath(file, configured);
}

/** Null unless all three files are set, in the node or at the top level. */
function tlsOf(file: string, top: FileConfig, node: FileNode): TlsPaths | null {
  const { ca, cert, key } = { ...top.tls, ...node.tls };
  if (ca === undefined || cert === undefined || key === undefined) return null;
  return { ca: resolvePath(file, ca), cert: resolvePath(file, cert), key: resolvePath(file, key) };
}

/** Resolves one node's values. Node-level keys override top-level keys, which override the defaults. */
export function resolveNode(file: string, top: FileConfig, id: string, passwords: Passwords): NodeConfig {
  const node = lookUp(top.nodes, id) ?? {};
  const role = (name: RoleName, fallback: string) => {
    const user = node.postgres?.[name]?.user ?? top.postgres?.[name]?.user ?? fallback;
    const read = passwords.get(passwordKey(id, name));
    return credentials(user, read?.password ?? null, read?.file);
  };
  const postgresDataDir = node.postgres?.data_dir ?? top.postgres?.data_dir;
  const { backup, restore_from, masking, cluster = "" }: FileConfig = node.witness === true ? {} : top;
  const absolute = (path: string) => resolvePath(file, path);
  return {
    id,
    host: node.host ?? "",
    port: node.port ?? top.port ?? DEFAULT_PORT,
    data_dir: dataDirOf(file, top, node, id),
    labels: node.labels ?? {},
    observer: node.observer ?? false,
    lead: node.witness !== true && (node.lead ?? true),
    witness: node.witness ?? false,
    priority: node.priority ?? PRIORITY_DEFAULT,
    postgres: {
      port: node.postgres?.port ?? top.postgres?.port ?? DEFAULT_POSTGRES_PORT,
      upgrade_bin_dir: node.postgres?.upgrade_bin_dir ?? top.postgres?.upgrade_bin_dir,
      bin_dir: node.postgres?.bin_dir ?? top.postgres?.bin_dir ?? null,
      data_dir: postgresDataDir === undefined ? null : resolvePath(file, postgresDataDir),
      wal_segment_kb: node.postgres?.wal_segment_size ?? top.postgres?.wal_segment_size ?? DEFAULT_WAL_SEGMENT_KB,
      locale: node.postgres?.locale ?? top.postgres?.locale ?? null,
      settings: settingTexts({ ...top.postgres?.settings, ...node.postgres?.settings }),
      hba: node.postgres?.hba ?? top.postgres?.hba ?? [],
      ident: node.postgres?.ident ?? top.postgres?.ident ?? [],
      socket_dirs: node.postgres?.socket_dirs ?? top.postgres?.socket_dirs ?? [],
      commit_guard: node.postgres?.commit_guard ?? top.postgres?.commit_guard ?? null,
      allow_cluster_wide: node.postgres?.allow_cluster_wide ?? top.postgres?.allow_cluster_wide ?? [],
      analyze_after_promotion: node.postgres?.analyze_after_promotion ?? top.postgres?.analyze_after_promotion ?? true,
      prewarm_rate_kb_per_s: resolvePrewarmRate({ ...top.postgres, ...node.postgres }),
      node_keys: nodeKeysOf(node),
      superuser: role("superuser", DEFAULT_SUPERUSER),
      replication: role("replication", DEFAULT_REPLICATION_USER),
    },
    http: { ...httpOf(file, top, node), port: httpPort(top, id) },
    tls: tlsOf(file, top, node),
    rejoin: rejoinOf(top, node),
    backup: backup && resolveBackup(backup, cluster, absolute),
    restore_from: restore_from && resolveRepository(restore_from, cluster, absolute),
    masking: masking && resolveMasking(masking, absolute),
    timings: deriveTimings(
      node.timings?.detect ?? top.timings?.detect ?? DETECT_DEFAULT_MS,
      node.timings?.suspend_limit ?? top.timings?.suspend_limit,
    ),
    callbacks: {
      on_role_change: node.callbacks?.on_role_change ?? top.callbacks?.on_role_change ?? null,
      on_start: node.callbacks?.on_start ?? top.callbacks?.on_start ?? null,
      on_stop: node.callbacks?.on_stop ?? top.callbacks?.on_stop ?? null,
    },
    log: {
      level: node.log?.level ?? top.log?.level ?? "info",
      postgres_kb: node.log?.postgres ?? top.log?.postgres ?? DEFAULT_KEEP_LOG_KB,
    },
  };
}

function httpOf(file: string, top: FileConfig, node: FileNode): Omit<NodeConfig["http"], "port"> {
  const { host = null, https = "disabled", cert, key } = { ...top.http, ...node.http };
  const absolute = (path?: string) => (path === undefined || https === "disabled" ? null : resolvePath(file, path));
  return { host, https, cert: absolute(cert), key: absolute(key) };
}

function rejoinOf(top: FileConfig, node: FileNode): RejoinConfig {
  const {
    max_rate = DEFAULT_MAX_RATE_KB,
    at_once = DEFAULT_AT_ONCE,
    keep_wal,
    truncate = true,
  } = { ...top.rejoin, ...node.rejoin };
  return { max_rate_kb_per_s: max_rate, at_once, keep_wal_kb: keep_wal ?? DEFAULT_KEEP_WAL_KB, truncate };
}

/**
 * Null if several nodes at one address would use the default port, because a health check could reach the wrong node.
 */
function httpPort(top: FileConfig, id: string): number | null {
  const { [id]: self, ...others } = top.nodes ?? {};
  const configured = self?.http?.port ?? top.http?.port;
  if (configured !== undefined) return configured;
  const colocated = Object.values(others).filter(({ host }) => sameAddress(host ?? "", self?.host ?? ""));
  return colocated.some(({ http }) => http?.port === undefined) ? null : DEFAULT_HTTP_PORT;
}

function resolveAutomatic({
  reload = false,
  membership = false,
  zone = false,
  shrink_to_single_node,
}: FileConfig["automatic"] = {}) {
  return reload || membership || zone ? { reload, membership, zone, shrink_to_single_node } : undefined;
}

export function resolveRegions({
  home,
  failover = "automatic",
}: FileConfig["regions"] = {}): RegionSettings | undefined {
  return home === undefined ? undefined : { home, failover };
}

export function resolveCluster(file: string, top: FileConfig, policy: Policy, passwords: Passwords): ClusterConfig {
  return {
    cluster: top.cluster ?? "",
    nodes: Object.keys(top.nodes ?? {})
      .sort()
      .map((id) => resolveNode(file, top, id, passwords)),
    shared: {
      settings: settingTexts(top.postgres?.settings),
      hba: top.postgres?.hba ?? null,
      ident: top.postgres?.ident ?? null,
    },
    policy,
    regions: resolveRegions(top.regions),
    insecure: top.insecure ?? false,
    founded: top.founded ?? false,
    adopt: top.adopt ?? false,
    declaredNew: top.founded === false,
    automatic: resolveAutomatic(top.automatic),
    kubernetes: top.kubernetes && {
      service: top.kubernetes.service ?? "",
      config_map: top.kubernetes.config_map ?? "",
      bootstrap_config_map: top.kubernetes.bootstrap_config_map ?? "",
    },
    timings: deriveTimings(top.timings?.detect ?? DETECT_DEFAULT_MS, top.timings?.suspend_limit),
    file,
  };
}

function resolvePrewarmRate({ prewarm_rate = DEFAULT_PREWARM_RATE_KB }: NonNullable<FileNode["postgres"]>) {
  return prewarm_rate;
}
