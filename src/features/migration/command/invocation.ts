import { stripVTControlCharacters } from "node:util";
import { clientUri, requireClusterUri } from "../../../admin/connection/client_uri.js";
import { localSuperuserPassword } from "../../../admin/connection/passwords.js";
import { type Output, writeLines } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { type CommonOptions, requireConfig } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import type { Login } from "../../feed/login.js";
import {
  type CheckRequest,
  type CheckResult,
  type CutoverRequest,
  type CutoverResult,
  type CutoverVerification,
  type Endpoint,
  type FinishResult,
  type PossibleLoss,
  type Progress,
  SOURCE,
  type SourceLostRequest,
  type StartRequest,
  type StartResult,
  TARGET,
  type VerifyRequest,
} from "../schema.js";
import type { VerifyParts } from "./verify.js";

/** The adapters that main.ts injects. */
export interface MigrationParts extends VerifyParts {
  readonly check: (request: CheckRequest) => Promise<CheckResult>;
  readonly start: (request: StartRequest) => Promise<StartResult>;
  readonly cutover: (request: CutoverRequest) => Promise<CutoverResult>;
  readonly cutoverWithoutSource: (request: SourceLostRequest) => Promise<readonly PossibleLoss[]>;
  readonly finish: (serving: Endpoint, subscriber: Endpoint | null) => Promise<FinishResult>;
  readonly progressOf: (from: Endpoint, to: Endpoint) => Promise<Progress | null>;
  readonly verifyBeforeCutover: (request: VerifyRequest) => Promise<CutoverVerification>;
  readonly lastVerified: (target: Endpoint) => Promise<string | null>;
  readonly recordedSourceAddress: (to: Endpoint) => Promise<string | null>;
  /** Nodes of the target that may not become leader while it subscribes. */
  readonly excludedNodes: (target: Endpoint) => Promise<readonly string[]>;
  readonly recordExcludedNodes: (target: Endpoint, nodes: readonly string[]) => Promise<void>;
  readonly clearExcludedNodes: (target: Endpoint) => Promise<void>;
  readonly WaitReporter: new (report: (line: string) => void, step: string) => Waits;
  readonly MigrationRefused: new (...reason: never[]) => Error;
  /** The original environment, including PGPASSWORD and the other libpq variables. */
  readonly environment: NodeJS.ProcessEnv;
}

/** Reports what a command is waiting for when it has printed nothing for a while. */
interface Waits {
  watch(...endpoints: readonly Endpoint[]): void;
  beginStep(line: string): void;
  stop(): void;
}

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

export interface Invocation {
  readonly context: CliContext;
  readonly parts: MigrationParts;
  readonly options: MigrationCommandOptions;
  readonly address: string | undefined;
  readonly waits: Waits;
}

export type Action = (invocation: Invocation) => Promise<void>;

/** Runs the action with a wait reporter. Each progress line that the action prints begins a new step. */
export async function reportingWaits(
  command: string,
  invocation: Omit<Invocation, "waits">,
  action: Action,
): Promise<void> {
  const { context, parts } = invocation;
  const waits = new parts.WaitReporter((line) => writeLines(context.stderr, line), command);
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
      parts: { ...parts, stderr: observed(parts.stderr ?? context.stderr) },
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

export async function endpointsOf({ context, parts, options, address, waits }: Invocation): Promise<Endpoints> {
  const { config, to } = await targetOf(context, options);
  const uri = address ?? (await parts.recordedSourceAddress(to));
  if (uri !== null) waits.watch(to, ...(options.sourceLost === true ? [] : [sourceAt(uri)]));
  if (uri !== null) return { config, to, from: sourceAt(uri) };
  throw new CommandFailed(
    EXIT.refused,
    "no_migration",
    "no migration is in progress. Hint: run quorate move start ADDRESS, with the address of the source",
  );
}
