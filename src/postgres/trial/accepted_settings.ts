import { join, resolve } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { sameItems } from "../../core/same_items.js";
import { explain } from "../../platform/errors.js";
import { setRefusedLines } from "../data_directory/auto_conf.js";
import { DamagedWal } from "../data_directory/wal_damage.js";
import { Instance } from "../server/instance.js";
import { makeFolder, type SafeStartOptions } from "../server/start_options.js";
import { dryStart, ownLinesOf, removeTrials, settingsOf } from "./dry_start.js";
import { type Attempt, familyOf, findRefused, NothingHelps, type Refused } from "./find_refused.js";
import { digestOf, filesNamed, looksOf, type Part, partsOf } from "./parts.js";
import { AcceptedFile, type Stored } from "./stored.js";
import { keepTls, keptTls } from "./tls_copies.js";
import { troubleOf, wouldNotStart } from "./troubles.js";

export interface AcceptedSettingsOptions {
  readonly tell: (troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
  /** Called after removing a line that may have made the running server ignore reloads. */
  readonly mended: () => void;
}

interface Seen {
  readonly wanted: SafeStartOptions;
  /** Directory and version of the PostgreSQL binaries. */
  readonly programs: string;
  /** All files and directories on which the outcome depends. */
  readonly paths: readonly string[];
  /** Their fingerprint, taken before they were read. */
  readonly looks: string;
  readonly outcome: SafeStartOptions;
}

/**
 * Determines the settings with which PostgreSQL starts: the configured ones that it accepts, and the last working value
 * for each rejected one: docs/development/postgres.md#parameter-validation
 *
 * Settings are validated whenever an input changes. A start needs no separate validation. Rejected settings are
 * searched for only if it fails with settings that have never worked.
 */
export class AcceptedSettings {
  private readonly options: AcceptedSettingsOptions;
  private readonly folder: string;
  private readonly file: AcceptedFile;
  private last: Promise<unknown> = Promise.resolve();
  /** The settings of the start in progress. */
  private starting: Stored | null = null;
  /** Digest of the last inconclusive validation, which is not repeated immediately. */
  private untried = "";
  private settled = false;
  private told = "";
  /** Cached result of the last check. */
  private seen: Seen | null = null;

  constructor(wanted: SafeStartOptions, options: AcceptedSettingsOptions) {
    this.options = options;
    this.folder = join(resolve(wanted.stateDir), "postgres");
    this.file = new AcceptedFile(join(this.folder, "accepted.json"), wanted.user);
  }

  /**
   * Validates these settings and the data directory's configuration files. Returns the settings that a running server
   * may reload.
   *
   * @param again validates even if no known input has changed, since a library may have been removed.
   */
  settle(wanted: SafeStartOptions, again = false): Promise<SafeStartOptions> {
    return this.inTurn(() => this.settleNow(wanted, again));
  }

  /** Returns the settings for a start: the validated ones if they are current, otherwise all configured ones. */
  begin(wanted: SafeStartOptions): Promise<SafeStartOptions> {
    return this.inTurn(async () => {
      const { parts, digest } = await this.look(wanted);
      const stored = await this.file.read();
      if (stored?.digest === digest) this.starting = stored;
      else {
        this.starting = { digest, accepted: parts, refused: [], worked: stored?.worked ?? null };
        // Previously rejected ALTER SYSTEM values are retried in this start.
        await putAside(wanted, []);
      }
      return withParts(wanted, this.starting.accepted);
    });
  }

  /** Records that the last start succeeded. */
  async worked(wanted: SafeStartOptions): Promise<void> {
    await this.inTurn(async () => {
      const { starting } = this;
      if (starting === null) return;
      await this.take(wanted, { ...starting, worked: starting.accepted });
      await keepTls(wanted, starting.accepted);
    });
  }

  /**
   * Called when the last start has failed. Returns the settings to retry with: the accepted ones, or if these just
   * failed, those of the last successful start. Returns null if the settings are not the cause.
   */
  async instead(wanted: SafeStartOptions, said: string): Promise<SafeStartOptions | null> {
    const tried = this.starting;
    if (tried === null) return null;
    await this.settle(wanted, true);
    return this.inTurn(async () => {
      const stored = await this.file.read();
      if (stored === null) return null;
      this.starting = stored;
      if (!sameParts(stored.accepted, tried.accepted)) return withParts(wanted, stored.accepted);
      const { worked } = stored;
      if (worked === null || sameParts(worked, tried.accepted)) return null;
      const parts = stored.accepted.filter((part) => !worked.some((other) => isSame(part, other)));
      const refused = [...stored.refused, { parts, said }];
      this.starting = { ...stored, accepted: worked, refused };
      await putAside(wanted, refused);
      return withParts(wanted, worked);
    });
  }

  private inTurn<T>(run: () => Promise<T>): Promise<T> {
    const done = this.last.then(run, run);
    this.last = done.catch(() => undefined);
    return done;
  }

  private async look(wanted: SafeStartOptions) {
    const paths = [join(resolve(wanted.dataDir), "postgresql.auto.conf"), resolve(wanted.stateDir), this.folder];
    const parts = await partsOf(wanted.dataDir, wanted.userSettings, (path) => paths.push(path));
    return { parts, digest: await digestOf(wanted, parts), paths: [...paths, ...filesNamed(wanted, parts)] };
  }

  /**
   * Runs every two seconds. Reading the files takes about thirty system calls, so a few parallel stats first check for
   * changes.
   */
  private async settleNow(wanted: SafeStartOptions, again: boolean): Promise<SafeStartOptions> {
    const { seen } = this;
    const programs = `${wanted.binaries.binDir} ${wanted.binaries.version}`;
    const looks = seen === null ? "" : await looksOf(seen.paths);
    if (!again && seen?.looks === looks && seen.wanted === wanted && seen.programs === programs) return seen.outcome;
    await makeFolder(wanted.stateDir, wanted.user);
    const found = await this.look(wanted);
    const outcome = await this.settleAnew(wanted, found, again);
    // The fingerprint is valid only if the same files were known before reading, or one could have changed unnoticed.
    const complete = seen !== null && sameItems(seen.paths, found.paths);
    this.seen = { wanted, programs, paths: found.paths, looks: complete ? looks : "", outcome };
    return outcome;
  }

  private async settleAnew(
    wanted: SafeStartOptions,
    { parts, digest }: Pick<Stored, "digest"> & { readonly parts: readonly Part[] },
    again: boolean,
  ): Promise<SafeStartOptions> {
    const stored = await this.file.read();
    // Revalidate after a sidecar restart, since the operator may have fixed the cause.
    const mended = !this.settled && (stored?.refused ?? []).length > 0;
    this.settled = true;
    if (!again && !mended && stored?.digest === digest) return this.take(wanted, stored);
    const known = stored === null ? wanted : withParts(wanted, stored.accepted);
    if (!again && this.untried === digest) return known;
    await removeTrials(this.folder);
    const attempt: Attempt = (tried) => dryStart(wanted, tried, this.folder);
    const worked = stored?.worked ?? null;
    try {
      const { accepted, refused } = await findRefused(parts, attempt);
      const kept = await lastValues(accepted, refused, worked ?? [], attempt, () => keptTls(wanted, worked ?? []));
      this.untried = "";
      return await this.take(wanted, { digest, accepted: kept, refused, worked });
    } catch (error) {
      if (error instanceof NothingHelps) this.tell([wouldNotStart(error.message)]);
      else this.options.warn(`could not validate the PostgreSQL settings: ${explain(error)}`, error);
      this.untried = digest;
      return known;
    }
  }

  private async take(wanted: SafeStartOptions, outcome: Stored): Promise<SafeStartOptions> {
    const { accepted, refused } = outcome;
    this.seen = null;
    if (await putAside(wanted, refused)) this.options.mended();
    await this.file.write(outcome);
    this.tell(refused.map((each) => troubleOf(each, accepted)));
    return withParts(wanted, inMemory(outcome));
  }

  private tell(troubles: readonly Trouble[]): void {
    const text = JSON.stringify(troubles);
    if (text === this.told) return;
    this.told = text;
    for (const trouble of troubles) this.options.warn(`${trouble.text}. Hint: ${trouble.next}`, trouble.code);
    this.options.tell(troubles);
  }
}

/** Disables the rejected lines in postgresql.auto.conf. Returns whether any line changed. */
function putAside({ dataDir, user }: SafeStartOptions, refused: readonly Refused[]): Promise<boolean> {
  const altered = refused.flatMap(({ parts }) => parts.filter(({ from }) => from === "altered"));
  return setRefusedLines(
    dataDir,
    altered.map(({ text }) => text),
    user,
  );
}

function withParts(wanted: SafeStartOptions, parts: readonly Part[]): SafeStartOptions {
  return { ...wanted, userSettings: settingsOf(parts), ownLines: ownLinesOf(parts) };
}

/**
 * Includes values that the running server has loaded but could not start with again. A certificate keeps working after
 * its file is damaged, and a reload without it would reject all TLS clients.
 */
function inMemory({ accepted, refused, worked }: Stored): readonly Part[] {
  const wrong = refused.flatMap(({ parts }) => parts);
  const kept = (worked ?? []).filter(
    (part) =>
      part.from !== "altered" &&
      !accepted.some(({ name }) => name === part.name) &&
      wrong.some((other) => isAbout(part, other)),
  );
  return [...accepted, ...kept];
}

/** Replaces rejected values with the last working ones, if PostgreSQL still accepts them. */
async function lastValues(
  accepted: readonly Part[],
  refused: readonly Refused[],
  worked: readonly Part[],
  attempt: Attempt,
  keptFiles: () => Promise<readonly Part[]>,
): Promise<readonly Part[]> {
  let parts = accepted;
  for (const { parts: wrong } of refused) {
    const before = worked.filter(
      (part) => wrong.some((other) => isAbout(part, other)) && !parts.some((other) => other.name === part.name),
    );
    // The sidecar does not add user values to postgresql.auto.conf, so the value goes into postgresql.conf.
    const back = before.map((part) => (part.from === "altered" ? { ...part, from: "own" as const } : part));
    const unchanged = before.every((part) => wrong.some((other) => isSame(part, other)));
    const files = wrong.some(({ name }) => familyOf(name) === "ssl") ? await keptFiles() : [];
    for (const more of [unchanged ? [] : back, files]) {
      if (more.length === 0 || (await attempt([...parts, ...more])) !== null) continue;
      parts = [...parts, ...more];
      break;
    }
  }
  return parts;
}

function isAbout(part: Part, other: Part): boolean {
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
  wanted: SafeStartOptions,
  warn: (text: string, cause: unknown) => void,
  closing: AbortSignal,
): Promise<Instance> {
  const { superuser } = wanted.hba;
  let start = await accepted.begin(wanted);
  for (let attempt = 1; ; attempt++) {
    try {
      const instance = await Instance.start({ start, superuser, warn });
      await accepted.worked(wanted);
      return instance;
    } catch (error) {
      // Do not discard new settings for a failure that they did not cause.
      if (error instanceof DamagedWal) throw error;
      const instead = closing.aborted || attempt === ATTEMPTS ? null : await accepted.instead(wanted, explain(error));
      if (instead === null) throw error;
      start = instead;
    }
  }
}
