import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { settingLines, troubleLines } from "../../src/admin/analysis/pending_settings.js";
import type { StatusJson } from "../../src/api/schemas.js";
import { registerStatus } from "../../src/cli/commands/status.js";
import { DETECT_DEFAULT_MS } from "../../src/config/derive.js";
import { CONNECT_PATIENTLY_MS, connect, hangUp, type Login } from "../../src/local_cluster/client.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { logTail } from "../../src/local_cluster/sidecars.js";
import { cli } from "../cli/cli_run.js";
import type { TestCluster } from "../pg/cluster/cluster.js";
import { type CommandResult, quorate } from "../pg/cluster/command.js";
import { waitForValue } from "../pg/cluster/waiting.js";
import { Archive } from "./archive.js";
import { type ConfigFile, editConfig } from "./config_file.js";
import { runStatements } from "./statements.js";

/** The application's own. The database `postgres` belongs to the administrators. */
export const DATABASE = "shop";
/** A superuser of the administrator's own, so that acts may do to `postgres` what they like. */
export const ADMINISTRATOR: Required<Login> = { user: "dba", password: "of the administrator", database: DATABASE };

/** Far longer than any step takes on a busy machine: the deadline catches a hang, and measures nothing. */
const SETTLED_MS = 90_000;
const COMMAND_MS = 120_000;
const LOOK_EVERY_MS = 200;
/** After a failover the door of a node opens only when it streams. */
const DOOR_MS = 30_000;
const DOOR_SHUT = "28000";
const LOG_LINES = 3;

/** What `quorate status` said. */
export interface Said {
  /** 0: healthy. */
  readonly code: number;
  /** All that the status reports as wrong, one line for each. */
  readonly text: string;
  /** The problems of nodes that leave the cluster healthy. */
  readonly warnings: string;
  readonly leader: string | null;
}

export interface Settling {
  /** What `quorate status` must name. Absent: it must end with 0. */
  readonly named?: RegExp | undefined;
  /** It may end with 0 as well. */
  readonly orGreen?: boolean | undefined;
  readonly deadlineMs?: number;
}

/** A cluster as its administrator handles it: by commands, by its file and by SQL. */
export class YearCluster {
  readonly archive: Archive;
  readonly application = { user: "shop", password: "of the shop", database: DATABASE };

  constructor(
    readonly tested: TestCluster,
    /** The folder of the programs of its Postgres. */
    readonly binDir: string,
    /** The major version of its Postgres. */
    readonly major: number,
  ) {
    this.archive = new Archive(this.place("archive"));
  }

  get config(): string {
    return this.tested.home.config;
  }

  /** Changes the configuration file of all hosts. @returns its text from before. */
  edit(change: (file: ConfigFile) => void): Promise<string> {
    return editConfig(this.config, change);
  }

  /** Runs the built command, as an administrator types it. */
  command(...args: readonly string[]): Promise<CommandResult> {
    return quorate([...args, "-c", this.config], COMMAND_MS);
  }

  /** The same, for a command that must succeed. */
  async done(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.command(...args);
    if (code !== 0) throw new Error(`quorate ${args.join(" ")} ended with ${code}: ${stderr}${stdout}`);
    return stdout;
  }

  /** `quorate status`, in this process: it is asked several times a second. */
  async status(): Promise<Said> {
    const { code, stdout, stderr } = await cli(["status", "-o", "json", "-c", this.config], [registerStatus]);
    if (stdout === "") return { code, text: stderr, warnings: "", leader: null };
    const status = JSON.parse(stdout) as StatusJson;
    const warnings = troubleLines(status, "warning").join("\n");
    return { code, text: problemsOf(status).join("\n"), warnings, leader: status.leader };
  }

  async statusJson(): Promise<StatusJson> {
    const { stdout, stderr } = await cli(["status", "-o", "json", "-c", this.config], [registerStatus]);
    if (stdout === "") throw new Error(`quorate status says nothing: ${stderr}`);
    return JSON.parse(stdout) as StatusJson;
  }

  /** Waits until all nodes serve, and `quorate status` says what it should. @returns the leader. */
  settled(what: string, { named, orGreen, deadlineMs = SETTLED_MS }: Settling = {}): Promise<string> {
    let last: Said | null = null;
    const why = () => {
      const should = named === undefined ? "" : `, and should name ${named}`;
      return `${what}; quorate status ends with ${last?.code}${should}: ${troubleIn(last?.text ?? "")}`;
    };
    const look = async () => {
      last = await this.status();
      const green = last.code === 0 && (named === undefined || orGreen === true);
      const asked = green || (last.code === 1 && named?.test(last.text) === true);
      return asked && (await this.allServe()) ? last.leader : null;
    };
    return waitForValue(why, deadlineMs, look, LOOK_EVERY_MS);
  }

  /** Whether all nodes take part, each by the sidecar that was started last. */
  async allServe(): Promise<boolean> {
    const { nodes, term, established } = await this.statusJson();
    const { tested } = this;
    const serves = (node: StatusJson["nodes"][number]) =>
      tested.sidecarRuns(node.id) && node.sidecar_pid === tested.sidecarOf(node.id).pid && node.postgres === "running";
    // A node that was removed may be named for a while.
    const members = nodes.filter(({ id }) => tested.ids.includes(id));
    return established && members.every((node) => node.reachable && node.term === term && serves(node));
  }

  /** Restarts the sidecars one by one, followers first, as docs/operations/maintenance.md#restart-a-sidecar says. Postgres runs on. */
  async restartSidecars(): Promise<void> {
    const { leader } = await this.status();
    const last = leader ?? this.tested.ids[0] ?? "";
    for (const id of [...this.tested.others(last), last]) await this.restartSidecar(id);
    // The followers granted a lease of six times `detect` for the leader's restart. A failover would wait for it, and no status shows it.
    await delay(6 * DETECT_DEFAULT_MS);
  }

  /** Waits until all nodes serve, whatever `quorate status` thinks of the rest. */
  async restartSidecar(id: string): Promise<void> {
    const { tested } = this;
    if (tested.sidecarRuns(id)) await tested.stopSidecar(id);
    tested.start(id);
    const what = async () => troubleIn((await this.status()).text);
    const look = async () => {
      if (!tested.sidecarRuns(id))
        throw new Error(`the sidecar of ${id} does not start again: ${await logTail(tested.home, id, LOG_LINES)}`);
      return (await this.allServe()) ? true : null;
    };
    await waitForValue(
      `all nodes to serve after the sidecar of ${id} was restarted`,
      SETTLED_MS,
      look,
      LOOK_EVERY_MS,
    ).catch(async (error: Error) => {
      throw new Error(`${error.message}; quorate status: ${await what()}`, { cause: error });
    });
  }

  async sql<T>(id: string, login: Login, work: (client: pg.Client) => Promise<T>): Promise<T> {
    const place = { ...login, host: HOST, port: this.tested.node(id).pgPort };
    const client = await waitForValue(`${id} to let ${login.user} in`, DOOR_MS, () =>
      connect(place, CONNECT_PATIENTLY_MS).catch((error: { code?: string }) => {
        if (error.code === DOOR_SHUT) return null;
        throw error;
      }),
    );
    try {
      return await work(client);
    } finally {
      hangUp(client);
    }
  }

  /** Runs statements of the administrator on one node. @returns the first value of the last one. */
  ask(id: string, ...statements: readonly string[]): Promise<string | null> {
    return this.sql(id, ADMINISTRATOR, (client) => runStatements(client, statements));
  }

  /** The same, on the leader. */
  async administer(...statements: readonly string[]): Promise<string | null> {
    const { leader, text } = await this.status();
    if (leader === null) throw new Error(`nobody leads, so no statement can be run there: ${troubleIn(text)}`);
    return this.ask(leader, ...statements);
  }

  async restore(configuration: string): Promise<void> {
    await writeFile(this.config, configuration);
  }

  /** A folder below the cluster's own, which is removed with it. */
  place(name: string): string {
    return join(this.tested.home.dir, name);
  }
}

function problemsOf(status: StatusJson): readonly string[] {
  const { paused, blocked, warnings = [] } = status;
  return [
    ...(paused ? ["PAUSED"] : []),
    ...(blocked === null ? [] : [blocked.reason, blocked.next_step]),
    ...troubleLines(status, "trouble"),
    ...settingLines(status),
    ...troubleLines(status, "warning"),
    ...warnings,
  ];
}

/** The text of a status in one line. */
export function troubleIn(text: string): string {
  return text.replaceAll("\n", " | ").slice(0, 900);
}
