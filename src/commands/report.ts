import { open } from "node:fs/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Command } from "commander";
import { CONFIG_OPTION_HELP, requireNode } from "../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { buildTar, bundleName, writeArchive } from "../admin_client/support_bundle/archive.js";
import { collectBundle } from "../admin_client/support_bundle/collect.js";
import { loadCommandConfig } from "../cli/arguments/options.js";
import { collect } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import type { MissingPart, ReportJson } from "../json_output/support_bundle_schemas.js";
import { bundleFiles } from "./output/support_bundle_files.js";

const EXAMPLES = `
Examples:
  quorate support-bundle                                 write quorate-report-CLUSTER-DATE.tar.gz to the current directory
  quorate support-bundle --output /tmp/for-support.tar.gz
  quorate support-bundle --log /var/log/quorate.log      read the local sidecar's log from a file instead of the journal

To read the bundle, extract it and open index.html. It contains the configuration, the output of status, explain and
history, versions, host statistics, and the last hour of sidecar logs. It omits passwords, keys, commands in the
configuration, and the PostgreSQL log, which may contain row data. Review the bundle before you share it.

The command works without a leader and while sidecars are down. The bundle lists what is missing and how to collect it.
Exit codes: 0 written, even if incomplete, 1 could not write the file, 64 usage error, 78 no configuration.`;

interface ReportOptions {
  readonly config: string;
  readonly node?: string;
  readonly output?: string;
  readonly json?: boolean;
  readonly log?: readonly string[];
  readonly unit?: string;
}

export function registerReport(program: Command, context: CliContext): void {
  program
    .command("support-bundle")
    .description("collect status, history, logs and host details for support, without secrets")
    .option("-c, --config <file>", CONFIG_OPTION_HELP)
    .option("--node <id>", "node whose certificate to use; all nodes are queried")
    .option("-o, --output <file>", "write the archive to this file (default: ./quorate-report-CLUSTER-DATE.tar.gz)")
    .option("--json", "print the result as JSON")
    .option("--log <file>", "read the local sidecar's log from this file instead of the journal; repeatable", collect)
    .option("--unit <name>", "systemd unit of the sidecar (default: quorate, and quorate@NAME for NAME.yaml)")
    .addHelpText("after", EXAMPLES)
    .action(async (options: ReportOptions) => {
      // In all other commands, --output selects a format.
      if (["json", "text"].includes(options.output ?? ""))
        throw new CommandFailed(
          EXIT.usage,
          "invalid_argument",
          "--output specifies the archive file for this command",
          { hint: `use --json for JSON output, or ./${options.output} for a file with that name` },
        );
      const { config, missing } = await loadBundleConfig(context, options);
      if (config !== null && options.node !== undefined) requireNode(context, config, options.node);
      context.stderr.write("querying all sidecars and reading the local log\n");
      const { log: files = [], unit, node } = options;
      const gathered = await collectBundle(context, { config, node, logSource: { files, unit }, missing });
      const name = bundleName(gathered.cluster, gathered.atMs);
      const contents = bundleFiles(gathered);
      const bytes = await promisify(gzip)(await buildTar(name, contents, gathered.atMs));
      const file = options.output ?? `${name}.tar.gz`;
      await writeArchive(file, bytes);
      const json: ReportJson = {
        schema: "quorate.report/1",
        cluster: gathered.cluster,
        file,
        bytes: bytes.length,
        files: contents.map(({ path }) => path),
        missing: [...gathered.missing],
      };
      printResult(context, { output: options.json === true ? "json" : "text" }, json, formatResult);
    });
}

interface BundleConfig {
  readonly config: ClusterConfig | null;
  readonly missing: readonly MissingPart[];
}

/**
 * An invalid configuration may be the reason for the bundle, so it is not fatal. The error messages quote the file,
 * which may contain secrets, so only their locations are included.
 */
async function loadBundleConfig(context: CliContext, { config: file }: ReportOptions): Promise<BundleConfig> {
  const read = await loadCommandConfig(context, { file, env: context.env, secrets: "skip" });
  if (read.kind === "loaded") return { config: read.config, missing: [] };
  const locations = read.problems.map(({ line, path }) => `line ${line}${path === "" ? "" : ` (${path})`}`);
  if (
    locations.length === 0 ||
    (await open(file).then(
      (opened) => opened.close(),
      () => "gone",
    )) === "gone"
  )
    throw new CommandFailed(
      EXIT.configuration,
      "invalid_config",
      read.problems.map(({ message }) => message).join("\n"),
    );
  const next = `quorate config check ${file}`;
  const reason = `invalid configuration in ${file}: ${locations.join(", ")}`;
  return { config: null, missing: [{ what: "cluster state and all logs", reason, next }] };
}

function formatResult({ file, bytes, missing }: ReportJson): string {
  const missingLines = missing.map(
    ({ what, reason, next }) => `  ${what}: ${reason}${next === null ? "" : `\n    ${next}`}`,
  );
  return [
    `wrote ${file} (${Math.ceil(bytes / 1024)} kB); extract it and open index.html`,
    ...(missingLines.length === 0 ? [] : ["missing from the bundle:", ...missingLines]),
  ].join("\n");
}
