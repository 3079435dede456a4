import type { Command } from "commander";
import { addOutputOption, type OutputFormat } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";

export interface SourceCommit {
  readonly commit: string | null;
  /** Whether tracked files differed from the commit. Null if the build could not check. */
  readonly modified: boolean | null;
}

/** A `SourceCommit` as JSON, which build.js substitutes. Undefined if the sources run without a build. */
declare const BUILT_FROM: string | undefined;

const SOURCE: SourceCommit = typeof BUILT_FROM === "string" ? JSON.parse(BUILT_FROM) : { commit: null, modified: null };

function describeSource({ commit, modified }: SourceCommit): string {
  if (commit === null) return "commit unknown";
  const changes = modified === null ? ", not checked for changes" : modified ? ", modified" : "";
  return `commit ${commit.slice(0, 8)}${changes}`;
}

export function registerVersion(program: Command, context: CliContext): void {
  const command = program
    .command("version")
    .description("print the version and commit of Quorate, and the version of Node.js");
  addOutputOption(command).action(({ output }: { output: OutputFormat }) => {
    const json = { schema: "quorate.version/1", version: context.version, node: context.nodeVersion, ...SOURCE };
    printResult(
      context,
      { output },
      json,
      ({ version, node }) => `quorate ${version} (Node ${node}, ${describeSource(SOURCE)})`,
    );
  });
}
