/** Changes the cluster-wide settings: validates a document, has it confirmed, stores it and waits for the nodes. */

import { checkSize } from "../../../config/cluster_settings.js";
import { withHint } from "../../../core/failure.js";
import type { SettingsDocument, SettingsVersion } from "../../../core/messages/cluster_settings.js";
import type { SettingsChangeJson } from "../../../json_output/settings.js";
import { diffDocuments, isSameDocument, mergeDocuments } from "../decide.js";
import { announceConsequences } from "./consequences.js";
import { type FileSettings, readFileSettings } from "./file_settings.js";
import { leaderRefusal, requireApplied, validationsJson } from "./outcome.js";
import { readVersion, requireStatuses, type Session, SettingsRefused } from "./session.js";
import { type Submitted, submit } from "./submit.js";

/** The settings on which a change is based. */
export interface Base {
  /** 0 if the cluster has no cluster-wide settings yet. `files` is then set instead of `stored`. */
  readonly version: number;
  readonly document: SettingsDocument;
  readonly stored: SettingsVersion | null;
  readonly files: FileSettings | null;
}

/** What a command contributes to a change. */
export interface Proposer {
  /** Returns null to keep the settings. `reason` is used if the operator gave none. */
  readonly propose: (base: Base) => Promise<{ readonly document: SettingsDocument; readonly reason?: string } | null>;
  /** Whether the operator has stated this parameter, `hba` or `ident`, regardless of its current value. */
  readonly states: (name: string) => boolean;
  /** Whether the change can be repeated on top of a concurrent change of other settings. */
  readonly merges: boolean;
}

export interface ChangeOptions {
  readonly author: string;
  readonly reason: string | null;
  readonly confirmWithinMs: number | null;
  /** Refuses the change unless this is the current version. */
  readonly ifVersion: number | null;
  readonly dryRun: boolean;
  /** Shows a validated change. @throws CommandFailed if the operator does not confirm it. */
  readonly approve: (base: Base) => Promise<void>;
}

/** Each failed attempt means that another command succeeded. */
const ATTEMPTS_MAX = 10;
const FILES_REASON = "the settings of the configuration files";

interface Change {
  readonly session: Session;
  readonly options: ChangeOptions;
  readonly outcome: SettingsChangeJson;
  readonly base: Base;
  readonly document: SettingsDocument;
  readonly reason: string;
}

export async function changeSettings(
  session: Session,
  proposer: Proposer,
  options: ChangeOptions,
  outcome: SettingsChangeJson,
): Promise<void> {
  await requireStatuses(session);
  let base = await readBase(session, options, outcome);
  refuseDifferingFiles(base, proposer);
  const proposal = await proposer.propose(base);
  let document = proposal?.document ?? base.document;
  const reason = options.reason ?? proposal?.reason ?? "";
  for (let attempt = 1; ; attempt++) {
    const change = { session, options, outcome, base, document, reason };
    outcome.changes = diffDocuments(base.document, document);
    const isUnchanged = base.stored !== null && isSameDocument(base.document, document);
    const step = proposal === null ? keep : isUnchanged ? keepIfCurrent : validateAndStore;
    if ((await step(change)) === "done") return;
    const current = await readBase(session, options, outcome);
    if (attempt === ATTEMPTS_MAX) throw conflict(current, []);
    document = rebase(change, current, proposer);
    base = current;
  }
}

async function readBase(session: Session, { ifVersion }: ChangeOptions, outcome: SettingsChangeJson): Promise<Base> {
  const { leader, version: stored } = await readVersion(session, null);
  const version = stored?.version ?? 0;
  outcome.version = version;
  outcome.confirm_by = stored?.confirmBy ?? null;
  if (ifVersion !== null && ifVersion !== version) {
    const reason = `the current settings version is ${version}, not ${ifVersion}`;
    throw new SettingsRefused("settings_conflict", reason, CONFLICT_HINT);
  }
  if (stored !== null) return { version, document: stored.document, stored, files: null };
  const files = await readFileSettings(session, leader);
  return { version, document: files.document, stored, files };
}

/** The first version would replace the values of all nodes with the leader's. */
function refuseDifferingFiles({ files }: Base, { states }: Proposer): void {
  const open = files?.differences.filter(({ name }) => !states(name)) ?? [];
  if (open.length === 0) return;
  throw new SettingsRefused(
    "settings_differ",
    `the nodes' configuration files have different settings: ${open.map(({ text }) => text).join("; ")}`,
    "move intended differences to nodes.NAME.postgres and run quorate reload --all, or choose the values for all " +
      "nodes with quorate config apply FILE",
  );
}

const CONFLICT_HINT = "review the changes with quorate config history, then try again";

function conflict({ version, stored }: Base, names: readonly string[]): SettingsRefused {
  const what = names.length === 0 ? "the settings" : names.join(", ");
  const reason = `version ${version}${stored === null ? "" : ` by ${stored.author}`} changed ${what} in the meantime`;
  return new SettingsRefused("settings_conflict", reason, CONFLICT_HINT);
}

function rebase({ session, base, document }: Change, current: Base, { merges, states }: Proposer): SettingsDocument {
  if (isSameDocument(current.document, base.document) || isSameDocument(current.document, document)) return document;
  if (!merges) throw conflict(current, []);
  const merged = mergeDocuments(base.document, document, current.document);
  // A stated value that equaled the base is not part of the merged change, but must not be dropped either.
  const replaced = diffDocuments(document, merged.document).settings.filter(({ name }) => states(name));
  const conflicts = [...merged.conflicts, ...replaced.map(({ name }) => name)];
  if (conflicts.length > 0) throw conflict(current, conflicts);
  session.report(`version ${current.version} changed other settings in the meantime; both changes are kept`);
  return merged.document;
}

async function keep({ session, options, outcome, base }: Change): Promise<"done"> {
  outcome.validations = [];
  if (!options.dryRun) await requireApplied(session, outcome, base.version, base.document);
  return "done";
}

/** A new leader can report an outdated version for a moment, but it compares the base of a request reliably. */
async function keepIfCurrent(change: Change): Promise<"done" | "outdated"> {
  const { session, options, base } = change;
  const result = await send(change, base.version, true);
  if (result.kind === "refused") {
    if (result.code === "settings_conflict") return "outdated";
    if (result.code !== "settings_invalid") throw leaderRefusal(result);
    session.warn(withHint(`${result.nodes.join(", ")} would now reject the current settings`, "run quorate status"));
  }
  // A version that is about to be rolled back must not pass for the requested state.
  if (base.stored?.confirmBy != null && options.confirmWithinMs === null)
    throw new SettingsRefused(
      "settings_unconfirmed",
      `version ${base.version} has these settings, but is rolled back at ${base.stored.confirmBy} unless confirmed`,
      `run quorate config confirm ${base.version}`,
    );
  return keep(change);
}

async function validateAndStore(change: Change): Promise<"done" | "outdated"> {
  const { session, options, outcome, base } = change;
  // The leader could not even decode an oversized request.
  const [tooLarge] = checkSize(change.document);
  if (tooLarge !== undefined)
    throw new SettingsRefused("settings_invalid", "the settings are too large", tooLarge.message);
  if (accepted(change, await send(change, base.version, true)) === null) return "outdated";
  announceConsequences(session, change.document, outcome.validations);
  await options.approve(base);
  if (options.dryRun) {
    outcome.changed = true;
    return "done";
  }
  outcome.changed = null;
  const baseVersion = base.files === null ? base.version : await storeFileSettings(change, base.files);
  const version = baseVersion === null ? null : accepted(change, await send(change, baseVersion, false));
  outcome.changed = version !== null;
  if (version === null) return "outdated";
  outcome.version = version;
  outcome.confirm_by = null;
  if (options.confirmWithinMs !== null)
    outcome.confirm_by = await readConfirmBy(session, version, options.confirmWithinMs);
  await requireApplied(session, outcome, version, change.document);
  return "done";
}

/** The leader's clock determines the time. Without a leader, an estimate is better than no warning. */
async function readConfirmBy(session: Session, version: number, withinMs: number): Promise<string | null> {
  const estimate = new Date(Date.now() + withinMs).toISOString();
  try {
    return (await readVersion(session, version)).version?.confirmBy ?? null;
  } catch (error) {
    if (error instanceof SettingsRefused) return estimate;
    throw error;
  }
}

function send({ session, options, document, reason }: Change, baseVersion: number, dryRun: boolean) {
  const { author, confirmWithinMs } = options;
  return submit(session, { kind: "change", baseVersion, document, author, reason, confirmWithinMs, dryRun });
}

/** Returns the version, or null if the base is outdated. Throws other refusals. */
function accepted({ outcome }: Change, result: Submitted): number | null {
  if (result.kind === "refused" && result.code === "settings_conflict") return null;
  // A result that was recovered from the history has no validations, so those of the dry run remain.
  if (result.validations.length > 0) outcome.validations = validationsJson(result.validations);
  if (result.kind === "refused") throw leaderRefusal(result);
  if (result.validations.length > 0) outcome.not_validated = [...result.unreachable];
  return result.version;
}

/**
 * Stores the settings of the files as version 1, so that the first change can be rolled back.
 * @returns the version on which to base the change, or null if another command stored a version first.
 */
async function storeFileSettings(change: Change, files: FileSettings): Promise<number | null> {
  const { session, options, outcome, document } = change;
  if (files.differences.length > 0 || isSameDocument(files.document, document)) return 0;
  const initial = { ...change, options: { ...options, confirmWithinMs: null }, reason: FILES_REASON };
  const result = await send({ ...initial, document: files.document }, 0, false);
  if (result.kind !== "refused") {
    session.report(`stored ${FILES_REASON} as version ${result.version}`);
    outcome.version = result.version;
    return result.version;
  }
  if (result.code === "settings_conflict") return null;
  if (result.code !== "settings_invalid") throw leaderRefusal(result);
  // The change may be the repair of these settings.
  session.warn(`${FILES_REASON} are invalid, so no version is stored for a rollback to them: ${result.reason}`);
  return 0;
}
