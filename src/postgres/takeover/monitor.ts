/** Assesses whether this node could take over: docs/operations/takeover-checks.md. It only reports. */

import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { boundedProblem } from "../../core/messages/problem_text.js";
import type { Assessment, TakeoverFinding } from "../../core/messages/takeover.js";
import { SKIPPED } from "../../platform/duties.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { libraryExists } from "../server/library_path.js";
import { oneRow } from "../session/runner.js";
import {
  AVAILABLE_EXTENSIONS,
  type AvailableExtensionRow,
  DATABASE_COLLATION_VERSION,
  type DatabaseEntry,
  SERVER_NEEDS,
  type ServerNeedsRow,
} from "../sql/takeover.js";
import { traitsOf } from "../versions.js";
import { DamageMonitor, type DamageOptions } from "./damage_monitor.js";
import { type DatabaseNeeds, obstacleOf, readDatabaseNeeds } from "./database_needs.js";
import { evaluateHost, type HostFacts, type MissingLibrary, usesUnversionedCollation } from "./findings.js";
import { readLibcOrder } from "./libc_order.js";
import { packageUpgradeProblems } from "./package_upgrade.js";
import { ReplayCheck, type ReplayState } from "./replay_check.js";
import { SoleSlotsFile } from "./sole_slots_file.js";

/** A pass reads at most two known databases again, so its cost does not grow with their number. */
const PASS_INTERVAL_MS = 2_000;
/** A database is read again soon after a change, and then at intervals that double up to this. */
const REREAD_MS_MAX = 60_000;
const RETRY_LASTING_MS = 20_000;
const AVAILABLE_EXTENSIONS_MS = 10_000;
/** Keeps the first reading of many databases from taking a whole CPU. */
const PAUSE_BETWEEN_DATABASES_MS = 10;

interface DatabaseRecord {
  /** The last result, which stays in effect while the database cannot be read. */
  readonly needs: DatabaseNeeds | undefined;
  /** The server that was last tried. A new one may have loaded other libraries. */
  readonly instance: Instance;
  readonly dueMs: number;
  readonly intervalMs: number;
  readonly failure: Failure | null;
}

interface Failure {
  readonly obstacle: ReturnType<typeof obstacleOf>;
  readonly error: string;
  /** Consecutive attempts with this obstacle. */
  readonly attempts: number;
}

/** A database is reported after this many attempts, and no longer keeps the node unchecked. */
const LASTING_ATTEMPTS = 3;

function isLasting(failure: Failure | null | undefined): failure is Failure {
  return failure != null && failure.obstacle !== "server" && failure.attempts >= LASTING_ATTEMPTS;
}

interface Options extends Pick<LocalPostgresOptions, "report">, DamageOptions {
  readonly instance: () => Instance | null;
}

export class TakeoverMonitor {
  readonly damage: DamageMonitor;
  readonly soleSlots: SoleSlotsFile;
  private soleSlotsTerm: number | null = null;
  private readonly passes: Periodic;
  /** By OID. */
  private readonly databases = new Map<string, DatabaseRecord>();
  private available: { readonly readMs: number; readonly versions: HostFacts["available"] } | null = null;
  private libc: { readonly instance: Instance; readonly order: string | null } | null = null;
  private host: Assessment | null = null;
  /** Null until the slots have been compared in the current role. */
  private slots: readonly Problem[] | null = null;
  private damageFindings: readonly TakeoverFinding[] = [];
  private readonly replayCheck = new ReplayCheck();
  private replay: ReplayState = "running";
  private lastReported = "";

  constructor(private readonly options: Options) {
    this.damage = new DamageMonitor(options, (findings) => {
      this.damageFindings = findings;
      this.publish();
    });
    this.soleSlots = new SoleSlotsFile(options.start, (term) => {
      this.soleSlotsTerm = term;
      this.publish();
    });
    this.passes = new Periodic(() => this.pass(), {
      intervalMs: PASS_INTERVAL_MS,
      duty: options.duties.add("takeover"),
      signal: options.shutdownSignal,
    }).start();
  }

  /** Called when a server has started. */
  checkNow(): void {
    void this.passes.wake();
  }

  /** @param problems the slots that a promotion of this node would lose; null if that is unknown. */
  readonly setSlotProblems = (problems: readonly Problem[] | null): void => {
    this.slots = problems;
    this.publish();
  };

  private async pass(): Promise<unknown> {
    const instance = this.options.instance();
    if (instance === null) return SKIPPED;
    await this.assess(instance);
    for (const { failure } of this.databases.values())
      if (failure?.obstacle === "server") throw new Error(failure.error);
    return this.options.instance() === instance ? undefined : SKIPPED;
  }

  private async assess(instance: Instance): Promise<void> {
    const server = await oneRow<ServerNeedsRow>(instance.background, SERVER_NEEDS);
    this.replay = this.replayCheck.update(server.replay, performance.now());
    const versions = await defaultCollationVersions(instance, server.databases);
    const databases = server.databases.filter(({ is_template }) => !is_template);
    for (const oid of this.databases.keys())
      if (!databases.some((each) => each.oid === oid)) this.databases.delete(oid);
    const unread = databases.filter(({ oid }) => this.databases.get(oid)?.instance !== instance);
    // A mismatch of the default collations is the worst finding, and must not wait for the databases.
    if (unread.length > 0) await this.evaluate(instance, server, versions);
    for (const database of unread.length > 0 ? unread : this.mostOverdue(databases)) {
      if (this.options.instance() !== instance || this.options.shutdownSignal.aborted) return;
      await this.read(instance, database);
      if (unread.length > 1) await delay(PAUSE_BETWEEN_DATABASES_MS, undefined, { ref: false });
    }
    await this.evaluate(instance, server, versions);
    this.options.reportProblems("package", await packageUpgradeProblems(this.options.self, instance, server.version));
  }

  private mostOverdue(databases: readonly DatabaseEntry[]): DatabaseEntry[] {
    const dueMs = ({ oid }: DatabaseEntry) => this.databases.get(oid)?.dueMs ?? 0;
    const due = databases.filter((each) => dueMs(each) <= performance.now());
    due.sort((a, b) => dueMs(a) - dueMs(b));
    // With many databases, one failure would otherwise wait for its turn until the duty is overdue.
    const failed = due.find(({ oid }) => this.databases.get(oid)?.failure != null);
    return due.filter((each, index) => index === 0 || each === failed);
  }

  private async read(instance: Instance, { oid, name }: DatabaseEntry): Promise<void> {
    const before = this.databases.get(oid);
    const nowMs = performance.now();
    try {
      const needs = await readDatabaseNeeds(instance, name);
      const isSettled = before !== undefined && needs.kind === "read" && isDeepStrictEqual(needs, before.needs);
      const intervalMs = isSettled ? Math.min(2 * before.intervalMs, REREAD_MS_MAX) : PASS_INTERVAL_MS;
      this.databases.set(oid, { needs, instance, dueMs: nowMs + intervalMs, intervalMs, failure: null });
    } catch (cause) {
      const obstacle = obstacleOf(cause, name);
      // A lock or a lack of connection slots is no evidence that a fault has ended.
      const last = before?.failure;
      const failure =
        last?.obstacle === "fault" && obstacle !== "fault" && last.attempts >= LASTING_ATTEMPTS
          ? last
          : { obstacle, error: errorMessage(cause), attempts: last?.obstacle === obstacle ? last.attempts + 1 : 1 };
      // PostgreSQL logs each failed login.
      const dueMs = nowMs + (obstacle !== "locked" && isLasting(failure) ? RETRY_LASTING_MS : 0);
      this.databases.set(oid, { needs: before?.needs, instance, dueMs, intervalMs: PASS_INTERVAL_MS, failure });
    }
  }

  private async evaluate(instance: Instance, server: ServerNeedsRow, versions: ReadonlyMap<string, string | null>) {
    const databases = server.databases.map((database) => {
      const record = this.databases.get(database.oid);
      const failure = isLasting(record?.failure) ? record.failure : null;
      const fault = failure?.obstacle === "fault" ? failure.error : undefined;
      return { ...database, actual: versions.get(localeKey(database)) ?? null, needs: record?.needs, failure, fault };
    });
    this.options.reportProblems(
      "databases",
      databases.flatMap(({ name, failure }) => notChecked(name, failure)),
    );
    const hasExtensions = databases.some(({ needs }) => needs?.kind === "read" && needs.libraries.length > 0);
    const evaluated = evaluateHost({
      self: this.options.self,
      databases,
      missingLibraries: await findMissingLibraries(instance, server, databases),
      available: hasExtensions ? await this.availableExtensions(instance) : new Map(),
      replay: this.replay,
      libcOrder: usesUnversionedCollation(databases) ? await this.libcOrder(instance) : null,
    });
    // A database that was just created does not make the node unchecked again.
    const isComplete =
      this.host?.isComplete === true || databases.every((each) => each.is_template || each.needs || each.failure);
    this.host = { ...evaluated, isComplete };
    this.publish();
  }

  /** A server keeps the C library with which it started. */
  private async libcOrder(instance: Instance): Promise<string | null> {
    if (this.libc?.instance !== instance) this.libc = { instance, order: await readLibcOrder() };
    return this.libc.order;
  }

  /** Reads every control file, so the result is kept for a while. */
  private async availableExtensions({ background }: Instance): Promise<HostFacts["available"]> {
    if (this.available === null || performance.now() - this.available.readMs >= AVAILABLE_EXTENSIONS_MS) {
      const rows = await background.query<AvailableExtensionRow>(AVAILABLE_EXTENSIONS);
      this.available = {
        readMs: performance.now(),
        versions: new Map(rows.map((row) => [row.name, row.default_version])),
      };
    }
    return this.available.versions;
  }

  private publish(): void {
    const { host, slots } = this;
    const assessment: Assessment = {
      findings: [
        ...this.damageFindings,
        ...(host?.findings ?? []),
        ...(slots ?? []).map((problem) => ({ ...problem, subject: "" })),
      ].map(boundedProblem),
      collations: host?.collations ?? [],
      unindexed: host?.unindexed ?? [],
      areCollationsChecked: host?.isComplete === true,
      isComplete: host?.isComplete === true && slots !== null,
      ...(this.soleSlotsTerm === null ? {} : { soleSlotsTerm: this.soleSlotsTerm }),
    };
    const text = JSON.stringify(assessment);
    if (text !== this.lastReported) this.options.report({ kind: "takeover_assessed", assessment });
    this.lastReported = text;
  }
}

function notChecked(name: string, failure: Failure | null): Problem[] {
  if (failure === null || failure.obstacle === "fault") return [];
  const [reason, next] =
    failure.obstacle === "name"
      ? ["its name is not valid UTF-8", "rename the database, in a session with the encoding in which it was named"]
      : ["it is locked or does not respond", "wait for the command that locks it; pg_locks lists the holder"];
  const text = `could not check the collations and libraries of database "${name}": ${reason}`;
  return [{ code: "database_not_checked", text, next }];
}

function localeKey({ provider, locale }: DatabaseEntry): string {
  return `${provider} ${locale}`;
}

/** Queries one database per locale. */
async function defaultCollationVersions({ background }: Instance, databases: readonly DatabaseEntry[]) {
  const versions = new Map<string, string | null>();
  for (const database of databases) {
    if (database.recorded === null || versions.get(localeKey(database)) != null) continue;
    const row = await oneRow<{ actual: string | null }>(background, DATABASE_COLLATION_VERSION, [database.oid]);
    versions.set(localeKey(database), row.actual);
  }
  return versions;
}

async function findMissingLibraries(
  { start: { dataDir, binaries } }: Instance,
  { plugins, library_path, libdir }: ServerNeedsRow,
  databases: HostFacts["databases"],
): Promise<MissingLibrary[]> {
  const needed = [
    ...databases.flatMap(({ name, needs }) =>
      needs?.kind !== "read"
        ? []
        : needs.libraries.map(({ library, extension }) => ({
            library,
            path: needs.library_path,
            user: `${extension === null ? "a function" : `extension "${extension}"`} in database "${name}"`,
          })),
    ),
    ...plugins.map((library) => ({ library, path: library_path, user: "a logical replication slot" })),
  ];
  const checked = new Set<string>();
  const missing: MissingLibrary[] = [];
  for (const { library, path, user } of needed) {
    if (checked.has(`${path}\0${library}`)) continue;
    checked.add(`${path}\0${library}`);
    const name = traitsOf(binaries.major).stripsLibdir ? library.replace(/^\$libdir\/(?!.*\/)/, "") : library;
    const exists = await libraryExists(name, { path, libdir, dataDir }).catch((error: unknown) =>
      hasCode(error, "EACCES") ? false : Promise.reject(error),
    );
    if (!exists) missing.push({ library, user });
  }
  return missing;
}
