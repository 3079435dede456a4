/** A migration between two standalone servers. Tests of schema and data replication need no cluster. */

import { execFile, execFileSync } from "node:child_process";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { CheckRequest, CutoverRequest, Endpoint, StartRequest } from "../../../src/migration/api.js";
import { SOURCE, TARGET } from "../../../src/migration/api.js";
import { migration } from "../../../src/migration/index.js";
import { tempDir } from "../../temp_dir.js";
import { clusterBinaries } from "./binaries.js";
import { HEAL_MS } from "./cluster.js";
import { OldSide } from "./old_side.js";
import { waitFor } from "./waiting.js";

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
  private readonly say = (line: string) => void this.reported.push(line);

  private constructor(
    readonly source: OldSide,
    readonly target: OldSide,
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
    const folder = await tempDir();
    await chmod(folder, 0o755);
    const of = await clusterBinaries();
    const old = await OldSide.start(folder, { conf: CONF });
    const fresh = await OldSide.start(disk ?? folder, { of, conf: CONF });
    await old.ask("create role guest login");
    await old.ask(
      "create role boss login replication createdb createrole in role guest, pg_signal_backend, pg_monitor",
    );
    await old.ask(`create database shop owner ${role} ${database}`);
    return new MigrationPair(old, fresh, of.binDir, role);
  }

  /** Runs each statement on the source, in its own transaction. */
  async run(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.source.ask(sql, "shop", this.role);
  }

  check(more: Partial<CheckRequest> = {}) {
    return migration.check({
      source: this.from,
      target: this.to,
      freeSpace: [],
      binDirs: [this.binDir],
      report: this.say,
      ...more,
    });
  }

  start(more: Partial<StartRequest> = {}) {
    const { from, to, say } = this;
    const usual = { resync: false, convert: false, binDirs: [this.binDir], keepLeader: async () => undefined };
    return migration.start({ source: from, target: to, report: say, ...usual, ...more });
  }

  progress() {
    return migration.progressOf(this.from, this.to);
  }

  /** The equivalent of `quorate move start` followed by `quorate move status --wait`. */
  async follow(more: Partial<StartRequest> = {}): Promise<void> {
    await this.start(more);
    // Poll with a single query first, because a progress report opens dozens of connections.
    const copied = "select not exists (select from pg_subscription_rel where srsubstate <> 'r')";
    await waitFor(
      "the tables of database shop to be copied",
      HEAL_MS,
      async () => (await this.target.ask(copied, "shop")) === "true",
    );
    await waitFor("all tables to be copied", HEAL_MS, async () => (await this.progress())?.phase === "following");
  }

  switch(more: Partial<CutoverRequest> = {}) {
    const { from, to, say } = this;
    const usual = { deadlineMs: HEAL_MS, force: false, ignoreSchemaChanges: false, binDirs: [this.binDir] };
    return migration.cutover({ from, to, report: say, settleLeaders: async () => undefined, ...usual, ...more });
  }

  back(more: Partial<CutoverRequest> = {}) {
    return this.switch({ from: this.to, to: this.from, ...more });
  }

  /** All rows, by table. */
  async rowsOf(side: OldSide): Promise<unknown> {
    return JSON.parse((await side.ask(`set timezone = 'UTC'; ${ROWS}`, "shop")) ?? "{}");
  }

  definitionsOf(side: OldSide, database = "shop"): string {
    const script = execFileSync(join(this.binDir, "pg_dump"), ["--schema-only", side.uri + database]).toString();
    return script.replaceAll(/^\\(un)?restrict .*$/gm, "");
  }

  /** A dump of all roles, databases, schemas and rows. */
  async everythingOf(side: OldSide): Promise<string> {
    const { stdout } = await promisify(execFile)(join(this.binDir, "pg_dumpall"), ["--dbname", side.uri]);
    return stdout.replaceAll(/^\\(un)?restrict .*$/gm, "");
  }

  /** The schema of the source, as the target's version dumps it after a plain dump and restore. */
  async restoredDefinitions(): Promise<string> {
    await this.target.ask("create database restored");
    const args = ["-Xq", "-v", "ON_ERROR_STOP=1", `${this.target.uri}restored`];
    execFileSync(join(this.binDir, "psql"), args, { input: this.definitionsOf(this.source) });
    return this.definitionsOf(this.target, "restored");
  }
}
