import { Failure } from "../../core/failure.js";
import { sameItems } from "../../core/shallow_equal.js";
import type { Duty } from "../../platform/duties.js";
import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { Periodic } from "../../platform/periodic.js";
import { signal } from "../../platform/process/proc_table.js";
import { CommitGuard } from "../commit_guard/commit_guard.js";
import { readControlData } from "../data_directory/control_data.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { updateSettingsFile } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oneRow } from "../session/runner.js";
import { SETTINGS_LOAD, type SettingsLoadRow } from "../sql/configuration.js";
import { AcceptedIdent } from "../validation/accepted_ident.js";
import { AcceptedSettings } from "../validation/accepted_settings.js";
import { identProblem } from "../validation/problems.js";
import { applySettings } from "./apply_settings.js";
import { identFileErrors, observeSettings } from "./observe_settings.js";
import { stopIfReplayIsPaused } from "./paused_replay.js";
import type { ServerAccess } from "./server_access.js";
import { TlsReloader } from "./tls_reloader.js";

/** Short enough for an operator who reloads PostgreSQL and then checks the status. */
const CHECK_INTERVAL_MS = 2_000;
/** A removed library or a changed OS limit is detected only by validating again. */
const REVALIDATE_INTERVAL_MS = 300_000;
/** The repair of a rejected value, such as a new directory or library, changes no file that is watched. */
const REVALIDATE_REJECTED_MS = 10_000;
/** Limits the share of time that its test starts take on a slow host. */
const PAUSE_PER_VALIDATION = 10;

/**
 * Validates the settings, applies them to the running server, and reports pending restarts for `quorate status`. The
 * detailed queries run only after a start, a reload, or a change of role or of the primary's parameters.
 *
 * A check holds `checks` throughout, and enters the operation queue (`serialized`) only to write files and reload. An
 * operation must therefore not await `check` or `refresh`. The check for paused replay uses neither lock.
 */
export class SettingsMonitor {
  readonly accepted: AcceptedSettings;
  readonly ident: AcceptedIdent;
  readonly commitGuard: CommitGuard;
  /** `check` returns at once while another is running or waiting, so that a hung server cannot make them pile up. */
  private checking = false;
  /** An overlapping check could write outdated settings. */
  private readonly checks = new Mutex();
  private last: { readonly instance: Instance; readonly loadedAt: string; readonly inputs: readonly unknown[] } | null =
    null;
  private readonly tlsReloader: TlsReloader;
  private lastReported = "";
  private readonly duty: Duty;
  private validatedMs = performance.now();
  private validationTookMs = 0;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly running: ServerAccess,
  ) {
    this.duty = options.duties.add("settings");
    this.accepted = new AcceptedSettings(options.start, {
      node: options.self,
      reportProblems: (all) => {
        // A value that is accepted now must be applied.
        this.last = null;
        options.reportProblems("settings", all, { isDataSuspect: all.some(({ code }) => code === "would_not_start") });
      },
      warn: options.warn,
      onLinesChanged: () => {
        const instance = running.instance();
        if (instance !== null) signal(instance.running.process, "SIGHUP");
      },
    });
    this.tlsReloader = new TlsReloader(options, running, this.accepted);
    this.ident = new AcceptedIdent(options.start.stateDir, {
      reportProblems: (all) => options.reportProblems("maps", all),
      warn: options.warn,
    });
    this.commitGuard = new CommitGuard(options, running.shutdownSignal);
    void this.commitGuard.testInAdvance(options.start);
    const tick = () => {
      void this.commitGuard.testInAdvance(options.start);
      // `check` reads the same files, and reports a failure.
      stopIfReplayIsPaused(options, running).catch(() => undefined);
      void this.check();
    };
    new Periodic(tick, { intervalMs: CHECK_INTERVAL_MS, signal: running.shutdownSignal }).start();
  }

  /** Checks immediately, as for a server that has just started. */
  async check(): Promise<void> {
    const instance = this.running.instance();
    if (this.checking || instance === null) return;
    this.checking = true;
    try {
      await this.duty.run(() => this.checks.run(() => this.checkInstance(instance, false)));
      if (this.running.instance() === instance)
        if (instance.hasListener) await this.options.tls?.check(`${instance.running.pid} ${this.last?.loadedAt}`);
    } finally {
      this.checking = false;
    }
  }

  /** Writes the current settings and reports what is pending. @throws if that fails, unlike `check`. */
  refresh(instance: Instance): Promise<void> {
    return this.checks.run(async () => {
      await this.checkInstance(instance, this.accepted.isInconclusive);
      if (this.accepted.isInconclusive)
        throw new Failure("SETTINGS_MONITOR_FAILED", "could not validate the PostgreSQL settings with a test start", {
          hint: "check the sidecar log",
        });
    });
  }

  private async validate(force: boolean): Promise<SafeStartOptions> {
    const nowMs = performance.now();
    const ageMs = nowMs - this.validatedMs;
    const mayBeRepaired =
      this.accepted.failsTestStart &&
      ageMs > Math.max(REVALIDATE_REJECTED_MS, PAUSE_PER_VALIDATION * this.validationTookMs);
    const revalidate = force || mayBeRepaired || ageMs > REVALIDATE_INTERVAL_MS;
    if (revalidate) this.validatedMs = nowMs;
    const accepted = await this.accepted.validate(this.options.start, revalidate);
    if (revalidate) this.validationTookMs = performance.now() - nowMs;
    return accepted;
  }

  private async checkInstance(instance: Instance, force: boolean): Promise<void> {
    const { start: desired, report, reportProblems } = this.options;
    const { userSettings } = desired;
    const digests = this.options.ruleDigests?.();
    let start = await this.commitGuard.forRunning(instance, await this.validate(force));
    await this.tlsReloader.reloadIfChanged(instance, start);
    const { loaded_at: loadedAt } = await oneRow<SettingsLoadRow>(instance.background, SETTINGS_LOAD);
    const asPrimary = this.running.isPrimary();
    const { primarySettings } = await readControlData(start.dataDir);
    const inputs = [loadedAt, userSettings, asPrimary, start.commitGuard?.path, ...Object.values(primarySettings)];
    if (!force && this.last?.instance === instance && sameItems(this.last.inputs, inputs)) return;
    // An administrator who reloads PostgreSQL expects the data directory's current postgresql.conf to apply.
    await this.running.serialized(async () => {
      if (this.running.instance() !== instance) return;
      await applySettings(instance, start);
      await this.ident.apply(instance, start);
    });
    await this.accepted.verifyLogin(desired, async (settings) => {
      start = await this.commitGuard.forRunning(instance, settings);
      return this.reloadAndLogIn(instance, start);
    });
    reportProblems("ident", (await identFileErrors(instance)).slice(0, 1).map(identProblem));
    const settings = {
      ...(await observeSettings(this.options.self, instance, { ...start, asPrimary }, userSettings)),
      ...(await this.commitGuard.observe(instance)),
      ...digests,
    };
    if (this.running.instance() !== instance) return;
    this.last = { instance, loadedAt, inputs };
    const text = JSON.stringify(settings);
    if (text !== this.lastReported) report({ kind: "settings_observed", settings });
    this.lastReported = text;
  }

  /**
   * Returns why a new session cannot be opened, or null. The reload needs no session, and the postmaster performs it
   * before it accepts the next connection.
   */
  private async reloadAndLogIn(instance: Instance, start: SafeStartOptions): Promise<string | null> {
    await this.running.serialized(async () => {
      if (this.running.instance() !== instance) return;
      await updateSettingsFile(start);
      signal(instance.running.process, "SIGHUP");
    });
    const logIn = () => instance.withSession(async () => null);
    // One timeout may be due to load.
    const error = await logIn().catch(logIn).catch(errorMessage);
    if (this.running.instance() !== instance) throw new Error("PostgreSQL stopped during the reload");
    return error;
  }
}
