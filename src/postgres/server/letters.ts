/** Which letters a new cluster knows, and how it orders texts: docs/installation/configuration.md#locale-and-collation */
import { execFile } from "node:child_process";
import { join } from "node:path";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { type OsUser, spawnIdentity } from "../../platform/os_user.js";
import { programEnvironment } from "../../platform/program_environment.js";
import type { Binaries } from "../programs/binaries.js";

/** All letters, in the order of their bytes: an upgrade of a host's libraries changes no index on a column. */
export const USUAL_LOCALE = "C.UTF-8";
/** It knows the letters from A to Z alone. Each host has it. */
const LEAST_LOCALE = "C";

/** From this version on Postgres itself knows all letters, on every host alike. */
const BUILTIN_FROM = 17;
const TIMEOUT_MS = 10_000;

/** What a founder knows of the locale of its new cluster. */
export interface LocaleWanted {
  /** Null: the configuration names none. */
  readonly configured: string | null;
  /** The nodes whose hosts have not said that they have it. Postgres would not serve a clone there. */
  readonly lacking: readonly NodeId[];
}

/** No node has said which locales its host has. */
export const NOT_ASKED: LocaleWanted = { configured: null, lacking: ["the other nodes"] };

/** Whether the library of this host, by which Postgres judges letters, has the locale. */
export function hasLocale({ binDir }: Binaries, user: OsUser, locale: string): Promise<boolean> {
  // Postgres asks the library for each locale that a setting names. It reads no data for this answer.
  const files = ["config_file", "hba_file", "ident_file"].flatMap((name) => ["-c", `${name}=/dev/null`]);
  const args = ["-C", "lc_monetary", ...files, "-c", "data_directory=/", "-c", `lc_monetary=${locale}`];
  const options = { ...spawnIdentity(user), cwd: "/", env: programEnvironment(process.env), timeout: TIMEOUT_MS };
  return new Promise((done) => {
    execFile(join(binDir, "postgres"), args, options, (error) => done(error === null));
  });
}

/**
 * The locale that a new cluster takes, and what people are told of it.
 * @throws if a host lacks the one that the configuration names.
 */
export function newLocale(
  major: number,
  { configured, lacking }: LocaleWanted,
): { readonly locale: string; readonly told: readonly Trouble[] } {
  const locale = configured ?? USUAL_LOCALE;
  if (lacking.length === 0 || locale === LEAST_LOCALE || isBuiltin(major, locale)) return { locale, told: [] };
  const hosts = `${lacking.length === 1 ? "the host of" : "the hosts of"} ${lacking.join(", ")}`;
  if (configured !== null)
    throw new Error(
      `no cluster is founded: postgres.locale is ${locale}, and ${hosts} did not say to have it; install it there, or name another one, then restart these sidecars`,
    );
  const text = `the new cluster knows the letters from A to Z alone, so lower('Ü') is Ü: ${hosts} did not say to have the locale ${locale}`;
  const next = `nothing, if that suffices; else install it there, and make a database with lc_ctype '${locale}', or found the cluster anew`;
  return { locale: LEAST_LOCALE, told: [{ code: "few_letters", text, next }] };
}

function isBuiltin(major: number, locale: string): boolean {
  return major >= BUILTIN_FROM && locale === USUAL_LOCALE;
}

/** For initdb. The log of Postgres stays in English, which the sidecar reads. */
export function localeArguments(major: number, locale: string): readonly string[] {
  if (isBuiltin(major, locale)) return ["--locale=C", "--locale-provider=builtin", `--builtin-locale=${locale}`];
  if (locale === USUAL_LOCALE) return ["--locale=C", `--lc-ctype=${locale}`];
  return [`--locale=${locale}`, "--lc-messages=C"];
}
