/** Warns about edits of PostgreSQL's own configuration files, which have no effect or which a failover would lose. */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { PostgresConfig } from "../../config/cluster_config.js";
import { whyInFile } from "../../config/cluster_settings.js";
import { lookUp } from "../../core/lookup.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { inKubernetes, privileged } from "../../platform/deployment.js";
import { SKIPPED } from "../../platform/duties.js";
import { exists, ifExists, readIfExists } from "../../platform/exists.js";
import { Periodic } from "../../platform/periodic.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { checkSetting, rejectionReason } from "../../postgres/managed_settings.js";
import { editedCopyOf, isEdited } from "../../postgres/server/generated_file.js";
import { readStartParameters, settingsFilePath } from "../../postgres/server/settings_file.js";
import { type SafeStartOptions, serverPaths } from "../../postgres/server/start_options.js";
import {
  compareWithConfigBaseline,
  configBaselinePath,
  type ParameterEdit,
} from "../../postgres/validation/config_baseline.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import type { NodeContext, Service } from "../../sidecar/node/service.js";
import { findConfigLocation } from "../adoption/config_location.js";

const CHECK_INTERVAL_MS = 5_000;
const REPORTED_MAX = 8;
const NAME_LENGTH_MAX = 63;
/** Anything else is not repeated in the status. */
const PRINTABLE_VALUE = /^[ -~]{0,200}$/;
const CONFIG_EDIT = "make the change with `quorate config edit`";

interface Files extends Pick<SafeStartOptions, "dataDir" | "stateDir" | "user"> {
  /** Where Debian has the configuration of an adopted server. */
  readonly formerDir: string | null;
}

export function fileEditsService({ node, environment, duties, problems }: NodeContext, local: LocalNode): Service {
  const { dataDir, stateDir, user } = environment;
  const duty = duties.add("file_edits");
  let isServing = false;
  const check = async () => {
    // The directory may be missing, unmanaged or about to be replaced.
    if (!isServing || local.instance() === null) return SKIPPED;
    const { dir } = await findConfigLocation(dataDir);
    const files = { dataDir, stateDir, user, formerDir: dir === dataDir ? null : dir };
    return problems.report("file_edits", await findFileEdits(files, local.settings?.effective ?? node.postgres));
  };
  const checks = new Periodic(() => duty.run(check), { intervalMs: CHECK_INTERVAL_MS });
  return {
    start: () => void checks.start(),
    afterStep: ({ volatile }) => {
      const wasServing = isServing;
      isServing = volatile.postgres.clientAccess === "open";
      // The baseline must precede the first edit.
      if (isServing && !wasServing && !duty.hasSucceeded) void checks.run();
    },
    stop: () => void checks.stop(),
  };
}

export async function findFileEdits(files: Files, postgres: PostgresConfig): Promise<Problem[]> {
  const { dataDir, stateDir } = files;
  const { changed, altered, isHbaChanged } = await compareWithConfigBaseline(files);
  const commandLine = await readStartParameters(dataDir);
  const parameters = [
    ...changed.flatMap((edit) => parameterProblems(edit, postgres, commandLine.has(edit.name))),
    ...altered.flatMap((edit) => alterSystemProblems(edit, postgres, commandLine.has(edit.name))),
  ];
  return [
    ...parameters.slice(0, REPORTED_MAX),
    ...(isHbaChanged ? [unusedFileProblem(join(dataDir, "pg_hba.conf"), "undo the edit")] : []),
    ...(await formerFileProblems(files)),
    ...(await generatedFileProblems(settingsFilePath(stateDir))),
    ...(await generatedFileProblems(serverPaths(stateDir).hbaFile)),
  ];
}

function parameterProblems(
  { name, value, at }: ParameterEdit,
  postgres: PostgresConfig,
  isOnCommandLine: boolean,
): Problem[] {
  const configured = lookUp(postgres.settings, name);
  const isOverridden = isOnCommandLine || configured !== undefined;
  if (value === null ? isOverridden : value === configured) return [];
  const subject = `the ${value === null ? "removal" : "edit"} of ${name.slice(0, NAME_LENGTH_MAX)} in ${at}`;
  const next = parameterHint(name, value, postgres);
  if (isOverridden || checkSetting(name, value ?? "", 0)?.kind === "managed")
    return [{ code: "file_edit_ignored", text: `${subject} has no effect, because Quorate sets this parameter`, next }];
  return [{ code: "file_edit_not_replicated", text: `${subject} is not replicated, so a failover can lose it`, next }];
}

/** The settings monitor reports or reverts the parameters that Quorate sets. */
function alterSystemProblems(
  { name, value, at }: ParameterEdit,
  postgres: PostgresConfig,
  isOnCommandLine: boolean,
): Problem[] {
  if (isOnCommandLine || Object.hasOwn(postgres.settings, name) || checkSetting(name, value ?? "", 0) !== undefined)
    return [];
  const text = `ALTER SYSTEM of ${name.slice(0, NAME_LENGTH_MAX)} in ${at} is not replicated, so a failover can lose it`;
  // Setting a parameter through Quorate removes its line.
  return [{ code: "file_edit_not_replicated", text, next: setForClusterHint(name, value ?? "", postgres) }];
}

function parameterHint(name: string, value: string | null, postgres: PostgresConfig): string {
  if (value === null) return `undo the edit, and ${CONFIG_EDIT}`;
  const rejection = checkSetting(name, value, 0);
  if (rejection !== undefined) return `undo the edit: ${rejectionReason(rejection)}`;
  return `${setForClusterHint(name, value, postgres)}, and undo the edit`;
}

function setForClusterHint(name: string, value: string, postgres: PostgresConfig): string {
  if (inKubernetes()) return "set the parameter in the chart's values";
  if (whyInFile(name, value, postgres) !== null || postgres.node_keys.includes(`settings.${name}`))
    return "set the parameter in postgres.settings of each node's configuration file, then run `quorate reload --all`";
  const isShown = PRINTABLE_VALUE.test(value) && !/\.|_command$/.test(name);
  return `run \`quorate config set ${shellQuote(`${name}=${isShown ? value : "VALUE"}`)}\``;
}

function unusedFileProblem(path: string, toClear: string): Problem {
  return {
    code: "file_edit_ignored",
    text: `the edit of ${path} has no effect, because PostgreSQL does not read this file`,
    next: `${CONFIG_EDIT}, and ${toClear}`,
  };
}

/** These files differ between hosts, so the baseline cannot describe them. */
async function formerFileProblems({ dataDir, formerDir }: Files): Promise<Problem[]> {
  if (formerDir === null) return [];
  const baseline = configBaselinePath(dataDir);
  const since = await stat(baseline);
  const problems: Problem[] = [];
  for (const path of [join(formerDir, "postgresql.conf"), join(formerDir, "pg_hba.conf")])
    if (((await ifExists(stat(path)))?.mtimeMs ?? 0) > since.mtimeMs)
      problems.push(unusedFileProblem(path, `run \`${privileged(`touch ${shellQuote(baseline)}`)}\` on this node`));
  return problems;
}

async function generatedFileProblems(path: string): Promise<Problem[]> {
  const code = "file_edit_overwritten";
  if (isEdited(await readIfExists(path)))
    return [
      {
        code,
        text: `the edit of ${path} will be lost, because Quorate generates this file`,
        next: `undo the edit, and ${CONFIG_EDIT}`,
      },
    ];
  const copy = editedCopyOf(path);
  if (!(await exists(copy))) return [];
  const next = `${CONFIG_EDIT}, and delete the copy on this node with \`${privileged(`rm ${shellQuote(copy)}`)}\``;
  return [{ code, text: `the edit of ${path} was overwritten, because Quorate generates this file`, next }];
}
