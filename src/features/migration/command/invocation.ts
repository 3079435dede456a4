import { stripVTControlCharacters } from "node:util";
import { clientUri, requireClusterUri } from "../../../admin_client/connection/client_uri.js";
import { localSuperuserPassword } from "../../../admin_client/connection/passwords.js";
import { type Output, stderrLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { type CommonOptions, requireConfig } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import type { Login } from "../../../postgres/session/login.js";
import { type Endpoint, SOURCE, TARGET } from "../schema.js";
import { WaitReporter } from "../service/waits.js";
import { migration } from "../service.js";

export interface MigrationCommandOptions extends CommonOptions {
  readonly accept?: readonly string[];
  readonly resync?: boolean;
  readonly verify?: boolean;
  readonly convert?: boolean;
  readonly discardSchemaChanges?: boolean;
  readonly wait?: boolean;
  readonly deadline?: string;
  readonly force?: boolean;
  readonly sourceLost?: boolean;
  readonly yes?: boolean;
}

export interface Endpoints {
  readonly config: ClusterConfig;
  readonly from: Endpoint;
  readonly to: Endpoint;
}

export type RawStderr = Output & { readonly isTTY?: boolean; readonly columns?: number };

export interface Invocation {
  readonly context: CliContext;
  /** Standard error, without the escaping of control characters. */
  readonly rawStderr: RawStderr;
  readonly options: MigrationCommandOptions;
  readonly address: string | undefined;
  readonly waits: WaitReporter;
}

export type Action = (invocation: Invocation) => Promise<void>;

/** Runs the action with a wait reporter. Each progress line that the action prints begins a new step. */
export async function reportingWaits(
  command: string,
  invocation: Omit<Invocation, "waits" | "rawStderr">,
  action: Action,
): Promise<void> {
  const { context } = invocation;
  const waits = new WaitReporter(stderrLines(context), command);
  const observed = <T extends Output>(output: T): T =>
    Object.assign(Object.create(output), {
      write: (text: string) => {
        waits.beginStep(stripVTControlCharacters(text).trim());
        return output.write(text);
      },
    });
  try {
    await action({
      ...invocation,
      waits,
      context: { ...context, stderr: observed(context.stderr) },
      rawStderr: observed(process.stderr),
    });
  } finally {
    waits.stop();
  }
}

export async function targetOf(
  context: CliContext,
  options: MigrationCommandOptions,
): Promise<{ config: ClusterConfig; to: Endpoint }> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const uri = clientUri(await requireClusterUri(context, config, options.node), {
    database: "postgres",
    preferStandby: false,
  });
  const logins = async (): Promise<readonly Login[]> => [
    { user: null, password: await localSuperuserPassword(context, config) },
  ];
  return { config, to: { ...TARGET, uri, logins } };
}

export function sourceAt(uri: string): Endpoint {
  return { ...SOURCE, uri, logins: null };
}

export async function endpointsOf({ context, options, address, waits }: Invocation): Promise<Endpoints> {
  const { config, to } = await targetOf(context, options);
  const uri = address ?? (await migration.recordedSourceAddress(to));
  if (uri !== null) waits.watch(to, ...(options.sourceLost === true ? [] : [sourceAt(uri)]));
  if (uri !== null) return { config, to, from: sourceAt(uri) };
  throw new CommandFailed(EXIT.refused, "no_migration", "no migration is in progress", {
    hint: "run quorate migrate start ADDRESS, with the address of the source",
    layout: "open",
  });
}
