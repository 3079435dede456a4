/** Finds what patroni.yml does not contain: the current dynamic configuration, pg_hba.conf and pg_ident.conf. */
import { closeSync, constants, existsSync, openSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isOnThisHost } from "../../../../config/hosts.js";
import { errorParts, hasCode } from "../../../../platform/errors.js";
import { chooseOsUser } from "../../../../platform/process/os_user.js";
import { asUser } from "../../../../platform/process/switch_user.js";
import { decodeUserText, InvalidEncoding, TRAILING_COMMENT } from "../../../../platform/user_text.js";
import { isSupported, unsupportedByPath, unsupportedText } from "../../../../postgres/versions.js";
import { type AccessFile, type AccessKind, accessFilePath, isGenerated } from "./access.js";
import { invalidInput, isTree, type PatroniDocument, parsePatroniText, valueAt } from "./documents.js";
import { EffectiveConfig } from "./effective.js";
import { readHostOf } from "./node.js";

/** Patroni's copy of the dynamic configuration, in the data directory. */
export const DYNAMIC_FILE = "patroni.dynamic.json";

export interface LocalConfig extends PatroniDocument {
  /** The working directory of Patroni, to which its paths are relative. */
  readonly cwd: string;
}

export interface SourceRequest {
  /** One for each node. */
  readonly locals: readonly LocalConfig[];
  readonly dynamic: PatroniDocument | null;
  readonly hba: AccessFile | null;
  /** The names and addresses of this host. Null if no file on it may be read. */
  readonly hosts: readonly string[] | null;
}

export interface DynamicSource {
  readonly source: "file" | "data_directory" | "bootstrap" | "none";
  readonly file: string | null;
}

export interface NodeSources {
  readonly config: EffectiveConfig;
  readonly dataDir: string | null;
  readonly configDir: string | null;
  /** Null if the version of PostgreSQL is supported or unknown. */
  readonly versionProblem: string | null;
  /** Null if Patroni's keys determine the rules, or the file was not found. */
  readonly files: Readonly<Record<AccessKind, AccessFile | null>>;
}

export async function readSources(request: SourceRequest): Promise<{ dynamic: DynamicSource; nodes: NodeSources[] }> {
  const located = request.locals.map((local) => locate(local, request.hosts));
  const { document, ...dynamic } = await findDynamic(request, located);
  const nodes: NodeSources[] = [];
  for (const { local, dataDir, configDir, localDataDir } of located) {
    const config = new EffectiveConfig(withoutDcs(local, dynamic.source !== "bootstrap"), document);
    const read = async (kind: AccessKind) => {
      const path = accessFilePath(kind, config, configDir);
      return localDataDir === null || path === null || isGenerated(kind, config, configDir)
        ? null
        : readServerFile(localDataDir, path);
    };
    nodes.push({
      config,
      dataDir,
      configDir,
      versionProblem: await versionProblem(config, localDataDir),
      files: { hba: request.hba ?? (await read("hba")), ident: await read("ident") },
    });
  }
  // The file of another node is more recent than bootstrap.pg_hba.
  const fileOf = ({ files, config, configDir }: NodeSources, kind: AccessKind) =>
    files[kind] ??
    (isGenerated(kind, config, configDir)
      ? null
      : (nodes.find((node) => node.files[kind] !== null)?.files[kind] ?? null));
  return {
    dynamic,
    nodes: nodes.map((node) => ({ ...node, files: { hba: fileOf(node, "hba"), ident: fileOf(node, "ident") } })),
  };
}

async function versionProblem(config: EffectiveConfig, dataDir: string | null): Promise<string | null> {
  const file = dataDir === null ? null : await readServerFile(dataDir, join(dataDir, "PG_VERSION"));
  const version = /^\d+(\.\d)?$/.exec(file?.text.trim() ?? "")?.[0];
  if (dataDir === null || version === undefined) return unsupportedByPath(config.text("postgresql.bin_dir") ?? "");
  return isSupported(Number(version)) ? null : unsupportedText(dataDir, version);
}

function locate(local: LocalConfig, hosts: SourceRequest["hosts"]) {
  const config = new EffectiveConfig(withoutDcs(local, false), { origin: local.origin, tree: {} });
  if (config.text("scope") === undefined)
    throw invalidInput(
      local.origin,
      "scope is missing",
      "specify patroni.yml, and the output of patronictl show-config with --dynamic. If PATRONI_SCOPE sets the " +
        "name, add it to a copy of the file",
    );
  const [dataDir = null, configDir = dataDir] = ["data_dir", "config_dir"].map((key) => {
    const path = config.text(`postgresql.${key}`);
    return path === undefined ? undefined : resolve(local.cwd, path);
  });
  // On another host, a directory with the same path belongs to another server.
  const isLocal = hosts !== null && dataDir !== null && isOnThisHost(readHostOf(config), hosts) && existsSync(dataDir);
  return { local, dataDir, configDir, localDataDir: isLocal ? dataDir : null };
}

async function findDynamic(
  { dynamic, locals }: SourceRequest,
  located: readonly { readonly localDataDir: string | null }[],
): Promise<DynamicSource & { readonly document: PatroniDocument }> {
  if (dynamic !== null) {
    if (valueAt(dynamic.tree, "bootstrap") !== undefined || valueAt(dynamic.tree, "restapi") !== undefined)
      throw invalidInput(
        dynamic.origin,
        "it is not a dynamic configuration",
        "specify the output of patronictl show-config",
      );
    return { source: "file", file: dynamic.origin, document: dynamic };
  }
  for (const { localDataDir: dir } of located) {
    const file = dir === null ? null : await readServerFile(dir, join(dir, DYNAMIC_FILE));
    if (file !== null)
      return { source: "data_directory", file: file.path, document: parsePatroniText(file.path, file.text) };
  }
  for (const { origin, tree } of locals) {
    const dcs = valueAt(tree, "bootstrap", "dcs") ?? null;
    if (isTree(dcs)) return { source: "bootstrap", file: origin, document: { origin, tree: dcs } };
    if (dcs !== null)
      throw invalidInput(origin, "bootstrap.dcs is not a map", "write `name: value` lines, indented below it");
  }
  return { source: "none", file: null, document: { origin: "", tree: {} } };
}

/** @param isSuperseded leaves a single key, so that the report lists the section. */
function withoutDcs({ origin, tree }: PatroniDocument, isSuperseded: boolean): PatroniDocument {
  if (!isTree(tree.bootstrap) || tree.bootstrap.dcs == null) return { origin, tree };
  const { dcs: _, ...rest } = tree.bootstrap;
  const { bootstrap: __, ...others } = tree;
  const bootstrap = isSuperseded ? { dcs: true, ...rest } : rest;
  return { origin, tree: Object.keys(bootstrap).length === 0 ? others : { ...tree, bootstrap } };
}

/**
 * Returns null if the file does not exist. Root reads as the owner of the data directory, who could have placed a
 * symbolic link or a FIFO at the path.
 */
async function readServerFile(dataDir: string, path: string): Promise<AccessFile | null> {
  const read = () => {
    const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      return { path, text: decodeUserText(readFileSync(file), { ignored: TRAILING_COMMENT }) };
    } finally {
      closeSync(file);
    }
  };
  try {
    return process.geteuid?.() === 0 ? asUser(await chooseOsUser({ dataDir }), read) : read();
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    if (error instanceof InvalidEncoding) throw invalidInput(path, error.reason, "save it as UTF-8");
    throw invalidInput(
      path,
      errorParts(error).reason,
      "run this command as the PostgreSQL OS user, who must be able to read the file",
    );
  }
}
