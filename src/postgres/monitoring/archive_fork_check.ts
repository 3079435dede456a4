/**
 * With the section `backup`, a leader inspects the repository before it archives, and then periodically:
 * design/regions.md#forks
 */

import { withHint } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { removalAlong } from "../../core/view/forks.js";
import type { History } from "../../core/wal/history.js";
import { TERM_NONE, type Term } from "../../core/wal/position.js";
import type { Duty } from "../../platform/duties.js";
import { abortAfter } from "../../platform/polling.js";
import { archiveForkProblems, isRemovedInRepository, REPLACED_LEADER } from "../backup_repository/forks.js";
import { backupsOfAllVersions } from "../backup_repository/major_version.js";
import { aboutRepository, ownRepositories } from "../backup_repository/read_each.js";
import type { Repository } from "../backup_repository/repository.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { historyFileName, parseHistoryFile } from "../data_directory/history_file.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { readRestores } from "../rulesets/restore_table.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import { filesWithStatus } from "../server/archive_status.js";
import { beginArchiving, isArchiving, NOT_ARCHIVING } from "../server/archiving.js";
import type { SqlRunner } from "../session/runner.js";

/** Archiving waits this long for the first inspection. An unreadable repository proves nothing. */
const FIRST_DEADLINE_MS = 10_000;
const INTERVAL_MS = 60_000;
/** The pause after an inspection is at least this many times its duration, since listing an archive can be slow. */
const PAUSE_FACTOR = 20;
/** Less than the time after which the check is reported as overdue. */
const PAUSE_MAX_MS = 20 * 60_000;

export interface ForkCheckOptions extends LocalPostgresOptions {
  /** The history of this node's timeline, or null if it is not the leader. */
  readonly leaderHistory: () => History | null;
}

/** The findings of one term. */
interface Findings {
  readonly timeline: Term;
  /** An unreadable repository keeps its last entry. */
  readonly byRepository: Map<Repository, { readonly wasTaken: boolean; readonly problems: readonly Problem[] }>;
  /** Ends the inspections. A primary that restarts keeps its term, and gets a new signal. */
  readonly signal: AbortSignal;
  /** An inspection may outlast the interval. */
  readonly running: Map<Repository, Promise<void>>;
  dueMs: number;
  /** False until archiving no longer waits for the first inspection. */
  isInspected: boolean;
}

type Own = Awaited<ReturnType<ArchiveForkCheck["readOwn"]>>;

export class ArchiveForkCheck {
  private findings: Findings | null = null;
  private isReplaced = false;
  /** False until a check is conclusive; inherited problems remain meanwhile. */
  private hasResult = false;
  private readonly duty: Duty | null;

  constructor(private readonly options: ForkCheckOptions) {
    this.duty = options.start.repository === undefined ? null : options.duties.add("archive_forks");
  }

  /** Called periodically on an established leader. Starts or stops archiving, and returns whether it is on. */
  async lead(session: SqlRunner, history: History, signal: AbortSignal): Promise<boolean> {
    const { start, timed, leaderHistory, reportProblems } = this.options;
    const { duty } = this;
    if (duty === null) return true;
    const isOn = await isArchiving(start.dataDir);
    signal.throwIfAborted();
    const findings = this.findingsOf(history.timeline, signal);
    if (performance.now() >= findings.dueMs) {
      const isFirst = !findings.isInspected && !isOn;
      const own = await this.readOwn(session, history, isFirst).catch((error: unknown) => void duty.failed(error));
      findings.dueMs = performance.now() + INTERVAL_MS;
      const inspection = own && duty.run(() => this.inspectAll(findings, own), signal);
      if (isFirst) await inspection;
      signal.throwIfAborted();
      findings.isInspected = true;
    }
    const problems = [...findings.byRepository.values()].flatMap((each) => each.problems);
    this.hasResult ||= duty.hasSucceeded || this.isReplaced || problems.length > 0;
    if (this.hasResult) reportProblems("archive_fork", this.isReplaced ? [REPLACED_LEADER] : problems);
    if (this.isReplaced && isOn) {
      await writeAutoConf(start.dataDir, NOT_ARCHIVING, start.user);
      await session.query("select pg_reload_conf()");
    }
    if (this.isReplaced) return false;
    const isLeader = () => !signal.aborted && leaderHistory() === history;
    if (!isOn && isLeader()) await beginArchiving(start, { session, isLeader }, history, timed);
    return isLeader();
  }

  private findingsOf(timeline: Term, signal: AbortSignal): Findings {
    const ofTerm = this.findings?.timeline === timeline ? this.findings : null;
    if (ofTerm?.signal === signal) return ofTerm;
    const { byRepository = new Map(), isInspected = false } = ofTerm ?? {};
    this.findings = { timeline, byRepository, signal, running: new Map(), dueMs: 0, isInspected };
    return this.findings;
  }

  private async readOwn(session: SqlRunner, history: History, isFirst: boolean) {
    const ready = isFirst ? await filesWithStatus(this.options.start.dataDir, "ready") : [];
    const records = await listRulesets(session);
    return {
      history,
      isFirst,
      members: records.flatMap(({ number, ruleset }) => (number.term === history.timeline && ruleset?.members) || []),
      // PostgreSQL archives a history file before any segment.
      hasArchivedNothing: ready.includes(historyFileName(history.timeline)),
      removal: removalAlong(records, history),
      restoreTerm: (await readRestores(session)).at(-1)?.term ?? TERM_NONE,
    };
  }

  private async inspectAll(findings: Findings, own: Own): Promise<void> {
    const inspections = ownRepositories(this.options.start).map((each) => {
      const { running } = findings;
      if (!running.has(each))
        running.set(
          each,
          this.inspect(each, findings, own).finally(() => running.delete(each)),
        );
      return running.get(each);
    });
    for (const result of await Promise.allSettled(inspections)) if (result.status === "rejected") throw result.reason;
  }

  private async inspect(repository: Repository, findings: Findings, own: Own): Promise<void> {
    const { logEvent, leaderHistory } = this.options;
    const { timeline } = findings;
    const startedMs = performance.now();
    const signal = own.isFirst ? abortAfter(FIRST_DEADLINE_MS, findings.signal) : findings.signal;
    const backups = backupsOfAllVersions(await repository.list(signal));
    this.isReplaced ||= isRemovedInRepository(backups, own.members);
    const archived = await repository.timelines(signal);
    const bytes = archived.withHistory.includes(timeline) ? await repository.historyFile(timeline, signal) : null;
    const file = bytes === null ? null : parseHistoryFile(timeline, bytes);
    const before = findings.byRepository.get(repository);
    const wasTaken = before?.wasTaken || (own.hasArchivedNothing && archived.withWal.includes(timeline));
    const archivedHistory = file?.kind === "history" ? file.history : null;
    const evidence = { ...own, archived, archivedHistory, backups, wasTaken };
    const problems = this.isReplaced
      ? [REPLACED_LEADER]
      : archiveForkProblems(evidence).map((each) => ({ ...each, text: aboutRepository(repository, each.text) }));
    // A long listing may include the timeline of this node's successor.
    for (const { code, text, next } of leaderHistory()?.timeline === timeline ? problems : [])
      if (!before?.problems.some((known) => known.text === text))
        logEvent?.({ level: "error", mark: "archive_forked", text: withHint(text, next), data: { code } });
    findings.byRepository.set(repository, { wasTaken, problems });
    findings.dueMs = Math.max(
      findings.dueMs,
      startedMs + Math.min((performance.now() - startedMs) * PAUSE_FACTOR, PAUSE_MAX_MS),
    );
  }
}
