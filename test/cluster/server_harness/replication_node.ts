import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { NodeIdentity } from "../../../src/core/ruleset/members.js";
import type { Position, Term } from "../../../src/core/wal/position.js";
import { writeFileDurably } from "../../../src/platform/durable_files.js";
import { chownToUser, type OsUser, spawnIdentity } from "../../../src/platform/process/os_user.js";
import type { Binaries } from "../../../src/postgres/binaries/binaries.js";
import {
  fetchSyncStandbyNames,
  identifySystem,
  type ReplicationTarget,
} from "../../../src/postgres/replication/connection.js";
import { type Promoted, promote } from "../../../src/postgres/replication/promote.js";
import { finalPosition, type PostgresControl, revoke } from "../../../src/postgres/replication/revoke.js";
import { slotName } from "../../../src/postgres/replication/slots.js";
import type { LoadedNames } from "../../../src/postgres/replication/sync_names.js";
import { Session } from "../../../src/postgres/session/session.js";
import { until } from "../harness/waiting.js";

export const SUPERUSER = "postgres";
export const REPLICATION_PASSWORD = "repl-secret";
/** All nodes in these tests have the same incarnation. */
export function identityOf(id: string): NodeIdentity {
  return { id, incarnation: "0123456789abcdef" };
}

const NO_SYNC_STANDBY_NAMES = 'ANY 1 ("quorate_nobody")';
const DEADLINE_MS = 60_000;

const SETTINGS: Readonly<Record<string, string>> = {
  hot_standby: "on",
  wal_retrieve_retry_interval: "100ms",
  wal_receiver_status_interval: "1s",
  restart_after_crash: "off",
  recovery_target_timeline: "latest",
  wal_log_hints: "on",
  wal_keep_size: "64MB",
  max_wal_senders: "10",
  shared_buffers: "16MB",
  autovacuum: "off",
  fsync: "off",
};

/** The parts of its cluster that a node needs. */
export interface NodeEnvironment {
  readonly binaries: Binaries;
  readonly user: OsUser;
  chownRecursive(path: string): Promise<void>;
}

interface PromoteOverrides {
  readonly names?: string;
  readonly namesProven?: boolean;
  readonly followers?: readonly string[];
  readonly position?: Position;
}

/** A PostgreSQL server without a sidecar, driven by the functions under test. */
export class Node {
  readonly dataDir: string;
  session!: Session;
  #child: ChildProcess | null = null;
  #sessions: Session[] = [];

  constructor(
    readonly cluster: NodeEnvironment,
    readonly id: string,
    readonly rootDir: string,
    readonly port: number,
  ) {
    this.dataDir = join(rootDir, "data");
  }

  get logFile(): string {
    return join(this.rootDir, "log");
  }

  async configure(): Promise<void> {
    const hba = [
      "local all all trust",
      "local replication all trust",
      "host all all 127.0.0.1/32 scram-sha-256",
      "host replication all 127.0.0.1/32 scram-sha-256",
    ];
    await writeFile(join(this.dataDir, "pg_hba.conf"), `${hba.join("\n")}\n`);
    const lines = Object.entries(SETTINGS).map(([name, value]) => `${name} = '${value}'`);
    await writeFile(join(this.dataDir, "postgresql.conf"), `${lines.join("\n")}\n`);
    await this.setAutoConf({ synchronous_standby_names: NO_SYNC_STANDBY_NAMES });
    await this.cluster.chownRecursive(this.dataDir);
  }

  async setAutoConf(settings: Readonly<Record<string, string>>): Promise<void> {
    const path = join(this.dataDir, "postgresql.auto.conf");
    const names = Object.keys(settings);
    const kept = (await readFile(path, "utf8"))
      .split("\n")
      .filter((line) => !names.some((name) => line.startsWith(`${name} `)));
    const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value.replaceAll("'", "''")}'`);
    await writeFile(path, `${[...kept.filter((line) => line !== ""), ...lines].join("\n")}\n`);
  }

  private get target(): ReplicationTarget {
    const [host, port, user] = [this.rootDir, this.port, SUPERUSER];
    return { host, port, user, password: null, applicationName: "identify", connectTimeoutMs: 2000 };
  }

  get control(): PostgresControl & LoadedNames {
    return {
      setAutoConf: (settings) => this.setAutoConf(settings),
      reload: async () => void process.kill(this.pid, "SIGHUP"),
      identify: () => identifySystem(this.target),
      loadedNames: () => fetchSyncStandbyNames(this.target),
    };
  }

  get pid(): number {
    if (this.#child?.pid === undefined) throw new Error(`${this.id} is not running`);
    return this.#child.pid;
  }

  async start(options: { standby: boolean; settings?: Readonly<Record<string, string>> }): Promise<void> {
    const signal = join(this.dataDir, "standby.signal");
    if (options.standby) {
      await writeFile(signal, "");
      await chownToUser(this.cluster.user, signal);
    } else await rm(signal, { force: true });
    const log = openSync(this.logFile, "a");
    const extra = Object.entries(options.settings ?? {}).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
    const args = [
      "-D",
      this.dataDir,
      "-p",
      String(this.port),
      "-k",
      this.rootDir,
      "-c",
      "listen_addresses=127.0.0.1",
      ...extra,
    ];
    this.#child = spawn(join(this.cluster.binaries.binDir, "postgres"), args, {
      ...spawnIdentity(this.cluster.user),
      cwd: this.rootDir,
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    const child = this.#child;
    this.session = await until(`${this.id} to accept connections`, async () => {
      if (child.exitCode !== null) throw new Error(`${this.id} exited: ${(await this.log()).slice(-2000)}`);
      return this.connect().catch(() => undefined);
    });
    await until(`${this.id} to be ready`, async () => (await this.recovering()) === options.standby);
  }

  async connect(): Promise<Session> {
    return Session.open({
      socketDir: this.rootDir,
      port: this.port,
      superuser: SUPERUSER,
      major: this.cluster.binaries.major,
    });
  }

  async recovering(): Promise<boolean> {
    const rows = await this.session.query<{ r: boolean }>("select pg_is_in_recovery() as r");
    return rows[0]?.r === true;
  }

  async stop(): Promise<void> {
    await this.session.close();
    await this.#end("SIGINT");
  }

  async kill(): Promise<void> {
    await this.session?.close().catch(() => undefined);
    await this.#end("SIGQUIT");
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((done) => child.once("exit", done));
    child.kill(signal);
    await ended;
  }

  /** Streams from the leader as a real follower does, with its own slot and the term in its application name. */
  async follow(leader: Node, term: Term, options: { slot?: boolean } = {}): Promise<void> {
    if (options.slot !== false) {
      await leader.session.query(
        "select pg_create_physical_replication_slot($1::name, true) where not exists (select from pg_replication_slots where slot_name = $1::name)",
        [slotName(identityOf(this.id))],
      );
    }
    await this.setUpstream(leader, term, options);
    await until(`${this.id} to stream from ${leader.id}`, async () => {
      const rows = await leader.session.query(
        "select 1 from pg_stat_replication where application_name = $1 and state = 'streaming'",
        [`${this.id}@${term}`],
      );
      return rows.length === 1;
    });
  }

  async setUpstream(leader: Node, term: Term, options: { slot?: boolean } = {}): Promise<void> {
    await this.setAutoConf({
      primary_conninfo: `host=${leader.rootDir} port=${leader.port} user=${SUPERUSER} application_name=${this.id}@${term}`,
      primary_slot_name: options.slot === false ? "" : slotName(identityOf(this.id)),
    });
    await this.session.query("select pg_reload_conf()");
  }

  async revoke(deadlineMs = DEADLINE_MS): Promise<void> {
    await revoke({ session: this.session, control: this.control, deadlineMs });
  }

  async position(deadlineMs = DEADLINE_MS): Promise<Position> {
    return finalPosition({ session: this.session, control: this.control, dataDir: this.dataDir, deadlineMs });
  }

  async promote(term: Term, options: PromoteOverrides = {}): Promise<Promoted> {
    const outcome = await this.tryPromote(term, options);
    if (outcome.kind !== "promoted") throw new Error(`${this.id}: ${outcome.reason}`);
    return outcome;
  }

  async tryPromote(term: Term, options: PromoteOverrides = {}) {
    // A standby whose upstream is down starts a short-lived walreceiver at intervals, which would refuse the promotion.
    if (options.position === undefined) await this.revoke();
    return promote({
      session: this.session,
      slotSession: this.session,
      control: this.control,
      dataDir: this.dataDir,
      user: this.cluster.user,
      term,
      position: options.position ?? (await this.position()),
      namesConfirmed: options.namesProven ?? false,
      permitted: Promise.resolve(),
      names: options.names ?? NO_SYNC_STANDBY_NAMES.replace("nobody", `nobody@${term}`),
      followers: (options.followers ?? []).map(identityOf),
      keepPids: this.#sessions.map((session) => session.backendPid),
      // These nodes do not control client access.
      closeClientAccess: async () => {},
      deadlineMs: DEADLINE_MS,
    });
  }

  /** Runs a statement whose commit does not wait for a quorum. */
  async write(sql: string): Promise<void> {
    const session = await Session.open({
      socketDir: this.rootDir,
      port: this.port,
      superuser: SUPERUSER,
      major: this.cluster.binaries.major,
      synchronousCommit: "local",
    });
    try {
      await session.query(sql);
    } finally {
      await session.close();
    }
  }

  async log(): Promise<string> {
    return readFile(this.logFile, "utf8");
  }

  /** Waits for a message in the server log. Fails with the end of the log if the server exits without it. */
  async untilLogged(message: string | RegExp): Promise<void> {
    await until(`${this.id} to log ${message}`, async () => {
      const hasExited = this.#child?.exitCode !== null;
      const log = await this.log();
      if (typeof message === "string" ? log.includes(message) : message.test(log)) return true;
      if (hasExited) throw new Error(`${this.id} exited: ${log.slice(-2000)}`);
      return false;
    });
  }

  /** Adds a file to pg_wal atomically. A running standby polls that directory, and exits if it cannot read a file. */
  async writeWalFile(name: string, content: string | Uint8Array): Promise<void> {
    await writeFileDurably({
      path: join(this.dataDir, "pg_wal", name),
      content,
      user: this.cluster.user,
      sync: "none",
    });
  }

  async copyWalFile(from: Node, name: string): Promise<void> {
    await this.writeWalFile(name, await readFile(join(from.dataDir, "pg_wal", name)));
  }
}

export function syncStandbyNamesOf(followers: readonly Node[], term: Term): string {
  return `ANY 1 (${followers.map((node) => `"${node.id}@${term}"`).join(", ")})`;
}
