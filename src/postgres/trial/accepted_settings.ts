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
  /** Called when a line was taken out for which a running Postgres may have refused to reload anything. */
  readonly mended: () => void;
}

interface Seen {
  readonly wanted: SafeStartOptions;
  /** Folder and version of Postgres' programs. */
  readonly programs: string;
  /** All files and folders on which the outcome depends. */
  readonly paths: readonly string[];
  /** How they looked before they were read. */
  readonly looks: string;
  readonly outcome: SafeStartOptions;
}

/**
 * The settings with which Postgres starts: those of the operator that it takes, and for a refused one the last value
 * that worked: docs/development/postgres.md#parameter-validation
 *
 * They are tried when something has changed on which the answer depends. A start needs no trial: it is one. Only if it
 * fails, and these settings never worked before, the refused ones are looked for.
 */
export class AcceptedSettings {
  private readonly options: AcceptedSettingsOptions;
  private readonly folder: string;
  private readonly file: AcceptedFile;
  private last: Promise<unknown> = Promise.resolve();
  /** What the start under way tries. */
  private starting: Stored | null = null;
  /** The digest for which the last trial found out nothing: it is not repeated at once. */
  private untried = "";
  private settled = false;
  private told = "";
  /** What the last look found, for the next one. */
  private seen: Seen | null = null;

  constructor(wanted: SafeStartOptions, options: AcceptedSettingsOptions) {
    this.options = options;
    this.folder = join(resolve(wanted.stateDir), "postgres");
    this.file = new AcceptedFile(join(this.folder, "accepted.json"), wanted.user);
  }

  /**
   * Finds out what Postgres takes of these settings and of the files in its directory. Returns what a running one may
   * reload.
   *
   * @param again also if nothing has changed that the sidecar knows of: a library may have been removed.
   */
  settle(wanted: SafeStartOptions, again = false): Promise<SafeStartOptions> {
    return this.inTurn(() => this.settleNow(wanted, again));
  }

  /** The settings for a start: those that are known to be accepted, else all that are wanted. */
  begin(wanted: SafeStartOptions): Promise<SafeStartOptions> {
    return this.inTurn(async () => {
      const { parts, digest } = await this.look(wanted);
      const stored = await this.file.read();
      if (stored?.digest === digest) this.starting = stored;
      else {
        this.starting = { digest, accepted: parts, refused: [], worked: stored?.worked ?? null };
        // What was refused of ALTER SYSTEM takes part in this start again.
        await putAside(wanted, []);
      }
      return withParts(wanted, this.starting.accepted);
    });
  }

  /** The start that was begun last is done. */
  async worked(wanted: SafeStartOptions): Promise<void> {
    await this.inTurn(async () => {
      const { starting } = this;
      if (starting === null) return;
      await this.take(wanted, { ...starting, worked: starting.accepted });
      await keepTls(wanted, starting.accepted);
    });
  }

  /**
   * The start that was begun last has failed. Returns what to start Postgres with instead: what it accepts, or if that
   * is the same, the settings of the last start that worked. Null: the settings are not to blame.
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

  /** Every two seconds. Reading the files takes some thirty calls, and seeing that none has changed a few at once. */
  private async settleNow(wanted: SafeStartOptions, again: boolean): Promise<SafeStartOptions> {
    const { seen } = this;
    const programs = `${wanted.binaries.binDir} ${wanted.binaries.version}`;
    const looks = seen === null ? "" : await looksOf(seen.paths);
    if (!again && seen?.looks === looks && seen.wanted === wanted && seen.programs === programs) return seen.outcome;
    await makeFolder(wanted.stateDir, wanted.user);
    const found = await this.look(wanted);
    const outcome = await this.settleAnew(wanted, found, again);
    // The first time the files were not known before they were read: one may have changed meanwhile.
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
    // An operator who has mended something restarts the sidecar.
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
      else this.options.warn(`cannot try the settings of Postgres: ${explain(error)}`, error);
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
    for (const trouble of troubles) this.options.warn(`${trouble.text}; next: ${trouble.next}`, trouble.code);
    this.options.tell(troubles);
  }
}

/** Takes the refused lines of ALTER SYSTEM out of its file. Returns whether any line changed. */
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
 * With what the running Postgres has in memory, although it could not start with it again. A certificate whose file was
 * damaged still serves, and a reload without it would cut off all clients that ask for TLS.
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

/** Adds the last values that worked in place of the refused ones, if Postgres still takes them. */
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
    // ALTER SYSTEM has its own file, which the sidecar does not fill: the value goes to the file below it.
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

/** What Postgres refuses is left out first, then all that is new. */
const ATTEMPTS = 3;

/** Starts Postgres with the settings of the operator, or with those of them that it takes. */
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
      // New settings must not be set aside for a failure that they did not cause.
      if (error instanceof DamagedWal) throw error;
      const instead = closing.aborted || attempt === ATTEMPTS ? null : await accepted.instead(wanted, explain(error));
      if (instead === null) throw error;
      start = instead;
    }
  }
}
