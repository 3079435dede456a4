/**
 * Translates the lines of pg_hba.conf and pg_ident.conf. The first matching hba line decides, so omitting one could
 * admit a client that it rejected. The result therefore ends before a line that cannot be translated.
 */
import { resolve } from "node:path";
import { hasSecretOption } from "../../../../config/secrets.js";
import { REJECT_ALL, splitLines, withAbsoluteFiles } from "../../../../postgres/hba_lines.js";
import { checkIdentLine } from "../../../../postgres/ident_lines.js";
import type { Value } from "./documents.js";
import type { EffectiveConfig } from "./effective.js";
import { carried, notNeeded, unsupported, type Verdict, type Warning } from "./verdict.js";

export interface AccessFile {
  readonly path: string;
  readonly text: string;
}

export type AccessKind = "hba" | "ident";

export interface AccessRules {
  readonly lines: readonly string[];
  /** By key name. */
  readonly verdicts: ReadonlyMap<string, Verdict>;
  readonly warnings: readonly Warning[];
  /** The key or file that the lines come from. */
  readonly origin: string | null;
}

const BOOTSTRAP_HBA = "bootstrap.pg_hba";
const HBA_LINE = /^(local|host|hostssl|hostnossl|hostgssenc|hostnogssenc)(\s+\S+){3}/;
/** The fields before the method of a line whose options contain a secret. */
const BEFORE_SECRET_METHOD =
  /^((?:local|host\w*\s+(?:"[^"]*"|[^\s"])+)(?:\s+(?:"[^"]*"|[^\s"])+){2,3}?)\s+"?(?:ldap|radius)"?\s/;

/** The file that PostgreSQL reads under Patroni. Null if it cannot be located. */
export function accessFilePath(kind: AccessKind, config: EffectiveConfig, configDir: string | null): string | null {
  const file = config.parameter(`${kind}_file`) ?? `pg_${kind}.conf`;
  return configDir === null && !file.startsWith("/") ? null : resolve(configDir ?? "/", file);
}

/** Whether Patroni generates the file from its configuration. An empty list leaves the file unchanged. */
export function isGenerated(kind: AccessKind, config: EffectiveConfig, configDir: string | null): boolean {
  const file = config.parameter(`${kind}_file`);
  const dir = configDir ?? "/";
  if (file !== undefined && resolve(dir, file) !== resolve(dir, `pg_${kind}.conf`)) return false;
  return ["", "_primary", "_replica"].some((role) => linesAt(config, `postgresql.pg_${kind}${role}`).length > 0);
}

/** @param file the file to use instead of Patroni's keys. */
export function translateAccess(
  kind: AccessKind,
  config: EffectiveConfig,
  configDir: string | null,
  file: AccessFile | null,
): AccessRules {
  const { origin, lines: written, differs } = selectLines(kind, config, configDir, file);
  const end = written.findIndex((line) => !isUsable(kind, line));
  const path = accessFilePath(kind, config, configDir);
  const usable = end === -1 ? written : written.slice(0, end);
  const lines = usable.map((line) => withAbsoluteFiles(withoutSecret(line), path));
  const warnings: Warning[] = [];
  const warn = (code: string, text: string) => warnings.push({ code, text });
  const rest = `The rest is omitted. Complete postgres.${kind} yourself.`;
  if (differs)
    warn(`${kind}_incomplete`, `The ${kind} rules of primary and replicas differ from some line on. ${rest}`);
  if (end !== -1) warn(`${kind}_incomplete`, `Rule ${end + 1} of ${origin} is invalid or includes a file. ${rest}`);
  for (const [i, line] of usable.entries())
    if (hasSecretOption(line))
      warn(
        "hba_secret",
        `Line ${i + 1} of postgres.hba rejects its clients, because the original contains a password. Copy that line yourself.`,
      );
  if (origin === BOOTSTRAP_HBA)
    warn(
      "hba_from_bootstrap",
      `postgres.hba comes from ${origin}, which Patroni applies only once. The current pg_hba.conf may be stricter: specify it with --hba.`,
    );
  if (kind === "hba" && lines.length === 0) {
    warn(
      "hba_missing",
      "No client authentication rules were found, so postgres.hba rejects all clients. Specify the current pg_hba.conf with --hba.",
    );
    lines.push(REJECT_ALL);
  }
  const isComplete = end === -1 && !differs && !usable.some((line) => hasSecretOption(line));
  const used = carried(`postgres.${kind}`, undefined, isComplete ? null : "in part; see the warnings");
  const unused = notNeeded(origin === null ? "it is empty, or Patroni ignores it" : `${origin} is used instead`);
  const key = `postgresql.pg_${kind}`;
  const ofRole = differs ? unsupported("the same rules apply in every role") : origin === key ? used : unused;
  const verdicts = new Map([
    [key, origin === key ? used : unused],
    [`${key}_primary`, ofRole],
    [`${key}_replica`, ofRole],
  ]);
  if (kind === "hba") verdicts.set(BOOTSTRAP_HBA, origin === BOOTSTRAP_HBA ? used : unused);
  return { lines, verdicts, warnings, origin };
}

function selectLines(kind: AccessKind, config: EffectiveConfig, configDir: string | null, file: AccessFile | null) {
  if (file !== null) return { origin: file.path, lines: splitLines(file.text), differs: false };
  const key = `postgresql.pg_${kind}`;
  if (isGenerated(kind, config, configDir)) {
    const ofRole = (role: string) => linesAt(config, config.keys.has(`${key}_${role}`) ? `${key}_${role}` : key);
    const [primary, replica] = [ofRole("primary"), ofRole("replica")];
    const common = primary.findIndex((line, i) => line !== replica[i]);
    const lines = common === -1 ? primary : primary.slice(0, common);
    return { origin: key, lines, differs: lines.length < Math.max(primary.length, replica.length) };
  }
  const lines = kind === "hba" && config.parameter("hba_file") === undefined ? linesAt(config, BOOTSTRAP_HBA) : [];
  return { origin: lines.length === 0 ? null : BOOTSTRAP_HBA, lines, differs: false };
}

function linesAt(config: EffectiveConfig, name: string): readonly string[] {
  const items = [config.keys.get(name)?.value].flat().filter((item: Value | undefined) => item != null);
  if (items.some((item) => typeof item !== "string"))
    throw config.invalid(name, "is not a list of lines", "write each line as `- host ...`, in quotes if it has `: `");
  return splitLines(items.join("\n"));
}

function isUsable(kind: AccessKind, line: string): boolean {
  const isValid = kind === "hba" ? HBA_LINE.test(line) : checkIdentLine(line) === undefined;
  return isValid && !hasSecretOption(withoutSecret(line));
}

/** The line still matches the same clients, so that they do not fall through to a later line. */
function withoutSecret(line: string): string {
  const [, fields] = BEFORE_SECRET_METHOD.exec(line) ?? [];
  return fields !== undefined && hasSecretOption(line) ? `${fields} reject` : line;
}
