import { join, resolve } from "node:path";
import { isFailure, withHint } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { sameItems } from "../../core/shallow_equal.js";
import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { setRejectedLines } from "../data_directory/auto_conf.js";
import { DamagedWal } from "../data_directory/wal_damage.js";
import { Instance } from "../server/instance.js";
import { usesCollector } from "../server/log_settings.js";
import { makeServerDir, type SafeStartOptions } from "../server/start_options.js";
import { defaultTlsParts, isDefaultTls } from "./default_tls.js";
import { dataDirConfLinesOf, dryStart, removeValidationDirs, settingsOf } from "./dry_start.js";
import { type Attempt, familyOf, findRefused, type Refused } from "./find_rejected.js";
import { digestOf, fingerprintFiles, type Part, readConfigParts, referencedFiles } from "./parts.js";
import { rejectedSettingProblem, wouldNotStartProblem } from "./problems.js";
import { AcceptedFile, type StoredValidation } from "./stored.js";
import { savedTlsSettings, saveTlsFiles, tlsFingerprint } from "./tls_copies.js";

export interface AcceptedSettingsOptions {
  /** For hints. */
  readonly node?: string;
  readonly reportProblems: (problems: readonly Problem[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
  /** Called after removing a line that may have made the running server ignore reloads. */
  readonly onLinesChanged: () => void;
}

interface CachedResult {
  readonly wanted: SafeStartOptions;
  /** Cluster-wide settings replace these within the same options. */
  readonly userSettings: SafeStartOptions["userSettings"];
  /** Directory and version of the PostgreSQL binaries. */
  readonly binaryVersion: string;
  /** All files and directories on which the outcome depends. */
  readonly paths: readonly string[];
  /** Their fingerprint, taken before they were read. */
  readonly fingerprint: string;
  readonly outcome: SafeStartOptions;
}

/**
 * Determines the settings with which PostgreSQL starts: the configured ones that it accepts, and the last working value
 * for each rejected one: design/server.md#parameter-validation
 *
 * Settings are validated whenever an input changes. A start needs no separate validation. Rejected settings are
 * searched for only if it fails with settings that have never worked.
 */
export class AcceptedSettings {
  private readonly options: AcceptedSettingsOptions;
  private readonly dir: string;
  private readonly file: AcceptedFile;
  private readonly mutex = new Mutex();
  /** The settings of the start in progress. */
  private starting: StoredValidation | null = null;
  /** Digest of the last inconclusive validation, which is not repeated immediately. */
  private inconclusiveDigest = "";
  /** The parts with which the sidecar last logged in. */
  private loggedIn: readonly Part[] | undefined;
  /** Digest of inputs with which a login failed for another reason. They are not tried again. */
  private unverifiedDigest = "";
  private validatedOnce = false;
  private lastReported = "";
  /** Cached result of the last check. */
  private cached: CachedResult | null = null;
  /** The fingerprint of the TLS files at the last check. Null if `ssl` is off or PostgreSQL rejects them. */
  tlsFiles: string | null = null;
  /** Whether the last test start rejected something. Another one would then show its repair. */
  failsTestStart = false;

  constructor(desired: SafeStartOptions, options: AcceptedSettingsOptions) {
    this.options = options;
    this.dir = join(resolve(desired.stateDir), "postgres");
    this.file = new AcceptedFile(join(this.dir, "accepted.json"), desired.user);
  }

  /**
   * Validates these settings and the data directory's configuration files. Returns the settings that a running server
   * may reload.
   *
   * @param force validates even if no known input has changed, since a library may have been removed.
   */
  validate(desired: SafeStartOptions, force = false): Promise<SafeStartOptions> {
    return this.mutex.run(() => this.validateIfChanged(desired, force));
  }

  /** Whether `validate` last returned earlier settings, because it could not try the current ones. */
  get isInconclusive(): boolean {
    return this.inconclusiveDigest !== "";
  }

  /** Returns the parts of a configuration that is not in effect, and the parts that PostgreSQL rejects at present. */
  async partsOf(candidate: SafeStartOptions): Promise<Record<"parts" | "rejected", readonly Part[]>> {
    const { parts } = await this.readInputs(candidate);
    return { parts, rejected: ((await this.file.read())?.refused ?? []).flatMap((each) => each.parts) };
  }

  /** Returns the settings for a start: the validated ones if they are current, otherwise all configured ones. */
  begin(desired: SafeStartOptions): Promise<SafeStartOptions> {
    return this.mutex.run(async () => {
      const { parts, digest } = await this.readInputs(desired);
      const stored = await this.file.read();
      if (stored?.digest === digest) this.starting = stored;
      else {
        this.starting = { digest, accepted: parts, refused: [], worked: stored?.worked ?? null };
        // Previously rejected ALTER SYSTEM values are retried in this start.
        await disableRejectedLines(desired, []);
      }
      return withParts(desired, this.starting.accepted);
    });
  }

  /** Records that the last start succeeded. */
  async worked(desired: SafeStartOptions): Promise<void> {
    await this.mutex.run(async () => {
      const { starting } = this;
      if (starting === null) return;
      this.loggedIn = starting.accepted;
      await this.applyOutcome(desired, { ...starting, worked: starting.accepted });
      await saveTlsFiles(desired, starting.accepted);
    });
  }

  /**
   * Called when the last start has failed. Returns the settings to retry with: the accepted ones, or if these just
   * failed, those of the last successful start. Returns null if the settings are not the cause.
   */
  async fallback(desired: SafeStartOptions, output: string): Promise<SafeStartOptions | null> {
    const tried = this.starting;
    if (tried === null) return null;
    await this.validate(desired, true);
    return this.mutex.run(async () => {
      const stored = await this.file.read();
      if (stored === null) return null;
      this.starting = stored;
      if (!sameParts(stored.accepted, tried.accepted)) return withParts(desired, stored.accepted);
      const { worked } = stored;
      if (worked === null || sameParts(worked, tried.accepted)) return null;
      const parts = stored.accepted.filter((part) => !worked.some((other) => isSame(part, other)));
      const refused = [...stored.refused, { parts, serverError: output }];
      this.starting = { ...stored, accepted: worked, refused };
      // A test start would accept these parts again.
      this.failsTestStart = false;
      await disableRejectedLines(desired, refused);
      return withParts(desired, worked);
    });
  }

  /**
   * If the settings have changed and prevent the sidecar's login, returns to the previous ones until an input changes.
   *
   * @param tryLogin reloads the server with these settings, and returns the error of a new session, or null.
   */
  async verifyLogin(
    desired: SafeStartOptions,
    tryLogin: (settings: SafeStartOptions) => Promise<string | null>,
  ): Promise<void> {
    const [stored, previous] = [await this.file.read(), this.loggedIn];
    if (stored === null || previous === undefined || sameParts(stored.accepted, previous)) return;
    if (stored.lockedOut === true || stored.digest === this.unverifiedDigest) return;
    const error = await tryLogin(withParts(desired, withLoadedValues(stored)));
    if (error === null) {
      this.loggedIn = stored.accepted;
      return;
    }
    // A start waits for this mutex and holds the operation queue, which `tryLogin` needs. Its outcome supersedes
    // this one.
    const use = async (outcome: StoredValidation) => {
      const settings = await this.mutex.run(async () =>
        this.loggedIn === previous ? this.applyOutcome(desired, outcome) : null,
      );
      return settings && tryLogin(settings);
    };
    if ((await use(revertedTo(previous, stored, error))) === null) return;
    this.unverifiedDigest = stored.digest;
    await use(stored);
  }

  private async readInputs(desired: SafeStartOptions) {
    const paths = [join(resolve(desired.dataDir), "postgresql.auto.conf"), resolve(desired.stateDir), this.dir];
    const configured = await readConfigParts(desired.dataDir, desired.userSettings, (path) => paths.push(path));
    const parts = [...defaultTlsParts(desired, configured, (await this.file.read())?.accepted ?? []), ...configured];
    return { parts, digest: await digestOf(desired, parts), paths: [...paths, ...referencedFiles(desired, parts)] };
  }

  /**
   * Runs every two seconds. Reading the files takes about thirty system calls, so a few parallel stats first check for
   * changes.
   */
  private async validateIfChanged(desired: SafeStartOptions, force: boolean): Promise<SafeStartOptions> {
    const { cached } = this;
    const { userSettings } = desired;
    const binaryVersion = `${desired.binaries.binDir} ${desired.binaries.version}`;
    const fingerprint = cached === null ? "" : await fingerprintFiles(cached.paths);
    if (
      !force &&
      cached?.fingerprint === fingerprint &&
      cached.wanted === desired &&
      cached.userSettings === userSettings &&
      cached.binaryVersion === binaryVersion
    )
      return cached.outcome;
    await makeServerDir(desired.stateDir, desired.user);
    const inputs = await this.readInputs(desired);
    const tlsFiles = await tlsFingerprint(desired, inputs.parts);
    const outcome = await this.validateParts(desired, inputs, force);
    await this.recordTlsFiles(desired, inputs.digest, tlsFiles);
    // The fingerprint is valid only if the same files were known before reading, or one could have changed unnoticed.
    const complete = cached !== null && sameItems(cached.paths, inputs.paths);
    this.cached = {
      wanted: desired,
      userSettings,
      binaryVersion,
      paths: inputs.paths,
      fingerprint: complete ? fingerprint : "",
      outcome,
    };
    return outcome;
  }

  /** Also updates the copies, which would otherwise hold an expired certificate after enough renewals. */
  private async recordTlsFiles(desired: SafeStartOptions, digest: string, fingerprint: string | null): Promise<void> {
    const stored = await this.file.read();
    const isRejected = stored?.refused.some(({ parts }) => parts.some(({ name }) => familyOf(name) === "ssl"));
    const before = this.tlsFiles;
    this.tlsFiles = isRejected ? null : fingerprint;
    if (this.tlsFiles === null || this.tlsFiles === before || stored?.digest !== digest) return;
    await saveTlsFiles(desired, stored.accepted, this.tlsFiles).catch((error: unknown) =>
      this.options.warn(`could not copy PostgreSQL's TLS files: ${errorMessage(error)}`, error),
    );
  }

  private async validateParts(
    desired: SafeStartOptions,
    { parts, digest }: Pick<StoredValidation, "digest"> & { readonly parts: readonly Part[] },
    force: boolean,
  ): Promise<SafeStartOptions> {
    const stored = await this.file.read();
    // A sidecar that reattaches to a server has just logged in.
    this.loggedIn ??= stored?.accepted;
    // Revalidate after a sidecar restart, since the operator may have fixed the cause.
    const mayBeFixed = !this.validatedOnce && (stored?.refused ?? []).length > 0;
    this.validatedOnce = true;
    if (this.inconclusiveDigest !== digest) this.inconclusiveDigest = "";
    if (!mayBeFixed && stored?.digest === digest && (!force || stored.lockedOut === true))
      return this.applyOutcome(desired, stored);
    const known = stored === null ? desired : withParts(desired, stored.accepted);
    if (!force && this.inconclusiveDigest === digest) return known;
    await removeValidationDirs(this.dir);
    const attempt: Attempt = (tried) => dryStart(desired, tried, this.dir);
    const worked = stored?.worked ?? null;
    try {
      const { accepted, refused } = await findRefused(parts, attempt);
      const kept = await withLastWorkingValues(accepted, refused, worked ?? [], attempt, () =>
        savedTlsSettings(desired, worked ?? []),
      );
      this.inconclusiveDigest = "";
      this.failsTestStart = refused.some((each) => !each.parts.every(isDefaultTls));
      return await this.applyOutcome(desired, { digest, accepted: kept, refused, worked });
    } catch (error) {
      this.failsTestStart ||= isFailure(error, "BASELINE_START_FAILED");
      if (isFailure(error, "BASELINE_START_FAILED")) this.reportProblems([wouldNotStartProblem(error.message)]);
      else
        this.options.warn(
          `could not validate the PostgreSQL settings with a test start: ${errorMessage(error)}`,
          error,
        );
      this.inconclusiveDigest = digest;
      return known;
    }
  }

  private async applyOutcome(desired: SafeStartOptions, outcome: StoredValidation): Promise<SafeStartOptions> {
    const { accepted, refused } = outcome;
    this.cached = null;
    if (await disableRejectedLines(desired, refused)) this.options.onLinesChanged();
    await this.file.write(outcome);
    // A PostgreSQL build without SSL rejects the defaults. That is no error in the configuration, and `status` warns.
    const configured = refused.filter(({ parts }) => !parts.every(isDefaultTls));
    const server = { major: desired.binaries.major, node: this.options.node };
    this.reportProblems(configured.map((each) => rejectedSettingProblem(each, server, accepted)));
    return withParts(desired, withLoadedValues(outcome));
  }

  private reportProblems(problems: readonly Problem[]): void {
    const text = JSON.stringify(problems);
    if (text === this.lastReported) return;
    this.lastReported = text;
    for (const problem of problems) this.options.warn(withHint(problem.text, problem.next, "open"), problem.code);
    this.options.reportProblems(problems);
  }
}

/** Disables the rejected lines in postgresql.auto.conf. Returns whether any line changed. */
function disableRejectedLines({ dataDir, user }: SafeStartOptions, refused: readonly Refused[]): Promise<boolean> {
  const altered = refused.flatMap(({ parts }) => parts.filter(({ from }) => from === "altered"));
  return setRejectedLines(
    dataDir,
    altered.map(({ text }) => text),
    user,
  );
}

function withParts(desired: SafeStartOptions, parts: readonly Part[]): SafeStartOptions {
  return { ...desired, userSettings: settingsOf(parts), dataDirConfLines: dataDirConfLinesOf(parts) };
}

/**
 * Includes values that the running server has loaded but could not start with again. A certificate keeps working after
 * its file is damaged, and a reload without it would reject all TLS clients.
 */
function withLoadedValues({ accepted, refused, worked, lockedOut }: StoredValidation): readonly Part[] {
  // The last entry is then the reverted change, whose previous values `accepted` has exactly.
  const rejected = refused.slice(0, lockedOut === true ? -1 : undefined).flatMap(({ parts }) => parts);
  const kept = (worked ?? []).filter(
    (part) =>
      part.from !== "altered" &&
      !accepted.some(({ name }) => name === part.name) &&
      rejected.some((other) => isRelated(part, other)),
  );
  return [...accepted, ...kept];
}

/** Replaces rejected values with the last working ones, if PostgreSQL still accepts them. */
async function withLastWorkingValues(
  accepted: readonly Part[],
  refused: readonly Refused[],
  worked: readonly Part[],
  attempt: Attempt,
  keptFiles: () => Promise<readonly Part[]>,
): Promise<readonly Part[]> {
  let parts = accepted;
  for (const { parts: rejected } of refused) {
    const before = worked.filter(
      (part) => rejected.some((other) => isRelated(part, other)) && !parts.some((other) => other.name === part.name),
    );
    const restored = before.map(asRestored);
    const unchanged = before.every((part) => rejected.some((other) => isSame(part, other)));
    const files = rejected.some(({ name }) => familyOf(name) === "ssl") ? await keptFiles() : [];
    for (const more of [unchanged ? [] : restored, files]) {
      if (more.length === 0 || (await attempt([...parts, ...more])) !== null) continue;
      parts = [...parts, ...more];
      break;
    }
  }
  return parts;
}

/** The sidecar does not add user values to postgresql.auto.conf, so the value goes into postgresql.conf. */
function asRestored(part: Part): Part {
  return part.from === "altered" ? { ...part, from: "own" } : part;
}

/** Rejects the whole change, since a search for its cause would lock out clients again with each attempt. */
function revertedTo(previous: readonly Part[], stored: StoredValidation, error: string): StoredValidation {
  const added = stored.accepted.filter((part) => !previous.some((other) => isSame(part, other)));
  const removed = previous.filter((part) => !stored.accepted.some((other) => isSame(part, other)));
  const change = {
    parts: added.length > 0 ? added : removed,
    serverError: `logins failed after the reload (${error})`,
  };
  const accepted = previous.map((part) => (removed.includes(part) ? asRestored(part) : part));
  return { ...stored, accepted, refused: [...stored.refused, change], lockedOut: true };
}

function isRelated(part: Part, other: Part): boolean {
  return part.name === other.name || (familyOf(part.name) !== null && familyOf(part.name) === familyOf(other.name));
}

function isSame(part: Part, other: Part): boolean {
  return part.from === other.from && part.name === other.name && part.text === other.text;
}

function sameParts(some: readonly Part[], others: readonly Part[]): boolean {
  return JSON.stringify(some) === JSON.stringify(others);
}

/** The second attempt omits rejected settings, and the third all changed ones. */
const ATTEMPTS = 3;

/** Starts PostgreSQL with the configured settings, falling back to those that it accepts. */
export async function startAccepted(
  accepted: AcceptedSettings,
  desired: SafeStartOptions,
  warn: (text: string, cause: unknown) => void,
  closing: AbortSignal,
  startInstance = Instance.start,
): Promise<Instance> {
  const { superuser } = desired.hba;
  // A start with an unusable log_directory would succeed without the collector, and so prove a wrong value to work.
  if (usesCollector(desired.userSettings)) await accepted.validate(desired);
  let start = await accepted.begin(desired);
  for (let attempt = 1; ; attempt++) {
    try {
      const instance = await startInstance({ start, superuser, warn });
      await accepted.worked(desired);
      return instance;
    } catch (error) {
      // Do not discard new settings for a failure that they did not cause.
      if (error instanceof DamagedWal || desired.fenced?.aborted === true) throw error;
      const fallback =
        closing.aborted || attempt === ATTEMPTS ? null : await accepted.fallback(desired, errorMessage(error));
      if (fallback === null) throw error;
      start = fallback;
    }
  }
}
