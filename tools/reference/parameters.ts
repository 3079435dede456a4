/** docs/reference/parameters-set.md: what the code that configures PostgreSQL returns, with parameter_reasons.ts. */
import { HOT_STANDBY_SETTINGS } from "../../src/core/messages/postgres_facts.js";
import { PRELOAD_PARAMETER } from "../../src/postgres/commit_guard/commit_guard.js";
import { checkSetting, minimumOf } from "../../src/postgres/managed_settings.js";
import { LOG_FILE_DEFAULTS } from "../../src/postgres/server/log_settings.js";
import { standbySettings } from "../../src/postgres/server/safe_start.js";
import { commandLine } from "../../src/postgres/server/settings.js";
import { parametersOf } from "../../src/postgres/server/settings_file.js";
import { standbyTimeouts, WALSENDER } from "../../src/postgres/server/timeouts.js";
import { DEFAULT_MAX_WAL_BYTES, retentionSettings } from "../../src/postgres/server/wal_budget.js";
import { defaultTlsParts } from "../../src/postgres/validation/default_tls.js";
import { settingValue } from "../../src/postgres/validation/parts.js";
import { MAJOR_MAX, VERSIONS } from "../../src/postgres/versions.js";
import { code, page, paragraph, requireNone, table } from "./markdown.js";

export interface Parameter {
  readonly name: string;
  /** Null if it depends on the node or on the state of the cluster. */
  readonly value: string | null;
  readonly isForced: boolean;
  readonly majors: readonly number[];
}

/** Stands for every input that differs between nodes. */
const VARIES = "<varies>";

function commandLineOf(major: number, userSettings: Record<string, string>): Map<string, string> {
  const paths = { socketDir: VARIES, hbaFile: VARIES, identFile: VARIES, configFile: VARIES };
  const host = { port: 0, listenAddresses: [VARIES], platform: "linux", kernel: "6.1" } as const;
  return parametersOf(commandLine({ major, userSettings, ...paths, ...host })).set("port", VARIES);
}

function valuesOf(major: number): Map<string, string> {
  const nodeCertificate = { certificateFile: VARIES, hasChannelBinding: true };
  const hba = { superuser: VARIES, replicationUser: VARIES };
  const tls = defaultTlsParts({ nodeCertificate, dataDir: VARIES, hba }, [], []);
  return new Map([
    ...Object.entries({ ...LOG_FILE_DEFAULTS, ...retentionSettings(), ...standbyTimeouts(), ...WALSENDER }),
    ["max_wal_size", `${DEFAULT_MAX_WAL_BYTES / 1024}kB`],
    // Each start resets the parameters that depend on the node's role.
    ...[...Object.keys(standbySettings(VARIES)), PRELOAD_PARAMETER].map((name) => [name, VARIES] as const),
    ...tls.map((part) => [part.name, settingValue(part)] as const),
    ...commandLineOf(major, { wal_level: "logical" }),
    ...commandLineOf(major, {}),
  ]);
}

/** Whether a value in `postgres.settings` is rejected, or loses against one of Quorate's. */
function isForced(name: string): boolean {
  const other = "9999";
  const rejection = checkSetting(name, other, 0);
  if (rejection !== undefined) return rejection.kind !== "correct";
  if (standbySettings(VARIES)[name] === null) return true;
  return (commandLineOf(MAJOR_MAX, { [name]: other }).get(name) ?? other) !== other;
}

export function parametersSet(): Parameter[] {
  const versions = VERSIONS.map(({ major }) => ({ major, values: valuesOf(major) }));
  return [...new Map(versions.flatMap(({ values }) => [...values]))].map(([name, value]) => ({
    name,
    value: value === VARIES ? null : value,
    isForced: isForced(name),
    majors: versions.filter(({ values }) => values.has(name)).map(({ major }) => major),
  }));
}

function valueText({ name, value, majors }: Parameter): string {
  const gigabytes = Number(/^(\d+)kB$/.exec(value ?? "")?.[1]) / 2 ** 20;
  const shown = Number.isInteger(gigabytes) ? `${gigabytes}GB` : value;
  const text = shown === null ? "varies" : shown === "" ? "empty" : code(shown);
  if (Number.isFinite(minimumOf(name))) return `${text}, at least ${minimumOf(name)}`;
  if (majors.length === VERSIONS.length) return text;
  return `${text} (PostgreSQL ${majors.includes(MAJOR_MAX) ? `${majors[0]} and later` : majors.join(", ")})`;
}

export function parametersPage(parameters: readonly Parameter[], reasons: Readonly<Record<string, string>>): string {
  const names = parameters.map(({ name }) => name);
  requireNone(
    "parameters without a line in tools/reference/parameter_reasons.ts",
    names.filter((name) => !reasons[name]),
  );
  requireNone(
    "parameters that are described, but not set",
    Object.keys(reasons).filter((name) => !names.includes(name)),
  );
  const tableOf = (forced: boolean) =>
    table(
      ["Parameter", "Value", "Reason"],
      parameters
        .filter((parameter) => parameter.isForced === forced)
        .sort((a, b) => (a.name < b.name ? -1 : 1))
        .map((parameter) => [code(parameter.name), valueText(parameter), reasons[parameter.name] ?? ""]),
    );
  return page("PostgreSQL parameters that Quorate sets", "src/postgres and tools/reference/parameter_reasons.ts", [
    paragraph(`Quorate sets these parameters on the PostgreSQL server of each data node. It does not tune memory or the
      planner: [set those parameters yourself](../operations/parameters.md).`),
    "## Forced parameters",
    "`postgres.settings` cannot override these values.",
    tableOf(true),
    "## Defaults that you can override",
    paragraph(`Override these in \`postgres.settings\` or with \`quorate config\`. For most of them, a value in
      \`postgresql.conf\` has no effect.`),
    tableOf(false),
    paragraph(`A standby needs at least the primary's value of ${[...HOT_STANDBY_SETTINGS].map(code).join(", ")}.
      Quorate raises a lower value when it starts the standby.`),
  ]);
}
