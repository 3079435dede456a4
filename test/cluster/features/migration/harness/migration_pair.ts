/** A migration between two standalone servers. Tests of schema and data replication need no cluster. */

import { execFile, execFileSync } from "node:child_process";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type {
  CheckRequest,
  CutoverRequest,
  Endpoint,
  StartRequest,
} from "../../../../../src/features/migration/schema.js";
import { SOURCE, TARGET } from "../../../../../src/features/migration/schema.js";
import { migration } from "../../../../../src/features/migration/service.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import { HEAL_MS } from "../../../harness/cluster.js";
import { StandaloneServer } from "../../../harness/standalone_server.js";
import { waitFor } from "../../../harness/waiting.js";

/** Makes a failed worker restart immediately instead of after 5 s. */
const CONF = ["fsync = off", "wal_retrieve_retry_interval = 100ms", "max_prepared_transactions = 2"];

const ROWS = `
  select json_object_agg(c.oid::regclass, (xpath('//r/text()', query_to_xml(format(
           'select string_agg(to_jsonb(t.*)::text, %L order by to_jsonb(t.*)::text collate "C") as r from only %s as t', ' ', c.oid::regclass),
           false, false, '')))[1]::text)::text
    from pg_class c
   where relkind = 'r' and relpersistence = 'p' and c.oid >= 16384 and relnamespace::regnamespace::text <> 'quorate_move'`;

export class MigrationPair {
  readonly reported: string[] = [];
  readonly from: Endpoint;
  readonly to: Endpoint;
  private readonly logProgress = (line: string) => void this.reported.push(line);

  private constructor(
    readonly source: StandaloneServer,
    readonly target: StandaloneServer,
    private readonly binDir: string,
    private readonly role: string,
  ) {
    this.from = { ...SOURCE, uri: source.uri.replace("postgres@", `${role}@`), logins: null };
    this.to = { ...TARGET, uri: target.uri, logins: null };
  }

  /**
   * @param role owns the database `shop` and runs the migration. `boss` is not a superuser, as on a managed service.
   * @param disk the parent directory for the target server.
   */
  static async begin(role: "postgres" | "boss" = "postgres", database = "", disk?: string): Promise<MigrationPair> {
    const directory = await tempDir();
    await chmod(directory, 0o755);
    const of = await clusterBinaries();
    const sourceServer = await StandaloneServer.start(directory, { conf: CONF });
    const targetServer = await StandaloneServer.start(disk ?? directory, { of, conf: CONF });
    await sourceServer.query(`
      create role guest login;
      create role boss login replication createdb createrole in role guest, pg_signal_backend, pg_monitor`);
    await sourceServer.query(`create database shop owner ${role} ${database}`);
    return new MigrationPair(sourceServer, targetServer, of.binDir, role);
  }

  /** Runs each statement on the source, in its own transaction. */
  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.source.query(sql, "shop", this.role);
  }

  check(overrides: Partial<CheckRequest> = {}) {
    return migration.check({
      source: this.from,
      target: this.to,
      freeSpace: [],
      binDirs: [this.binDir],
      report: this.logProgress,
      ...overrides,
    });
  }

  start(overrides: Partial<StartRequest> = {}) {
    const { from, to, logProgress } = this;
    const defaults = { resync: false, convert: false, binDirs: [this.binDir], keepLeader: async () => undefined };
    return migration.start({ source: from, target: to, report: logProgress, ...defaults, ...overrides });
  }

  progress() {
    return migration.progressOf(this.from, this.to);
  }

  /** The equivalent of `quorate migrate start` followed by `quorate migrate status --wait`. */
  async startAndSync(overrides: Partial<StartRequest> = {}): Promise<void> {
    await this.start(overrides);
    // Poll with a single query first, because a progress report compares the schemas.
    const copied = "select not exists (select from pg_subscription_rel where srsubstate <> 'r')";
    await waitFor(
      "the tables of database shop to be copied",
      HEAL_MS,
      async () => (await this.target.query(copied, "shop")) === "true",
    );
    await waitFor("all tables to be copied", HEAL_MS, async () => (await this.progress())?.phase === "following");
  }

  cutover(overrides: Partial<CutoverRequest> = {}) {
    const { from, to, logProgress } = this;
    const defaults = { deadlineMs: HEAL_MS, force: false, ignoreSchemaChanges: false, binDirs: [this.binDir] };
    return migration.cutover({
      from,
      to,
      report: logProgress,
      settleLeaders: async () => undefined,
      ...defaults,
      ...overrides,
    });
  }

  rollBack(overrides: Partial<CutoverRequest> = {}) {
    return this.cutover({ from: this.to, to: this.from, ...overrides });
  }

  /** All rows, by table. */
  async rowsOf(server: StandaloneServer): Promise<unknown> {
    return JSON.parse((await server.query(`set timezone = 'UTC'; ${ROWS}`, "shop")) ?? "{}");
  }

  dumpSchema(server: StandaloneServer, database = "shop"): string {
    const script = execFileSync(join(this.binDir, "pg_dump"), ["--schema-only", server.uri + database]).toString();
    return script.replaceAll(/^\\(un)?restrict .*$/gm, "");
  }

  /** A dump of all roles, databases, schemas and rows. */
  async dumpAll(server: StandaloneServer): Promise<string> {
    const { stdout } = await promisify(execFile)(join(this.binDir, "pg_dumpall"), ["--dbname", server.uri]);
    return stdout.replaceAll(/^\\(un)?restrict .*$/gm, "");
  }

  /** The schema of the source, as the target's version dumps it after a plain dump and restore. */
  async restoredSchema(): Promise<string> {
    await this.target.query("create database restored");
    const args = ["-Xq", "-v", "ON_ERROR_STOP=1", `${this.target.uri}restored`];
    // Some minor releases store this column option, which an older release of the target's version rejects.
    const input = this.dumpSchema(this.source).replaceAll(
      /^ALTER .* SET \(pg_attver=\d+\);\n|pg_attver=\d+, |, pg_attver=\d+/gm,
      "",
    );
    execFileSync(join(this.binDir, "psql"), args, { input });
    return this.dumpSchema(this.target, "restored");
  }
}
