/** Chooses the locale and collation of a new cluster: docs/installation/hosts.md#locale-and-collation */

import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { childEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { runProgram } from "../../platform/process/run_program.js";
import type { Binaries } from "../binaries/binaries.js";
import { traitsOf } from "../versions.js";

/**
 * Unicode character classification with byte order, so that a C library upgrade cannot invalidate an index on a column.
 */
export const DEFAULT_LOCALE = "C.UTF-8";
/** Classifies only ASCII characters, but exists on every host. */
const FALLBACK_LOCALE = "C";

const TIMEOUT_MS = 10_000;

/** What the bootstrap node needs to choose a locale. */
export interface LocaleRequirements {
  /** Null if the configuration specifies none. */
  readonly configured: string | null;
  /** Nodes that have not confirmed the locale. A clone would be unusable on a host without it. */
  readonly lacking: readonly NodeId[];
}

/** No node has reported its locales. */
export const LOCALE_UNCONFIRMED: LocaleRequirements = { configured: null, lacking: ["the other nodes"] };

/** Whether the C library of this host provides the locale. */
export function hasLocale({ binDir }: Binaries, user: OsUser, locale: string): Promise<boolean> {
  // PostgreSQL validates a locale parameter against the C library, and needs no data directory for that.
  const files = ["-D", "/", "-c", "config_file=/dev/null"];
  const args = ["-C", "lc_monetary", ...files, "-c", `lc_monetary=${locale}`];
  const options = { user, cwd: "/", env: childEnvironment(process.env), timeoutMs: TIMEOUT_MS };
  return runProgram(join(binDir, "postgres"), args, options).then(
    ({ code }) => code === 0,
    () => false,
  );
}

/**
 * Returns the locale for a new cluster, and any warning about it.
 * @throws if the configured locale is not confirmed on every host.
 */
export function chooseLocale(
  major: number,
  { configured, lacking }: LocaleRequirements,
): { readonly locale: string; readonly problems: readonly Problem[] } {
  const locale = configured ?? DEFAULT_LOCALE;
  if (lacking.length === 0 || locale === FALLBACK_LOCALE || isBuiltin(major, locale)) return { locale, problems: [] };
  const hosts = lacking.join(", ");
  if (configured !== null)
    throw new Failure(
      "LOCALE_FAILED",
      `could not bootstrap the cluster: locale "${locale}" (postgres.locale) could not be confirmed on ${hosts}`,
      { hint: "install the locale or configure another one, then restart these sidecars" },
    );
  const text =
    `cluster initialized with locale "C" because "${locale}" could not be confirmed on ${hosts}. Case conversion ` +
    "applies to ASCII only";
  const next =
    "if you need other characters, install the locale on those hosts, then create a database with lc_ctype " +
    `'${locale}' or bootstrap the cluster again`;
  return { locale: FALLBACK_LOCALE, problems: [{ code: "few_letters", text, next }] };
}

function isBuiltin(major: number, locale: string): boolean {
  return traitsOf(major).builtinLocale && locale === DEFAULT_LOCALE;
}

/** Returns initdb's locale options. Messages stay in English, because the sidecar parses the server log. */
export function localeArguments(major: number, locale: string): readonly string[] {
  if (isBuiltin(major, locale)) return ["--locale=C", "--locale-provider=builtin", `--builtin-locale=${locale}`];
  if (locale === DEFAULT_LOCALE) return ["--locale=C", `--lc-ctype=${locale}`];
  return [`--locale=${locale}`, "--lc-messages=C"];
}
