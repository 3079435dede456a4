import { open } from "node:fs/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Command } from "commander";
import { requireNode, WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { nameOf, tarOf, write } from "../../admin/support_bundle/archive.js";
import { gather } from "../../admin/support_bundle/collect.js";
import type { Missing, ReportJson } from "../../api/support_bundle_schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { loadNamed } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";
import { filesOf } from "../output/support_bundle_files.js";

const EXAMPLES = `
Examples:
  quorate report                                 quorate-report-CLUSTER-DATE.tar.gz, here
  quorate report --output /tmp/for-support.tar.gz
  quorate report --log /var/log/quorate.log      the log of this host's sidecar, if it is no journal

For the person who helps: unpack it, and open index.html. It has the configuration, status, explain, history, versions, the
figures of the machines, and what the sidecars logged within the last hour. It has no passwords, no keys, no commands of the
configuration, and nothing of Postgres' own log, which may quote rows. Look at it before you send it.

It works without a leader, and while sidecars are down: the report names what is missing, and the command that gets it.
Exit codes: 0 written, even if parts are missing, 1 the file cannot be written, 64 usage, 78 there is no configuration.`;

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
    .command("report")
    .description("write one archive for the person who helps: status, history, logs and machines, without secrets")
    .option("-c, --config <file>", WHICH_CONFIG)
    .option("--node <id>", "the node whose certificate to use; all nodes are asked")
    .option("-o, --output <file>", "the archive (default: quorate-report-CLUSTER-DATE.tar.gz, here)")
    .option("--json", "print what was written as JSON")
    .option("--log <file>", "a log of this host's sidecar, instead of the journal; repeatable", oneMore)
    .option("--unit <name>", "the systemd unit of the sidecar (default: quorate, and quorate@NAME for NAME.yaml)")
    .addHelpText("after", EXAMPLES)
    .action(async (_: unknown, self: Command) => {
      const options = self.opts<ReportOptions>();
      // The other commands take a format there.
      if (["json", "text"].includes(options.output ?? ""))
        throw new CommandFailed(
          EXIT.usage,
          "invalid_argument",
          `--output names the archive here; write --json for JSON, or ./${options.output} for a file of that name`,
        );
      const { config, missing } = await configOf(context, options);
      if (config !== null && options.node !== undefined) requireNode(context, config, options.node);
      context.stderr.write("asking all sidecars, and reading the log of this host\n");
      const { log: files = [], unit, node } = options;
      const gathered = await gather(context, { config, node, logged: { files, unit }, missing });
      const name = nameOf(gathered.cluster, gathered.atMs);
      const contents = filesOf(gathered);
      const bytes = await promisify(gzip)(tarOf(name, contents, gathered.atMs));
      const file = options.output ?? `${name}.tar.gz`;
      await write(file, bytes);
      const json: ReportJson = {
        schema: "quorate.report/1",
        cluster: gathered.cluster,
        file,
        bytes: bytes.length,
        files: contents.map(({ path }) => path),
        missing: [...gathered.missing],
      };
      if (options.json === true) writeJson(context.stdout, json);
      else writeLines(context.stdout, textOf(json));
    });
}

function oneMore(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

interface Read {
  readonly config: ClusterConfig | null;
  readonly missing: readonly Missing[];
}

/** A file that is refused may be what the person needs help with. Its messages quote it, so the report has the places alone. */
async function configOf(context: CliContext, { config: file }: ReportOptions): Promise<Read> {
  const read = await loadNamed(context, { file, env: context.env, secrets: "skip" });
  if (read.kind === "loaded") return { config: read.config, missing: [] };
  const places = read.problems.map(({ line, path }) => `line ${line}${path === "" ? "" : ` (${path})`}`);
  if (
    places.length === 0 ||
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
  const reason = `${file} is refused: ${places.join(", ")}`;
  return { config: null, missing: [{ what: "the cluster, and all logs", reason, next }] };
}

function textOf({ file, bytes, missing }: ReportJson): string {
  const lacks = missing.map(({ what, reason, next }) => `  ${what}: ${reason}${next === null ? "" : `\n    ${next}`}`);
  return [
    `${file} is written (${Math.ceil(bytes / 1024)} kB): unpack it, and open index.html`,
    ...(lacks.length === 0 ? [] : ["missing in it:", ...lacks]),
  ].join("\n");
}
