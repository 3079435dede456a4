/** Turns what the databases need and what this host has into findings. Performs no I/O. */

import { lookUp } from "../../core/lookup.js";
import { boundedLine } from "../../core/messages/problem_text.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import {
  type Assessment,
  SUBJECTS_MAX,
  type TakeoverFinding,
  UNVERSIONED_COLLATION,
} from "../../core/messages/takeover.js";
import { identifier, psqlCommand, type Sql, sql } from "../../core/sql_hint.js";
import { compareVersion } from "../../platform/tested_versions.js";
import type { CollationRow, DatabaseEntry } from "../sql/takeover.js";
import type { DatabaseNeeds } from "./database_needs.js";
import { type ReplayState, STALLED_MS } from "./replay_check.js";

export interface HostFacts {
  readonly self: string;
  readonly databases: readonly (DatabaseEntry & {
    /** The version of the default collation on this host. */
    readonly actual: string | null;
    /** Absent for a template, and before the first read. */
    readonly needs: DatabaseNeeds | undefined;
    /** The error with which reading the database keeps failing, if this host may be the cause. */
    readonly fault?: string | undefined;
  })[];
  /** From `readLibcOrder`, if `usesUnversionedCollation`. */
  readonly libcOrder?: string | null;
  readonly missingLibraries: readonly MissingLibrary[];
  /** The default version of each extension whose control file is on this host. */
  readonly available: ReadonlyMap<string, string | null>;
  readonly replay: ReplayState;
}

export interface MissingLibrary {
  readonly library: string;
  /** Such as `extension "pg_trgm" in database "shop"`. */
  readonly user: string;
}

const PROVIDERS: Readonly<Record<string, string>> = { c: "libc", i: "ICU", b: "builtin" };
const SUBJECT_CHARS_MAX = 512;
const PAGE = "docs/operations/takeover-checks.md";

export function evaluateHost(facts: HostFacts): Omit<Assessment, "isComplete"> {
  const collations = collationsInUse(facts);
  const mismatched = collations.filter(({ recorded, actual }) => recorded !== actual);
  const matching = new Set([
    ...(facts.libcOrder ? [UNVERSIONED_COLLATION + facts.libcOrder] : []),
    ...collations.map(subjectOf),
  ]);
  // Truncated texts can be equal. Other nodes must not take a mismatch that this one shares for their own.
  for (const each of mismatched) matching.delete(subjectOf(each));
  const findings = [
    mismatched.map((each) => collationMismatch(facts.self, each)),
    facts.databases.flatMap((each) => unreadable(facts.self, each)),
    facts.databases.flatMap(({ name, needs }) => unusable(facts.self, name, needs)),
    facts.missingLibraries.map((each) => libraryMissing(facts.self, each)),
    facts.databases.flatMap(({ name, needs }) => outdatedExtensions(facts, name, needs)),
    facts.replay === "paused" ? [replayPaused(facts.self)] : [],
    facts.replay === "stalled" ? [replayStalled(facts.self)] : [],
  ]
    .flatMap(firstPerSubject)
    .map((finding) => ({ ...finding, subject: boundedLine(finding.subject, SUBJECT_CHARS_MAX) }));
  return { findings, collations: [...matching].slice(0, SUBJECTS_MAX), unindexed: unindexedSubjects(facts) };
}

/** The default collations that order no index in any database. One that has not been read may have such an index. */
function unindexedSubjects({ databases, libcOrder }: HostFacts): string[] {
  const keyOf = (each: Omit<CollationRow, "actual">) =>
    isUnversioned(each) ? UNVERSIONED_COLLATION + libcOrder : subjectOf(each);
  const indexed = databases.flatMap((database): readonly Omit<CollationRow, "actual">[] => {
    const { needs, is_template } = database;
    if (needs?.kind !== "read") return is_template ? [] : [database];
    return needs.indexes_by_default ? [database, ...needs.collations] : needs.collations;
  });
  return [...new Set(databases.map(keyOf)).difference(new Set(indexed.map(keyOf)))];
}

function firstPerSubject(findings: readonly TakeoverFinding[]): TakeoverFinding[] {
  const bySubject = new Map(findings.toReversed().map((finding) => [finding.subject, finding]));
  return findings.filter((finding) => bySubject.get(finding.subject) === finding).slice(0, SUBJECTS_MAX);
}

interface UsedCollation extends CollationRow {
  readonly database: string;
  /** Records this host's version. */
  readonly refresh: Sql;
}

/** The defaults come first, so that no role can displace them from the list by creating collations. */
function collationsInUse({ databases }: HostFacts): UsedCollation[] {
  const defaults = databases.map((database) => ({
    ...database,
    database: database.name,
    refresh: sql`ALTER DATABASE ${identifier(database.name)} REFRESH COLLATION VERSION`,
  }));
  const named = databases.flatMap(({ name: database, needs }) =>
    (needs?.kind === "read" ? needs.collations : []).flatMap((each) => {
      const refresh = sql`ALTER COLLATION ${identifier(each.schema)}.${identifier(each.name)} REFRESH VERSION`;
      return "actual" in each ? [{ ...each, database, refresh }] : [];
    }),
  );
  return [...defaults, ...named].filter(({ recorded, actual }) => recorded !== null && actual !== null);
}

export function usesUnversionedCollation(databases: HostFacts["databases"]): boolean {
  return databases
    .flatMap((database) => [database, ...(database.needs?.kind === "read" ? database.needs.collations : [])])
    .some(isUnversioned);
}

function isUnversioned({ provider, locale }: Pick<CollationRow, "provider" | "locale">): boolean {
  return provider === "c" && /^C\.utf-?8$/i.test(locale);
}

/** The separator is escaped within the parts. For ordinary ones, the result is the same as in 0.4.0. */
function subjectOf({ provider, locale, recorded }: Omit<CollationRow, "actual">): string {
  const parts = [lookUp(PROVIDERS, provider) ?? provider, locale, recorded ?? ""];
  return boundedLine(parts.map((part) => part.replace(/[ %]/g, encodeURIComponent)).join(" "), SUBJECT_CHARS_MAX);
}

function unreadable(self: string, { oid, name, fault }: HostFacts["databases"][number]): TakeoverFinding[] {
  if (fault === undefined) return [];
  const text = `could not read database "${name}" on this node: ${fault}`;
  const next = `check the PostgreSQL log and the storage of ${self}, and whether other nodes can read the database`;
  return [{ code: "database_unreadable", subject: oid, text, next, blocksDatabase: true }];
}

function collationMismatch(self: string, collation: UsedCollation): TakeoverFinding {
  const { provider, locale, recorded, actual, database, refresh } = collation;
  const repair = psqlCommand({ database }, sql`REINDEX DATABASE ${identifier(database)}`, refresh);
  return {
    code: "collation_mismatch",
    subject: subjectOf(collation),
    text:
      `collation version mismatch in database "${database}": its indexes were built with version ${recorded} of ` +
      `${lookUp(PROVIDERS, provider) ?? provider} locale "${locale}", but this host has ${actual}. Index searches can miss ` +
      "rows, and writes can create duplicate keys",
    next:
      `restore the previous operating system on ${self}, or complete the upgrade as ${PAGE} describes. Once the ` +
      `leader has the new version, run: ${repair}`,
  };
}

function unusable(self: string, database: string, needs: DatabaseNeeds | undefined): TakeoverFinding[] {
  const finding = (code: ProblemCode, subject: string, what: string, error: string) => ({
    code,
    subject,
    text: `could not use ${what} on this host: ${error}`,
    next:
      code === "locale_missing"
        ? `install the locale on ${self}, then run quorate restart ${self}`
        : `install the package of the extension on ${self}`,
  });
  if (needs === undefined) return [];
  if (needs.kind !== "read")
    return [{ ...finding(needs.kind, needs.error, `database "${database}"`, needs.error), blocksDatabase: true }];
  return needs.collations.flatMap((each) =>
    "error" in each
      ? [finding("locale_missing", each.locale, `collation "${each.name}" of database "${database}"`, each.error)]
      : [],
  );
}

function libraryMissing(self: string, { library, user }: MissingLibrary): TakeoverFinding {
  return {
    code: "library_missing",
    subject: library,
    text: `library "${library}" of ${user} is missing or unreadable on this host, so statements that need it fail`,
    next: `install the package that provides the library on ${self}; no restart is needed`,
  };
}

/** An older package can lack functions of the installed version. A newer one keeps them. */
function outdatedExtensions({ self, available }: HostFacts, database: string, needs: DatabaseNeeds | undefined) {
  if (needs?.kind !== "read") return [];
  return needs.extensions.flatMap(({ name, version }): TakeoverFinding[] => {
    const offered = available.get(name);
    const hasLibrary = needs.libraries.some(({ extension }) => extension === name);
    if (!hasLibrary || offered == null || !isOlderVersion(offered, version)) return [];
    const text =
      `database "${database}" has version ${version} of extension "${name}", but the package on this host provides ` +
      `only ${offered}`;
    const next = `upgrade the package of the extension on ${self}`;
    return [{ code: "extension_outdated", subject: `${name} ${version}`, text, next }];
  });
}

/** PostgreSQL gives version names no order, so only dotted numbers are compared. */
export function isOlderVersion(a: string, b: string): boolean {
  return [a, b].every((version) => /^\d+(\.\d+)*$/.test(version)) && compareVersion(a, b) < 0;
}

function replayPaused(self: string): TakeoverFinding {
  return {
    code: "replay_paused",
    subject: "",
    text: "WAL replay is paused, so reads are stale, and a promotion must first replay all WAL since then",
    next: `on the node's host, run: ${psqlCommand({ local: self }, sql`SELECT pg_catalog.pg_wal_replay_resume()`)}`,
  };
}

function replayStalled(self: string): TakeoverFinding {
  return {
    code: "replay_stalled",
    subject: "",
    text: `WAL replay has not advanced for over ${STALLED_MS / 1000} s, so reads are stale, and a failover would wait for it`,
    next: `check the disk and the startup process of ${self}. If that process hangs, run quorate restart ${self}`,
  };
}
