/** A backup repository for a test cluster, in a directory, on an S3 server, or behind shell commands. */

import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestOptions } from "vitest";
import { parseDocument } from "yaml";
import { loadConfig } from "../../../../../src/config/load.js";
import { hasPublicCode } from "../../../../../src/core/failure.js";
import { chooseOsUser, chownToUser } from "../../../../../src/platform/process/os_user.js";
import { checkBackrest } from "../../../../../src/postgres/backup_repository/pgbackrest/cli.js";
import type { Repository } from "../../../../../src/postgres/backup_repository/repository.js";
import { makePrivateDirectory } from "../../../../../src/postgres/backup_repository/tool_files.js";
import type { Binaries } from "../../../../../src/postgres/binaries/binaries.js";
import { repositoriesOf } from "../../../../../src/sidecar/node/repositories.js";
import { firstSkip, skipUnless } from "../../../../support/runner/skip.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../../../harness/cluster.js";
import { findMinio, type S3Server, startS3Server } from "../../../harness/s3_server.js";
import { waitFor } from "../../../harness/waiting.js";

export type RepositoryKind = "directory" | "s3" | "commands";
type Section = Readonly<Record<string, unknown>>;

/** Options for `describe` or `test`. */
export async function needsRepository(kind: RepositoryKind, binaries?: Binaries): Promise<TestOptions> {
  const { major, binDir } = binaries ?? (await clusterBinaries());
  if (kind === "commands") return skipUnless(existsSync(join(binDir, "pg_basebackup")), "needs pg_basebackup");
  const refusal = await checkBackrest(major, await chooseOsUser({}), AbortSignal.timeout(HEAL_MS)).then(
    () => null,
    (error: unknown) => {
      if (!hasPublicCode(error)) throw error;
      return error.code;
    },
  );
  return firstSkip(
    skipUnless(refusal !== "backup_tool_missing", "pgBackRest is not installed"),
    skipUnless(refusal !== "backup_tool_too_old", "the installed pgBackRest does not support this PostgreSQL"),
    skipUnless(kind !== "s3" || findMinio() !== null, "MinIO is not installed"),
  );
}

export interface Storage {
  /** The keys that `backup` and `restore_from` have in common, except `stanza`. */
  readonly section: Section;
  /** Contains the repository, or the S3 server's files. */
  readonly directory: string;
  readonly s3: S3Server | null;
}

/** The caller stops the S3 server. */
export async function createStorage(directory: string, kind: RepositoryKind, binaries?: Binaries): Promise<Storage> {
  await mkdir(directory, { mode: 0o755 });
  await chownToUser(await chooseOsUser({}), directory);
  if (kind === "commands")
    return { section: { tool: "command", commands: await commandsFor(directory, binaries) }, directory, s3: null };
  const s3 = kind === "s3" ? await startS3Server(directory) : null;
  const repository = s3 === null ? { path: directory } : { s3: s3.section };
  // Bundles save the sync of a thousand small files.
  const options = { "compress-type": "lz4", "repo1-bundle": "y" };
  return { section: { tool: "pgbackrest", repository, options }, directory, s3 };
}

async function commandsFor(directory: string, binaries?: Binaries): Promise<Section> {
  const [wal, base] = [join(directory, "wal"), join(directory, "base")];
  for (const path of [wal, base]) await makePrivateDirectory(path, await chooseOsUser({}));
  const basebackup = join((binaries ?? (await clusterBinaries())).binDir, "pg_basebackup");
  const below = (variable: string) => `awk -v keep="$${variable}" '!/history/ && $0 "" < keep ""'`;
  return {
    archive: `if test -f ${wal}/%f; then cmp %p ${wal}/%f; else t=${directory}/%f.$$ && cp %p $t && mv $t ${wal}/%f; fi`,
    fetch: `test -d ${wal} || exit 2; test -f ${wal}/%f || exit 1; cp ${wal}/%f %p || exit 2`,
    list: `ls ${wal}`,
    backup: `${basebackup} -c fast -X none -F tar --no-sync -D ${base}/$QUORATE_BACKUP_LABEL`,
    restore: `tar -xf ${base}/$QUORATE_BACKUP_LABEL/base.tar`,
    expire:
      `cd ${wal} && ls | ${below("QUORATE_OLDEST_FILE")} | xargs rm -f && ` +
      `cd ${base} && ls | ${below("QUORATE_BACKUP_LABEL")} | xargs rm -rf`,
  };
}

export interface TestRepository extends Storage {
  /** The repository as this node's sidecar sees it. */
  open(id: string): Promise<Repository>;
  /** Switches the leader's WAL segment, and waits until it is archived. */
  archiveAll(leader: string): Promise<void>;
}

/**
 * Adds `backup` to the cluster's file and plan, with `schedule: off`. The repository is removed with the cluster.
 * @param keys override those of the section.
 */
export async function addRepository(
  cluster: TestCluster,
  kind: RepositoryKind = "directory",
  keys: Section = {},
): Promise<TestRepository> {
  const storage = await createStorage(join(cluster.home.dir, "repository"), kind);
  if (storage.s3 !== null) cluster.beforeRemoval.push(storage.s3.stop);
  await setSection(cluster, "backup", { ...storage.section, schedule: "off", ...keys });
  return { ...storage, open: (id) => openAs(cluster, id), archiveAll: (leader) => archiveAll(cluster, leader) };
}

/** Sets a top-level section such as `restore_from`, also for later calls of `configure` and `addNode`. */
export async function setSection(cluster: TestCluster, name: string, section: Section): Promise<void> {
  cluster.plan = { ...cluster.plan, sections: { ...cluster.plan.sections, [name]: section } };
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  document.set(name, section);
  await writeFile(cluster.home.config, document.toString());
}

export async function openAs(
  cluster: TestCluster,
  id: string,
  which: "repository" | "second" = "repository",
): Promise<Repository> {
  const file = cluster.configs.get(id) ?? cluster.configOf(id);
  const loaded = await loadConfig({ file, env: process.env, secrets: "skip" });
  const node = loaded.kind === "loaded" ? loaded.config.nodes.find((each) => each.id === id) : undefined;
  const repository = node && repositoriesOf(node, await chooseOsUser({}))[which];
  if (repository === undefined) throw new Error(`${id} has no repository: ${JSON.stringify(loaded)}`);
  return repository;
}

export async function archiveAll(cluster: TestCluster, leader: string): Promise<void> {
  // Without a record, there may be nothing to switch.
  await cluster.queryValue(leader, "select pg_logical_emit_message(false, 'archive', '')");
  const segment = await cluster.queryValue(leader, "select pg_walfile_name(pg_switch_wal())");
  const waiting = `select count(*) from pg_ls_archive_statusdir() where name like '%.ready' and name <= '${segment}.ready'`;
  await waitFor(`${segment} to be archived`, HEAL_MS, async () => (await cluster.queryValue(leader, waiting)) === "0");
}
