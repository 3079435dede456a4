/** Translates the configuration of the Patroni that manages a server, for `quorate adopt --plan`. */

import { readdir, readlink, realpath } from "node:fs/promises";
import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { hasPublicCode } from "../../../../core/failure.js";
import { readArguments } from "../../../../platform/process/titles.js";
import { REJECT_ALL } from "../../../../postgres/hba_lines.js";
import { type ImportedCluster, importCluster } from "./cluster.js";
import { invalidInput, parsePatroniText, readLocalConfig, valueAt } from "./documents.js";
import { nodeName, pathKey, type Values } from "./node.js";
import { DYNAMIC_FILE, type LocalConfig } from "./sources.js";

export interface ManagedServer {
  /** `cluster_name`, which Patroni sets to its scope. */
  readonly cluster: string;
  readonly host: string;
  readonly port: number;
  /** The content of `patroni.dynamic.json`, if the file exists. */
  readonly dynamic: string | null;
  /** Patroni connects each standby with its member name as `application_name`. */
  readonly standbys: readonly { readonly name: string; readonly host: string }[];
}

const PATRONI_DIR = "/etc/patroni";
/** The keys that the server determines, in Patroni's configuration and in quorate.yaml. */
const SERVER_KEYS = /^(postgresql\.(parameters|pg_hba|pg_ident|custom_conf)|bootstrap\.pg_hba)(\.|$)/;
const SERVER_PATHS = /^\["postgres","(settings|hba|ident|socket_dirs|port|data_dir)"/;
const SERVER_WARNINGS = /^(hba_|ident_|socket_missing|secret_omitted|too_few_nodes)/;

/** Finds the configuration that names this data directory: that of a running Patroni, or one in a usual location. */
export async function findLocalConfig(dataDir: string): Promise<LocalConfig | null> {
  const real = (path: string) => realpath(path).catch(() => path);
  const usual = (await readdir(PATRONI_DIR).catch(() => [])).filter((name) => /\.ya?ml$/.test(name));
  const paths = [...usual.map((name) => join(PATRONI_DIR, name)), "/etc/patroni.yml"];
  for (const { path, cwd } of [...(await runningConfigs()), ...paths.map((path) => ({ path, cwd: "/" }))]) {
    // A file that this user cannot read or parse is not the one that Patroni uses, since it runs as the same user.
    const local = await readLocalConfig(path).catch((error: unknown) => {
      if (hasPublicCode(error)) return null;
      throw error;
    });
    const named = local && valueAt(local.tree, "postgresql", "data_dir");
    if (local !== null && typeof named === "string" && (await real(resolve(cwd, named))) === (await real(dataDir)))
      return { ...local, cwd };
  }
  return null;
}

/** Only this user's processes reveal their working directory, so another user cannot supply a configuration. */
async function runningConfigs(): Promise<readonly { readonly path: string; readonly cwd: string }[]> {
  const found = [];
  for (const pid of (await readdir("/proc").catch(() => [])).filter((name) => /^\d+$/.test(name))) {
    const args = (await readArguments(Number(pid)))?.filter((arg) => arg !== "") ?? [];
    const at = args.slice(0, 3).findIndex((arg) => /(^|\/)patroni(\.py)?$/.test(arg));
    const path = at === -1 ? undefined : args.slice(at + 1).find((arg) => !arg.startsWith("-"));
    const cwd = path === undefined ? null : await readlink(`/proc/${pid}/cwd`).catch(() => null);
    if (path !== undefined && cwd !== null) found.push({ path: resolve(cwd, path), cwd });
  }
  return found;
}

/** @param locals the first describes the server. Without any, only the dynamic configuration is translated. */
export async function importManaged(server: ManagedServer, locals: readonly LocalConfig[]): Promise<ImportedCluster> {
  const { cluster, host, port, dynamic, standbys } = server;
  const free = Array.from({ length: standbys.length + 1 }, (_, i) => `n${i + 1}`);
  const name = free.find((id) => standbys.every((standby) => standby.name !== id)) ?? "";
  const tree = { scope: cluster, name, postgresql: { connect_address: `${host}:${port}` } };
  const [first = { origin: DYNAMIC_FILE, tree, cwd: "/" }, ...others] = locals;
  const named = [first, ...others].map((local) => local.tree.name ?? valueAt(local.tree, "postgresql", "name"));
  const added = new Map(
    standbys.filter(({ name }) => !named.includes(name)).map(({ name, host }) => [nodeName(name), host]),
  );
  const imported = await importCluster({
    locals: [first, ...others],
    dynamic: dynamic === null ? null : parsePatroniText(DYNAMIC_FILE, dynamic),
    hba: null,
    hosts: null,
    added: [...added].map(([id, host]) => ({ id, host, witness: false })),
  });
  if (first.tree.scope !== cluster || imported.nodes[0]?.shared.get(pathKey("postgres", "port")) !== port)
    throw invalidInput(first.origin, "its scope or port is not the server's", "specify the file of this server first");
  const unread = [...(locals.length === 0 ? [name] : []), ...added.keys()];
  const text = `The Patroni files of ${unread.join(", ")} were not read, so their tags and other local keys are missing. Specify each node's file with --patroni.`;
  return {
    ...imported,
    keys: imported.keys.filter(({ key, status }) => status !== "carried_over" && !SERVER_KEYS.test(key)),
    warnings: [
      ...(unread.length === 0 ? [] : [{ code: "files_missing", text }]),
      ...imported.warnings.filter(({ code }) => !SERVER_WARNINGS.test(code)),
    ],
  };
}

/**
 * Replaces what Patroni's files imply for the first node by what its server uses. Another node keeps only the values
 * in which its file differs from the first.
 * @param postgres the `postgres` block of quorate.yaml for the server.
 */
export function withServerValues(
  imported: ImportedCluster,
  { settings, superuser, ...rest }: ServerValues,
): ImportedCluster {
  const server: Values = new Map<string, unknown>([
    ...Object.entries({ ...rest, hba: rest.hba.length === 0 ? [REJECT_ALL] : rest.hba })
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [pathKey("postgres", key), value] as const),
    ...(superuser === undefined ? [] : [[pathKey("postgres", "superuser", "user"), superuser.user] as const]),
    ...Object.entries(settings).map(([name, value]) => [pathKey("postgres", "settings", name), value] as const),
  ]);
  const first = imported.nodes[0]?.shared;
  const nodes = imported.nodes.map((node) => {
    const kept = [...node.shared].filter(
      ([path, value]) => !SERVER_PATHS.test(path) || !isDeepStrictEqual(value, first?.get(path)),
    );
    return { ...node, shared: new Map([...server, ...kept]) };
  });
  return { ...imported, nodes };
}

interface ServerValues {
  readonly settings: Readonly<Record<string, string>>;
  readonly hba: readonly string[];
  readonly superuser?: { readonly user: string } | undefined;
}
