/** The interfaces through which administrative operations use the process that runs them. */

import { basename, dirname } from "node:path";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import type { Problem } from "../core/messages/postgres_facts.js";
import type { TlsMaterial } from "../platform/tls/material.js";

export interface Output {
  write(text: string): unknown;
  /** Resolves once no text is queued. Absent if writes are never queued. */
  readonly flushed?: (() => Promise<void>) | undefined;
}

export interface AdminContext {
  /** The running command without its arguments, such as `quorate restart`. Set once the command line is parsed. */
  command?: string;
  /** Receives progress, logs and errors, because with `-o json` stdout carries only JSON. */
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Names and addresses of this host, used to identify the local node. */
  readonly hosts: readonly string[];
  /** The version of Quorate. */
  readonly version: string;
  readonly interrupts: Interrupts;
  readonly prompter: Prompter;
  /** Reads a file in a node's `data_dir`. As root, it reads with the privileges of the PostgreSQL user. */
  readonly readNodeFile: (node: NodeConfig, path: string) => Promise<string>;
  /**
   * Validates a node's configuration against the local PostgreSQL and the permissions of its TLS files. If run as root,
   * the process switches permanently to the PostgreSQL user. `wholeFile` includes the values that cluster-wide settings
   * override.
   */
  readonly validateNode?: (
    node: NodeConfig,
    wholeFile: boolean,
    onUnchecked?: (names: readonly string[]) => void,
  ) => Promise<readonly RejectedSetting[]>;
}

export interface RejectedSetting extends Problem<string> {
  /** Path of the rejected key, relative to the node. Just `postgres` if the cause is not in the configuration file. */
  readonly key: readonly (string | number)[];
}

/**
 * The command that started this process, for hints that the user can copy. Never `npx quorate`, which in another
 * directory would download and run whatever is published under that name.
 */
export function invocationCommand(startedAs = process.argv[1] ?? ""): string {
  if (basename(startedAs) === "quorate" && basename(dirname(startedAs)) !== ".bin") return "quorate";
  const executable = startedAs.replace(/\/dist\/main\.js$/, "/bin/quorate.js");
  return /^[\w@%+=:,./-]+$/.test(executable) ? executable : `'${executable.replaceAll("'", `'\\''`)}'`;
}

/** Prompts the user on the terminal. Tests substitute their own. */
export interface Prompter {
  /** False in a script, where no prompt is shown. */
  readonly isTty: boolean;
  /** Asks for confirmation. Ctrl-C and end of input count as no. */
  confirm(question: string): Promise<boolean>;
  /** Reads a line. Returns an empty string on Ctrl-C or end of input. */
  readLine(question: string): Promise<string>;
}

/** The source of SIGINT: the process, or a test. */
export interface Interrupts {
  once(signal: "SIGINT", listener: () => void): unknown;
  off(signal: "SIGINT", listener: () => void): unknown;
}

export function writeLines(output: Output, text: string): void {
  output.write(text.endsWith("\n") ? text : `${text}\n`);
}

export function stderrLines({ stderr }: Pick<AdminContext, "stderr">): (line: string) => void {
  return (line) => writeLines(stderr, line);
}

export interface Cluster {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
}
