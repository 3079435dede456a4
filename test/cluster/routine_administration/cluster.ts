import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { problemLines, settingLines } from "../../../src/admin_client/analysis/pending_settings.js";
import { registerStatus } from "../../../src/commands/status.js";
import { DETECT_DEFAULT_MS } from "../../../src/config/derive.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS, type Login } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { logTail } from "../../../src/local_cluster/sidecars.js";
import { cli } from "../../unit/cli/cli_run.js";
import type { TestCluster } from "../harness/cluster.js";
import { type CommandResult, quorate } from "../harness/command.js";
import { waitForValue } from "../harness/waiting.js";
import { Archive } from "./archive.js";
import { type ConfigFile, editConfig } from "./config_file.js";
import { runStatements } from "./statements.js";

/** The application's database. The database `postgres` is for administration. */
export const DATABASE = "shop";
/** A separate superuser, so that scenarios can change the role `postgres` freely. */
export const ADMINISTRATOR: Required<Login> = { user: "dba", password: "of the administrator", database: DATABASE };

/** Far longer than any step takes on a busy machine. The deadline detects hangs and is not a performance limit. */
const SETTLE_TIMEOUT_MS = 90_000;
const COMMAND_MS = 120_000;
const POLL_MS = 200;
/** After a failover, a follower accepts clients only once it is streaming. */
const CLIENT_ACCESS_TIMEOUT_MS = 30_000;
const INVALID_AUTHORIZATION = "28000";
const LOG_LINES = 3;

/** The result of `quorate status`. */
export interface StatusSummary {
  /** The exit code, 0 if healthy. */
  readonly code: number;
  /** All reported problems, one per line. */
  readonly text: string;
  /** The problems that leave the cluster healthy. */
  readonly warnings: string;
  readonly leader: string | null;
}

export interface SettleOptions {
  /** The problem that `quorate status` must report. If absent, it must exit with 0. */
  readonly expectedProblem?: RegExp | undefined;
  /** Exit code 0 is also acceptable. */
  readonly mayBeHealthy?: boolean | undefined;
  readonly deadlineMs?: number;
}

/** A cluster as an administrator operates it: through commands, the configuration file and SQL. */
export class YearCluster {
  readonly archive: Archive;
  readonly application = { user: "shop", password: "of the shop", database: DATABASE };

  constructor(
    readonly tested: TestCluster,
    /** The directory of the PostgreSQL binaries. */
    readonly binDir: string,
    /** The PostgreSQL major version. */
    readonly major: number,
  ) {
    this.archive = new Archive(this.pathOf("archive"));
  }

  get config(): string {
    return this.tested.home.config;
  }

  /** Edits the configuration file of all hosts. @returns its previous text. */
  edit(change: (file: ConfigFile) => void): Promise<string> {
    return editConfig(this.config, change);
  }

  /** Runs the built `quorate` command. */
  command(...args: readonly string[]): Promise<CommandResult> {
    return quorate([...args, "-c", this.config], COMMAND_MS);
  }

  /** Like `command`, but throws if the command fails. */
  async mustRun(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.command(...args);
    if (code !== 0) throw new Error(`quorate ${args.join(" ")} exited with code ${code}: ${stderr}${stdout}`);
    return stdout;
  }

  /** Runs `quorate status` in this process, because it is polled several times per second. */
  async status(): Promise<StatusSummary> {
    const { code, stdout, stderr } = await cli(["status", "-o", "json", "-c", this.config], [registerStatus]);
    if (stdout === "") return { code, text: stderr, warnings: "", leader: null };
    const status = JSON.parse(stdout) as StatusJson;
    const warnings = problemLines(status, "warning").join("\n");
    return { code, text: problemsOf(status).join("\n"), warnings, leader: status.leader };
  }

  async statusJson(): Promise<StatusJson> {
    const { stdout, stderr } = await cli(["status", "-o", "json", "-c", this.config], [registerStatus]);
    if (stdout === "") throw new Error(`quorate status printed no result: ${stderr}`);
    return JSON.parse(stdout) as StatusJson;
  }

  /** Waits until all nodes are running and `quorate status` reports what is expected. @returns the leader. */
  waitUntilSettled(
    what: string,
    { expectedProblem, mayBeHealthy, deadlineMs = SETTLE_TIMEOUT_MS }: SettleOptions = {},
  ): Promise<string> {
    let last: StatusSummary | null = null;
    const describeWait = () => {
      const should = expectedProblem === undefined ? "" : `, and should report ${expectedProblem}`;
      return `${what}; quorate status exits with ${last?.code}${should}: ${singleLine(last?.text ?? "")}`;
    };
    const poll = async () => {
      last = await this.status();
      const healthy = last.code === 0 && (expectedProblem === undefined || mayBeHealthy === true);
      const matches = healthy || (last.code === 1 && expectedProblem?.test(last.text) === true);
      return matches && (await this.allServing()) ? last.leader : null;
    };
    return waitForValue(describeWait, deadlineMs, poll, POLL_MS);
  }

  /** Whether all nodes are running in the current term, each with its most recently started sidecar. */
  async allServing(): Promise<boolean> {
    const { nodes, term, established } = await this.statusJson();
    const { tested } = this;
    const isServing = (node: StatusJson["nodes"][number]) =>
      tested.sidecarRuns(node.id) &&
      node.sidecar_pid === tested.sidecarOf(node.id).pid &&
      node.postgres === "running" &&
      node.troubles?.some(({ code }) => code === "crash_recovery") !== true;
    // A removed node can remain in the status for a while.
    const members = nodes.filter(({ id }) => tested.ids.includes(id));
    return established && members.every((node) => node.reachable && node.term === term && isServing(node));
  }

  /**
   * Restarts the sidecars one by one, followers first, as in docs/operations/maintenance.md#restart-a-sidecar.
   * PostgreSQL keeps running.
   */
  async restartSidecars(): Promise<void> {
    const { leader } = await this.status();
    const last = leader ?? this.tested.ids[0] ?? "";
    for (const id of [...this.tested.others(last), last]) await this.restartSidecar(id);
    // For the leader's restart, the followers granted a lease of six times `detect`. A failover would wait for it, and
    // the status does not show it.
    await delay(6 * DETECT_DEFAULT_MS);
  }

  /** Restarts a sidecar and waits until all nodes are running, ignoring any other problem. */
  async restartSidecar(id: string): Promise<void> {
    const { tested } = this;
    if (tested.sidecarRuns(id)) await tested.stopSidecar(id);
    tested.start(id);
    const what = async () => singleLine((await this.status()).text);
    const poll = async () => {
      if (!tested.sidecarRuns(id))
        throw new Error(`could not restart the sidecar of ${id}: ${await logTail(tested.home, id, LOG_LINES)}`);
      return (await this.allServing()) ? true : null;
    };
    await waitForValue(
      `all nodes to run after restarting the sidecar of ${id}`,
      SETTLE_TIMEOUT_MS,
      poll,
      POLL_MS,
    ).catch(async (error: Error) => {
      throw new Error(`${error.message}; quorate status: ${await what()}`, { cause: error });
    });
  }

  async sql<T>(id: string, login: Login, work: (client: pg.Client) => Promise<T>): Promise<T> {
    const pathOf = { ...login, host: HOST, port: this.tested.node(id).pgPort };
    const client = await waitForValue(`${id} to accept user ${login.user}`, CLIENT_ACCESS_TIMEOUT_MS, () =>
      connect(pathOf, LONG_CONNECT_TIMEOUT_MS).catch((error: { code?: string }) => {
        if (error.code === INVALID_AUTHORIZATION) return null;
        throw error;
      }),
    );
    try {
      return await work(client);
    } finally {
      disconnect(client);
    }
  }

  /** Runs statements as the administrator on one node. @returns the first value of the last result. */
  queryNode(id: string, ...statements: readonly string[]): Promise<string | null> {
    return this.sql(id, ADMINISTRATOR, (client) => runStatements(client, statements));
  }

  /** Like `queryNode`, on the leader. */
  async queryLeader(...statements: readonly string[]): Promise<string | null> {
    const { leader, text } = await this.status();
    if (leader === null) throw new Error(`could not run statements because there is no leader: ${singleLine(text)}`);
    return this.queryNode(leader, ...statements);
  }

  async restore(configuration: string): Promise<void> {
    await writeFile(this.config, configuration);
  }

  /** A path inside the cluster's directory, which is removed with the cluster. */
  pathOf(name: string): string {
    return join(this.tested.home.dir, name);
  }
}

function problemsOf(status: StatusJson): readonly string[] {
  const { paused, blocked, warnings = [] } = status;
  return [
    ...(paused ? ["PAUSED"] : []),
    ...(blocked === null ? [] : [blocked.reason, blocked.next_step]),
    ...problemLines(status, "problem"),
    ...settingLines(status),
    ...problemLines(status, "warning"),
    ...warnings,
  ];
}

/** Formats the text of a status as one line. */
export function singleLine(text: string): string {
  return text.replaceAll("\n", " | ").slice(0, 900);
}
