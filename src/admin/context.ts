/** What administrative operations use of the process that runs them. */

import { basename, dirname } from "node:path";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import type { Trouble } from "../core/messages/postgres_facts.js";
import type { TlsMaterial } from "../tls/material.js";

export interface Output {
  write(text: string): unknown;
}

export interface AdminContext {
  /** Progress, logs and errors: with `-o json` stdout carries JSON only. */
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Names and addresses of this host, to find out which node it is. */
  readonly hosts: readonly string[];
  /** The version of Quorate. */
  readonly version: string;
  /** Reads a file below the `data_dir` of a node, as root with the rights of Postgres' user. */
  readonly readOfNode: (node: NodeConfig, path: string) => Promise<string>;
  /**
   * Says what this machine refuses of a node's configuration: by its Postgres, or by the rights of its TLS files. A command
   * of root is Postgres' user afterwards, for good.
   */
  readonly tryNode?: (node: NodeConfig) => Promise<readonly RefusedPart[]>;
}

export interface RefusedPart extends Trouble {
  /** Where it was written, below the node; `postgres` alone: not in the configuration. */
  readonly key: readonly (string | number)[];
}

/**
 * The command as this process was started, for lines to copy. Never `npx quorate`: in another folder it would fetch and run
 * whatever is published under that name.
 */
export function ownCommand(startedAs = process.argv[1] ?? ""): string {
  if (basename(startedAs) === "quorate" && basename(dirname(startedAs)) !== ".bin") return "quorate";
  const program = startedAs.replace(/\/dist\/main\.js$/, "/bin/quorate.js");
  return /^[\w@%+=:,./-]+$/.test(program) ? program : `'${program.replaceAll("'", `'\\''`)}'`;
}

/** Who answers questions: the terminal of the process, or a test. */
export interface Answerer {
  /** False in a script: then nothing is asked. */
  readonly isTty: boolean;
  /** Whether the person says yes. Ctrl-C and the end of the input are a no. */
  yes(question: string): Promise<boolean>;
}

export interface TypedAnswerer extends Answerer {
  /** What the person types; empty after Ctrl-C and at the end of the input. */
  said(question: string): Promise<string>;
}

/** Where Ctrl-C comes from: the process, or a test. */
export interface Interrupts {
  once(signal: "SIGINT", listener: () => void): unknown;
  off(signal: "SIGINT", listener: () => void): unknown;
}

/** The person at the terminal: the one of the process, or a test's. */
export interface Person {
  readonly interrupts: Interrupts;
  readonly answerer: Answerer;
}

export function writeLines(output: Output, text: string): void {
  output.write(text.endsWith("\n") ? text : `${text}\n`);
}

export interface Cluster {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
}
