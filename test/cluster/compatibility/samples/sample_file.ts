/** The format of the samples: README.md */
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import type { LocalStatus } from "../../../../src/local_cluster/cluster_status.js";
import { clusterBinaries } from "../../harness/binaries.js";
import type { TestCluster } from "../../harness/cluster.js";

/** The name of a sample's cluster, which its state files contain. */
export const CLUSTER = "sample";
export const WORK_MEM = "7MB";
export const STATE_FILE = "state/quorate.state";

export interface NodeSample {
  readonly witness: boolean;
  /** Text files, by their path in `data_dir`. */
  readonly files: Readonly<Record<string, string>>;
  /** The WAL segments of a witness: without their trailing zeros, compressed with Brotli, in base64. */
  readonly segments: Readonly<Record<string, string>>;
}

export interface ClusterSample {
  /** What the release reported before its nodes were killed. */
  readonly reported: Pick<LocalStatus, "ruleset"> & {
    readonly system_identifier: string;
    readonly term: number;
    /** The leader of each term. */
    readonly leaders: Readonly<Record<string, string>>;
    readonly hasSettings: boolean;
    /** The end of the WAL, which all nodes had flushed. */
    readonly flush_lsn: string;
  };
  /** Configured passwords. Otherwise the release generated them. */
  readonly passwords: Readonly<Record<"superuser" | "replication", string>> | null;
  /** The first WAL segment that the cluster had not written. */
  readonly nextSegment: string;
  readonly roles: string;
  readonly schema: string;
  /** The output of `pgbackrest info`. */
  readonly backups: string | null;
  readonly nodes: Readonly<Record<string, NodeSample>>;
}

const pathOf = (name: string) => join(import.meta.dirname, `${name}.yaml`);

export async function readSample<T = ClusterSample>(name: string): Promise<T> {
  return parse(await readFile(pathOf(name), "utf8")) as T;
}

export async function writeSample(name: string, sample: unknown): Promise<void> {
  const text = stringify(sample, { lineWidth: 0, blockQuote: "literal", aliasDuplicateObjects: false });
  if (text.includes(tmpdir())) throw new Error(`sample ${name} contains ${tmpdir()}:\n${text}`);
  await writeFile(pathOf(name), `# Generated: see README.md. Never edit this file.\n${text}`);
}

/** The directory and the ports differ in each cluster. */
function placeholdersOf({ home, plan }: TestCluster): readonly (readonly [placeholder: string, value: string])[] {
  const ports = plan.nodes.flatMap(({ id, pgPort }) =>
    ["port=", "port=''"].map((key) => [`${key}{{${id}}}`, `${key}${pgPort}`] as const),
  );
  return [["{{home}}", home.dir], ...ports];
}

/** A file with a checksum stays as it is. */
export function withPlaceholders(text: string, cluster: TestCluster): string {
  if (text.includes('"checksum"')) return text;
  return placeholdersOf(cluster).reduce((result, [name, value]) => result.replaceAll(value, name), text);
}

export function withValues(text: string, cluster: TestCluster): string {
  return placeholdersOf(cluster).reduce((result, [name, value]) => result.replaceAll(name, value), text);
}

/** Runs pg_dump or pg_dumpall. @returns plain SQL, without the comments and psql commands between its statements. */
export async function dump(program: "pg_dump" | "pg_dumpall", uri: string, ...options: string[]): Promise<string> {
  const { binDir } = await clusterBinaries();
  const { stdout } = await promisify(execFile)(join(binDir, program), [...options, "--dbname", uri]);
  return `${stdout.replaceAll(/^(\\(un)?restrict .*|--( .*)?)\n+/gm, "").trim()}\n`;
}

/** The fields of a state file that the tests compare, as stored. */
export function storedState(stateFile: string): { incarnation: string; promises: unknown[]; place?: string } {
  return JSON.parse(stateFile.split("\n")[2] ?? "");
}
