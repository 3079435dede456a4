/** Decides whether the node's server loads the commit guard: design/replication.md#commit-guard */
import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import type { PostgresReport } from "../../core/messages/postgres.js";
import type { Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { deadlineAfter, withTimeout } from "../../platform/polling.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import { DamagedWal } from "../data_directory/wal_damage.js";
import { Instance, type InstanceOptions } from "../server/instance.js";
import { fileSettings } from "../server/settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow } from "../session/runner.js";
import { dataDirConfValue } from "../validation/parts.js";
import { libraryEntry } from "./location.js";
import { OVERRIDDEN, startFailedProblem, untestedProblem } from "./problems.js";
import { ModuleVerifier, type Verdict } from "./verifier.js";

export const PRELOAD_PARAMETER = "shared_preload_libraries";
/** After this time, PostgreSQL starts without a module whose test is still running. */
const TEST_WAIT_MS = 30_000;
const ABORT_POLL_MS = 20;
/** A single failure, such as a killed process, must not leave the server unprotected. */
const GUARDED_ATTEMPTS = 2;

interface CommitGuardOptions {
  readonly commitGuard?: boolean;
  readonly report: (report: PostgresReport) => void;
  readonly reportProblems: ReportProblems;
  readonly warn: (text: string, cause: unknown) => void;
}

export class CommitGuard {
  private readonly verifier: ModuleVerifier;
  /** Set while a server runs that did not start with a module that passed its test. */
  private startFailure: Problem | null = null;
  /** The text of the problem, or null without one. Undefined before the first verdict. */
  private reported: string | null | undefined;
  private wasUsable: boolean | undefined;
  private advanceTest: "due" | "running" | "obsolete" = "due";

  constructor(
    private readonly options: CommitGuardOptions,
    private readonly closing: AbortSignal,
  ) {
    this.verifier = new ModuleVerifier(closing);
  }

  /**
   * Tests the module while the node waits for its bootstrap, clone or adoption, which may depend on the result. Called
   * periodically, so that a module that is installed meanwhile is found.
   */
  async testInAdvance(start: SafeStartOptions): Promise<void> {
    if (this.advanceTest !== "due") return;
    this.advanceTest = "running";
    try {
      await this.usableModule(start);
    } catch (error) {
      if (!this.closing.aborted) this.options.warn("could not test the commit guard in advance", error);
    } finally {
      if (this.advanceTest === "running") this.advanceTest = "due";
    }
  }

  /** Starts PostgreSQL with the module if possible, and otherwise without it. */
  readonly start = async (options: InstanceOptions): Promise<Instance> => {
    const { start } = options;
    this.startFailure = null;
    this.advanceTest = "obsolete";
    const path = await this.usableModule(start);
    if (path === undefined) return Instance.start(options);
    let failure: unknown;
    for (let attempt = 0; attempt < GUARDED_ATTEMPTS; attempt++) {
      try {
        return await Instance.start({ ...options, start: await withModule(start, path) });
      } catch (error) {
        if (error instanceof DamagedWal || this.closing.aborted || start.fenced?.aborted === true) throw error;
        failure = error;
      }
    }
    const instance = await Instance.start(options);
    this.startFailure = startFailedProblem(failure);
    return instance;
  };

  /**
   * Returns the options for the configuration file of a running server. A loaded module stays in it even if its file is
   * gone, because a pending restart would invite the operator to end the protection. It also stays if the next
   * start will use another file, so that an upgrade of the package causes no restart.
   */
  async forRunning({ running }: Instance, start: SafeStartOptions): Promise<SafeStartOptions> {
    this.advanceTest = "obsolete";
    if (this.options.commitGuard !== true) return start;
    const usable = await this.usableModule(start);
    const path = running.commitGuard ?? usable;
    return path === undefined ? start : withModule(start, path);
  }

  /** Whether the server has loaded a tested module. Absent if it has not, and the guard is disabled. */
  async observe({ running, observer }: Instance): Promise<{ readonly commitGuard?: boolean }> {
    if (running.commitGuard === undefined) return this.options.commitGuard === true ? { commitGuard: false } : {};
    const { names } = await oneRow<{ names: string }>(
      observer,
      `select current_setting('${PRELOAD_PARAMETER}') as names`,
    );
    return { commitGuard: names.endsWith(libraryEntry(running.commitGuard)) };
  }

  private async usableModule(start: SafeStartOptions): Promise<string | undefined> {
    const { commitGuard, report, reportProblems, warn } = this.options;
    if (commitGuard !== true) return undefined;
    const verdict = await this.verdictFor(start);
    const problem = typeof verdict === "string" ? null : verdict;
    if ((problem?.text ?? null) !== this.reported) {
      this.reported = problem?.text ?? null;
      if (problem !== null) warn(withHint(problem.text, problem.next, "open"), problem.code);
      reportProblems("commit_guard", problem === null ? [] : [problem]);
    }
    const isUsable = problem === null;
    if (isUsable !== this.wasUsable) report({ kind: "commit_guard_tested", isUsable });
    // A report is dropped until the core has started, which only a start of PostgreSQL proves.
    if (this.advanceTest === "obsolete") this.wasUsable = isUsable;
    return typeof verdict === "string" ? verdict : undefined;
  }

  private async verdictFor(start: SafeStartOptions): Promise<Verdict> {
    return this.startFailure ?? ((await isOverridden(start)) ? OVERRIDDEN : this.awaitVerdict(start));
  }

  /** Fencing and a shutdown wait for a start in progress, so they end this wait. */
  private async awaitVerdict(start: SafeStartOptions): Promise<Verdict> {
    const pending = this.verifier.verify(start);
    for (const deadline = deadlineAfter(TEST_WAIT_MS); !deadline.hasPassed();) {
      const verdict = await withTimeout(pending, ABORT_POLL_MS, () => null);
      this.closing.throwIfAborted();
      start.fenced?.throwIfAborted();
      if (verdict !== null) return verdict;
    }
    return untestedProblem(TEST_WAIT_MS);
  }
}

/** ALTER SYSTEM overrides the generated file. The sidecar removes its value only if `postgres.settings` has one. */
async function isOverridden({ dataDir, userSettings }: SafeStartOptions): Promise<boolean> {
  return (
    !Object.hasOwn(fileSettings(userSettings), PRELOAD_PARAMETER) &&
    Object.hasOwn(await readAutoConf(dataDir), PRELOAD_PARAMETER)
  );
}

/** The module comes last, so that its log hook runs first and no other one can skip it. */
async function withModule(start: SafeStartOptions, path: string): Promise<SafeStartOptions> {
  const others =
    lookUp(fileSettings(start.userSettings), PRELOAD_PARAMETER) ?? (await dataDirConfValue(start, PRELOAD_PARAMETER));
  const libraries = others?.trim() ? `${others}, ${libraryEntry(path)}` : libraryEntry(path);
  return { ...start, commitGuard: { path, libraries } };
}
