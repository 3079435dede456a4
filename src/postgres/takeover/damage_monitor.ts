/**
 * Keeps the evidence of corrupt pages until all pages of the node have been verified:
 * design/clones.md#corrupt-pages. It only reads the data, and starts no action.
 */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import { SUBJECTS_MAX, type TakeoverFinding } from "../../core/messages/takeover.js";
import { BackgroundFile } from "../../platform/background_file.js";
import { SKIPPED } from "../../platform/duties.js";
import { Periodic } from "../../platform/periodic.js";
import { deadlineAfter } from "../../platform/polling.js";
import { readControlData } from "../data_directory/control_data.js";
import { findCorruptPage, isCorrupt, type ScanStep, scanPages } from "../data_directory/page_checksums.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { SqlRunner } from "../session/runner.js";
import { damageFindings, EVIDENCE, EVIDENCE_FILE, type Evidence, NO_EVIDENCE } from "./damage_evidence.js";
import { ReadErrors } from "./read_errors.js";

/** Short, because the crash recovery that follows a leader change resets PostgreSQL's statistics. */
const PASS_INTERVAL_MS = 2_000;
const SCAN_BYTES_PER_PASS = 128 * 2 ** 20;
const SCAN_MS_PER_PASS = 1_000;
/** A source with an older sidecar may never report its damage. */
const SOURCE_REPORT_MS = 24 * 3_600_000;

export const LAST_CHECKSUM_FAILURE = `
  select datname as database, extract(epoch from checksum_last_failure)::text as failed_at
  from pg_stat_database
  where checksum_last_failure > now() - interval '7 days'
  order by checksum_last_failure desc limit 1`;

/** `database` is null for the shared catalogs. */
type FailureRow = { database: string | null; failed_at: string };

export interface DamageOptions
  extends Pick<LocalPostgresOptions, "self" | "reportProblems" | "duties" | "warn" | "peerDamage"> {
  readonly start: Pick<LocalPostgresOptions["start"], "dataDir" | "stateDir" | "user">;
  /** Null while PostgreSQL is stopped. */
  readonly instance: () => { readonly background: SqlRunner } | null;
  readonly isPrimary: () => boolean;
  readonly shutdownSignal: AbortSignal;
}

interface Scan {
  readonly steps: AsyncGenerator<ScanStep, void>;
  readonly directory: string;
  /** False after any new evidence, which may concern a page that the scan has passed. */
  isClean: boolean;
  /** The file of the last read. */
  file?: string;
}

export class DamageMonitor {
  readonly passes: Periodic;
  private evidence = NO_EVIDENCE;
  private file: BackgroundFile<Evidence> | null = null;
  private scan: Scan | null = null;
  private hasPolled = false;
  private readonly readErrors: ReadErrors;

  constructor(
    private readonly options: DamageOptions,
    private readonly setFindings: (findings: readonly TakeoverFinding[]) => void,
  ) {
    this.readErrors = new ReadErrors(options.start);
    this.passes = new Periodic(() => this.pass(), {
      intervalMs: PASS_INTERVAL_MS,
      duty: options.duties.add("page_checksums"),
      signal: options.shutdownSignal,
    });
  }

  /** Never rejects: an unreadable file is evidence too. */
  async load(): Promise<void> {
    const { start, warn } = this.options;
    const path = join(start.stateDir, EVIDENCE_FILE);
    const damaged = { ...NO_EVIDENCE, cause: `the record of corrupt pages in ${path} was unreadable` };
    this.file = await BackgroundFile.open<Evidence>({
      path,
      user: start.user,
      schema: EVIDENCE,
      empty: NO_EVIDENCE,
      damaged,
      warn,
    });
    this.evidence = this.file.value;
  }

  async close(): Promise<void> {
    await this.file?.close();
  }

  /** Call it after the core's first step, which is the earliest that it receives findings. */
  start(): void {
    void this.passes.start().run();
  }

  /** Records that something has found a corrupt page in this node's data. */
  suspect(cause: string): void {
    if (this.evidence.cause === null) this.options.warn(`${cause}; verifying all pages`, undefined);
    if (this.scan !== null) this.scan.isClean = false;
    this.update({ cause, scanned: undefined });
  }

  /** PostgreSQL does not count every failure of a base backup, so the source learns of it from this node's status. */
  readonly suspectSource = (node: string, text: string): void => {
    const incarnation = this.options.peerDamage?.().find((peer) => peer.node === node)?.incarnation ?? null;
    const others = this.evidence.sources.filter((source) => source.node !== node);
    this.update({ sources: [...others, { node, incarnation, text, unixMs: Date.now() }] });
  };

  private async pass(): Promise<unknown> {
    const isAccused = this.exchangeWithPeers();
    const session = this.options.instance()?.background;
    if (session === undefined) return SKIPPED;
    const [failure] = await session.query<FailureRow>(LAST_CHECKSUM_FAILURE);
    if (failure !== undefined && failure.failed_at !== this.evidence.failedAt) {
      const where = failure.database === null ? "the shared catalogs" : `database "${failure.database}"`;
      this.suspect(`PostgreSQL found corrupt pages in ${where}`);
    }
    const { cause, directory, failedAt } = this.evidence;
    if (cause === null && directory !== null && directory === (await this.currentDirectory()))
      this.suspect("this data directory had corrupt pages before it was replaced");
    this.hasPolled = true;
    this.update({ failedAt: failure?.failed_at ?? failedAt });
    // The accusing node must see the finding before it can end.
    if (this.evidence.cause !== null && !isAccused) await this.verify();
    return this.confirmReadErrors();
  }

  private async confirmReadErrors(): Promise<void> {
    const { dataDir } = this.options.start;
    for (const error of await this.readErrors.poll()) {
      const { pages } = this.evidence;
      if (pages.length >= SUBJECTS_MAX || pages.some(({ file }) => file === error.file)) continue;
      const page = await findCorruptPage({ ...(await readControlData(dataDir)), dataDir }, error, error.count);
      if (page === null) continue;
      this.suspect("PostgreSQL could not read pages because of an I/O error");
      this.update({ pages: [...pages, page] });
    }
  }

  /** Returns whether a peer reports that its clone has found corrupt pages on this node. */
  private exchangeWithPeers(): boolean {
    const peers = this.options.peerDamage?.() ?? [];
    const sources = this.evidence.sources.filter(({ node, incarnation, unixMs }) => {
      const peer = peers.find((each) => each.node === node);
      const isReplaced = peer !== undefined && incarnation !== null && peer.incarnation !== incarnation;
      return peer?.isCorrupt !== true && !isReplaced && Date.now() - unixMs < SOURCE_REPORT_MS;
    });
    this.update({ sources });
    const accuser = peers.find(({ corruptSources }) => corruptSources.includes(this.options.self));
    if (accuser !== undefined) this.suspect(`the clone of ${accuser.node} found corrupt pages on this node`);
    return accuser !== undefined;
  }

  /** While a known page is corrupt, no further scan could clear the node, so none starts. */
  private async verify(): Promise<void> {
    const { dataDir } = this.options.start;
    const directory = await this.currentDirectory();
    const files = { ...(await readControlData(dataDir)), dataDir };
    const pages = [];
    for (const page of this.evidence.pages) if (await isCorrupt(files, page)) pages.push(page);
    this.update({ pages, directory: pages.length > 0 ? directory : (this.evidence.directory ?? directory) });
    if (this.evidence.scanned?.directory !== directory) this.update({ scanned: undefined });
    if (this.scan?.directory !== directory)
      this.scan =
        pages.length > 0 ? null : { steps: scanPages(files, this.evidence.scanned?.file), directory, isClean: true };
    const { scan } = this;
    if (scan === null) return;
    const isDone = await this.advance(scan).catch((error: unknown) => {
      // A generator that has thrown reports that it is done.
      this.scan = null;
      // The files of a disk that was unmounted meanwhile may have been skipped.
      this.update({ scanned: undefined });
      throw error;
    });
    this.update({
      scanned: scan.isClean && !isDone && scan.file !== undefined ? { directory, file: scan.file } : undefined,
    });
    if (!isDone) return;
    const isVerified = directory === (await this.currentDirectory()) && scan.isClean;
    this.scan = null;
    if (!isVerified) return;
    this.options.warn(`verified all pages; none is corrupt now. Earlier, ${this.evidence.cause}`, undefined);
    this.update({ cause: null, directory: this.evidence.directory === directory ? null : this.evidence.directory });
  }

  /** Returns whether the scan has ended. */
  private async advance(scan: Scan): Promise<boolean> {
    const deadline = deadlineAfter(SCAN_MS_PER_PASS);
    for (let bytes = 0; bytes < SCAN_BYTES_PER_PASS && !deadline.hasPassed();) {
      const { done, value } = await scan.steps.next();
      if (done) return true;
      bytes += value.bytes;
      scan.file = value.file;
      if (value.corrupt === undefined) continue;
      scan.isClean = false;
      this.update({ pages: [...this.evidence.pages, value.corrupt], scanned: undefined });
      if (this.evidence.pages.length >= SUBJECTS_MAX) return true;
    }
    return false;
  }

  private async currentDirectory(): Promise<string> {
    return String((await stat(this.options.start.dataDir, { bigint: true })).ino);
  }

  private update(change: Partial<Evidence>): void {
    const { self, isPrimary, reportProblems } = this.options;
    this.evidence = { ...this.evidence, ...change };
    this.setFindings(damageFindings(this.evidence, self, isPrimary()));
    const isDataSuspect = this.evidence.cause !== null;
    if (isDataSuspect || this.hasPolled) reportProblems("pages", [], { isDataSuspect });
    this.file?.set(this.evidence);
  }
}
