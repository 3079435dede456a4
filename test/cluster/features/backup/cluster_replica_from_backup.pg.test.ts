import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, readdir, readFile, readlink, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { configText, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser, spawnIdentity } from "../../../../src/platform/process/os_user.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { followReinit, untilAdvised } from "../../harness/hints.js";
import { PrivateDisks } from "../../harness/private_disks.js";
import { canCreateMountNamespace } from "../../harness/private_dns.js";
import { expectReplayed } from "../../harness/recordings.js";
import { waitFor } from "../../harness/waiting.js";
import {
  addRepository,
  needsRepository,
  type RepositoryKind,
  type TestRepository,
} from "./harness/backup_repository.js";

/** The minimum of `rejoin.keep_wal`, in segments of 16 MB. */
const RETAINED_SEGMENTS = 16;
const PLAN = {
  settings: { ...LOW_MEMORY_SETTINGS, log_replication_commands: "on" },
  sections: { rejoin: { keep_wal: "256MB" } },
  detect: "2s",
};

/** A cluster with one backup, and the steps that the tests share. */
class Fixture {
  cluster!: TestCluster;
  repository!: TestRepository;
  private rows = 0;

  constructor(kind: RepositoryKind, beforeStart?: (cluster: TestCluster) => Promise<void>) {
    beforeAll(async () => {
      this.cluster = await TestCluster.create(3, PLAN);
      this.repository = await addRepository(this.cluster, kind);
      await beforeStart?.(this.cluster);
      this.cluster.startAll();
      await this.cluster.queryValue(await this.cluster.leader(), "create table t(i int)");
      const repository = await this.repository.open(await this.cluster.leader());
      await waitFor("the first backup", HEAL_MS, async () => {
        return ((await repository.list(AbortSignal.timeout(HEAL_MS)))?.backups.length ?? 0) > 0;
      });
    });
    beforeEach(({ onTestFailed }) => onTestFailed(() => void process.stderr.write(`${this.cluster.logTail()}\n`)));
    afterAll(() => expectReplayed(this.cluster).finally(() => this.cluster.destroy()));
  }

  async roles() {
    const leader = await this.cluster.leader();
    const [node = "", other = ""] = this.cluster.others(leader);
    return { leader, node, other, dataDir: join(this.cluster.node(node).dataDir, "pgdata") };
  }

  async insert(leader: string): Promise<void> {
    await this.cluster.queryValue(leader, `insert into t values (${++this.rows})`);
  }

  /** Afterwards only the archive has the earlier WAL, and only the leader has the last row. */
  async outrunRetention(leader: string): Promise<void> {
    const first = await this.cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_lsn())");
    for (let i = 0; i < RETAINED_SEGMENTS + 3; i++) {
      await this.insert(leader);
      await this.repository.archiveAll(leader);
    }
    await waitFor("the earlier WAL to be removed", HEAL_MS, async () => {
      await this.cluster.queryValue(leader, "checkpoint");
      const kept = `select count(*) from pg_ls_waldir() where name = '${first}'`;
      return (await this.cluster.queryValue(leader, kept)) === "0";
    });
    await this.insert(leader);
  }

  /** Removes the leader's current segment from the archive. Returns a function that puts it back. */
  async breakArchive(leader: string): Promise<() => Promise<void>> {
    const { cluster, repository } = this;
    await this.insert(leader);
    const segment = await cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_lsn())");
    await repository.archiveAll(leader);
    const files = await readdir(repository.directory, { recursive: true });
    const path = join(repository.directory, files.find((name) => name.includes(`/${segment}-`)) ?? "missing");
    const hidden = join(cluster.home.dir, "hidden");
    await rename(path, hidden);
    return () => rename(hidden, path);
  }

  async backUp(): Promise<void> {
    expect(await quorate(["backup", "now", "-c", this.cluster.home.config], HEAL_MS)).toMatchObject({ code: 0 });
  }

  async wipe(id: string): Promise<void> {
    await this.cluster.killNode(id);
    await rm(this.cluster.node(id).dataDir, { recursive: true });
  }

  /** The BASE_BACKUP commands that the node's server has received. */
  async baseBackups(id: string): Promise<number> {
    const log = await readFile(join(this.cluster.node(id).dataDir, "state/postgres/postgres.log"), "utf8");
    expect(log).toContain("received replication command");
    return log.split("received replication command: BASE_BACKUP").length - 1;
  }

  /** Returns a function that lists the node's later events about sources. */
  watch(id: string): () => string[] {
    const events = () =>
      this.cluster
        .log(id)
        .filter(({ mark }) => mark?.startsWith("clone_source") === true || mark === "clone_failed")
        .map(({ mark, data }) => `${mark} ${data.source ?? data.code}`);
    const before = events().length;
    return () => events().slice(before);
  }

  async expectJoined(id: string): Promise<void> {
    await this.cluster.untilHealthy();
    const count = () => this.cluster.queryValue(id, "select count(distinct i) from t");
    await waitFor(`${id} to have all rows`, HEAL_MS, async () => (await count()) === String(this.rows));
    const leftovers = async () =>
      (await readdir(this.cluster.node(id).dataDir)).filter((name) => /^pgdata\.(clone$|old|source)/.test(name));
    await waitFor("the old data to be removed", HEAL_MS, async () => (await leftovers()).length === 0);
  }

  /** Restores the newest backup as an operator would, with the leader's configuration of the tool. */
  async restoreInPlace(leader: string, dataDir: string, ...args: readonly string[]): Promise<void> {
    const config = join(this.cluster.node(leader).dataDir, "state/backup/pgbackrest.conf");
    const common = [`--config=${config}`, "--stanza=tested", `--pg1-path=${dataDir}`, "--delta"];
    const identity = spawnIdentity(await chooseOsUser({}));
    await promisify(execFile)("pgbackrest", [...common, ...args, "restore"], { ...identity, cwd: "/" });
  }

  untilProblem(id: string, code: string) {
    return this.cluster.untilStatus(`${id} to report ${code}`, ({ nodes }) =>
      nodes.some((node) => node.id === id && !node.voter && node.troubles?.some((each) => each.code === code)),
    );
  }
}

describe("a replica from a repository in a directory", await needsRepository("directory"), () => {
  const fixture = new Fixture("directory");

  it("builds a wiped node across timelines, while the leader removes the WAL of the build", async () => {
    const { cluster } = fixture;
    await cluster.crashLeader(await cluster.leader());
    const { leader, node, dataDir } = await fixture.roles();
    await fixture.wipe(node);
    const walDisk = join(cluster.home.dir, "wal-disk");
    for (const path of [cluster.node(node).dataDir, dataDir, walDisk]) {
      await mkdir(path, { mode: 0o700 });
      await chownToUser(await chooseOsUser({}), path);
    }
    await symlink(walDisk, join(dataDir, "pg_wal"));
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    cluster.start(node);
    await cluster.untilStatus("the backup to be shown as the source", ({ nodes }) =>
      nodes.some(({ id, rejoin }) => id === node && /"origin":"backup /.test(JSON.stringify(rejoin))),
    );
    const resume = cluster.freezeNode(node);
    await fixture.outrunRetention(leader).finally(resume);
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup"]);
    expect(await fixture.baseBackups(leader)).toBe(before);
    expect(await readlink(join(dataDir, "pg_wal"))).toBe(walDisk);
    expect((await readdir(walDisk)).filter((name) => name.startsWith("quorate_"))).toEqual([]);
    // The new replica can lead.
    expect((await quorate(["switchover", "--to", node, "-c", cluster.home.config])).code).toBe(0);
    await fixture.insert(node);
    await fixture.expectJoined(leader);
  });

  it("fetches only the missing WAL for a lagging node, across a timeline switch", async () => {
    const { cluster } = fixture;
    const { leader, node, other } = await fixture.roles();
    await cluster.killNode(node);
    await fixture.insert(leader);
    expect(await quorate(["switchover", "--to", other, "-c", cluster.home.config])).toMatchObject({ code: 0 });
    await fixture.outrunRetention(other);
    const clones = cluster.logEvents(node, "cloning").length;
    cluster.start(node);
    await fixture.expectJoined(node);
    expect(cluster.logEvents(node, "fetching_wal")).toHaveLength(1);
    expect(cluster.logEvents(node, "cloning")).toHaveLength(clones);
    const name = `${Number((await cluster.status())?.term)
      .toString(16)
      .toUpperCase()
      .padStart(8, "0")}.history`;
    const historyOf = (id: string) => readFile(join(cluster.node(id).dataDir, "pgdata/pg_wal", name), "utf8");
    expect(await historyOf(node)).toBe(await historyOf(other));
  });

  it("clones the leader once if the archive has a gap", async () => {
    const { cluster } = fixture;
    const { leader, node, dataDir } = await fixture.roles();
    await fixture.backUp();
    await fixture.wipe(node);
    // Otherwise the leader's next backup would bridge the gap.
    const backups = join(fixture.repository.directory, "backup", "tested");
    await chmod(backups, 0o550);
    const repair = await fixture.breakArchive(leader);
    await fixture.outrunRetention(leader);
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    cluster.start(node);
    await waitFor("the swap", HEAL_MS, () => existsSync(join(dataDir, "PG_VERSION")));
    await repair();
    await chmod(backups, 0o750);
    await fixture.backUp();
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup", "clone_source_failed backup"]);
    expect(await fixture.baseBackups(leader)).toBe(before + 1);
  });

  it("clones the leader after quorate reinit --from leader", async () => {
    const { cluster } = fixture;
    const { leader, other } = await fixture.roles();
    await cluster.stopSidecar(other, "SIGHUP");
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(other)];
    const result = await quorate(["reinit", other, "--from", "leader", "--yes", "-c", cluster.home.config]);
    expect(result).toMatchObject({ code: 0 });
    cluster.start(other);
    await fixture.expectJoined(other);
    expect(events()).toEqual(["clone_source_skipped requested"]);
    expect(await fixture.baseBackups(leader)).toBe(before + 1);
  });
});

describe("a node restored with pgbackrest --delta", await needsRepository("directory"), () => {
  const fixture = new Fixture("directory");

  it("catches up in place with --type=standby, across a crash, with only the tool's own restore_command", async () => {
    const { cluster } = fixture;
    const { leader, node, dataDir } = await fixture.roles();
    await fixture.outrunRetention(leader);
    await cluster.stopSidecar(node, "SIGHUP");
    await fixture.restoreInPlace(leader, dataDir, "--type=standby");
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    const config = join(cluster.home.dir, "no-backup.yaml");
    await writeFile(config, configText({ ...cluster.plan, sections: PLAN.sections }));
    cluster.start(node, ["-c", config]);
    await waitFor("recovery to begin", HEAL_MS, () => !existsSync(join(dataDir, "backup_label")));
    await cluster.killNode(node);
    cluster.start(node, ["-c", config]);
    await cluster.untilStatus(
      `${node} to vote`,
      ({ nodes }) =>
        nodes.some(({ id, voter, streaming }) => id === node && voter && streaming) &&
        cluster.logEvents(node, "caught_up_from_the_past").length > 0,
    );
    await cluster.stopSidecar(node, "SIGHUP");
    cluster.start(node);
    await fixture.expectJoined(node);
    expect(new Set(events())).toEqual(new Set(["clone_source in_place"]));
    expect(await fixture.baseBackups(leader)).toBe(before);
    expect(existsSync(`${dataDir}.damaged`)).toBe(false);
  });

  it("does not vote with the default type while the only other copy of a commit is down", async () => {
    const { cluster } = fixture;
    const { leader, node, other, dataDir } = await fixture.roles();
    await cluster.killNode(other);
    await fixture.insert(leader);
    await cluster.killNodes([leader, node]);
    await rm(join(dataDir, "postmaster.pid"));
    await fixture.restoreInPlace(leader, dataDir);
    const events = fixture.watch(node);
    for (const id of [node, other]) cluster.start(id);
    expect((await fixture.untilProblem(node, "restored_in_place")).established).toBe(false);
    cluster.start(leader);
    await fixture.expectJoined(node);
    expect(new Set(events())).toEqual(new Set(["clone_source in_place"]));
    expect(existsSync(join(dataDir, "recovery.signal"))).toBe(false);
  });

  it("reports why it cannot join on a new disk, and joins after the hint is followed", async () => {
    const { cluster } = fixture;
    const { leader, node, dataDir } = await fixture.roles();
    await cluster.stopSidecar(node, "SIGHUP");
    await rm(join(cluster.node(node).dataDir, "state"), { recursive: true });
    await fixture.restoreInPlace(leader, dataDir, "--type=standby");
    const events = fixture.watch(node);
    cluster.start(node);
    await fixture.untilProblem(node, "restored_without_state");
    await followReinit(cluster, await untilAdvised(cluster, `quorate reinit ${node}`), node);
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup"]);
  });
});

describe("a replica from a repository on S3", await needsRepository("s3"), () => {
  const fixture = new Fixture("s3");

  it("takes no base backup from the primary", async () => {
    const { leader, node } = await fixture.roles();
    await fixture.wipe(node);
    await fixture.outrunRetention(leader);
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    fixture.cluster.start(node);
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup"]);
    expect(await fixture.baseBackups(leader)).toBe(before);
  });

  it("clones the leader while the server hangs", async () => {
    const { leader, node, dataDir } = await fixture.roles();
    await fixture.wipe(node);
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    const resume = fixture.repository.s3?.freeze();
    fixture.cluster.start(node);
    await waitFor("the swap", HEAL_MS, () => existsSync(join(dataDir, "PG_VERSION"))).finally(resume);
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source_failed backup"]);
    expect(await fixture.baseBackups(leader)).toBe(before + 1);
  });
});

const hasNamespaces = skipUnless(await canCreateMountNamespace(), "cannot create a mount namespace");

describe("a replica with a tablespace", firstSkip(await needsRepository("directory"), hasNamespaces), () => {
  let disks: PrivateDisks;
  const fixture = new Fixture("directory", async (cluster) => {
    disks = await PrivateDisks.create(cluster);
  });

  it("clones the leader if the backup lacks the tablespace", async () => {
    const { cluster } = fixture;
    const { leader, node } = await fixture.roles();
    await fixture.wipe(node);
    await cluster.queryValue(leader, `create tablespace fast location '${disks.path}'`);
    await cluster.queryValue(leader, "alter table t set tablespace fast");
    await fixture.outrunRetention(leader);
    const events = fixture.watch(node);
    cluster.start(node);
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup", "clone_source_failed backup"]);
  });

  it("rebuilds a lagging node on its own disks, if only a later backup covers a gap in the archive", async () => {
    const { cluster } = fixture;
    const { leader, node, other, dataDir } = await fixture.roles();
    await cluster.killNode(node);
    const repair = await fixture.breakArchive(leader);
    await fixture.backUp();
    await fixture.outrunRetention(leader);
    const [before, events] = [await fixture.baseBackups(leader), fixture.watch(node)];
    cluster.start(node);
    await waitFor("a clone", HEAL_MS, () => events().length > 0);
    await repair();
    await fixture.expectJoined(node);
    expect(events()).toEqual(["clone_source backup"]);
    expect(await fixture.baseBackups(leader)).toBe(before);
    const [oid = ""] = await readdir(join(dataDir, "pg_tblspc"));
    expect(await readlink(join(dataDir, "pg_tblspc", oid))).toBe(disks.path);
    await expect.poll(() => readdir(disks.of(node)), { timeout: HEAL_MS }).toEqual(await readdir(disks.of(other)));
  });
});
