import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterPaths } from "../../src/local_cluster/cluster_dir.js";
import { CLUSTER_DIR_VARIABLE } from "../../src/local_cluster/processes.js";
import type { Host } from "../rto/network.js";

export type Service = ChildProcessWithoutNullStreams;

const ERROR_CHARS = 2000;

interface Launch {
  readonly name: string;
  readonly host: Host;
  readonly command: readonly string[];
}

/** The applications and proxies around a cluster. */
export class Services {
  readonly #running = new Map<Service, Launch>();
  readonly #crashed: Launch[] = [];
  readonly #exits: string[] = [];

  constructor(private readonly home: ClusterPaths) {}

  start(name: string, host: Host, command: readonly string[]): Service {
    // Nothing else is inherited, because variables such as PGCONNECT_TIMEOUT would add settings.
    const env = {
      PATH: process.env.PATH,
      NODE_OPTIONS: process.env.NODE_OPTIONS,
      [CLUSTER_DIR_VARIABLE]: this.home.dir,
    };
    const service = spawn("nsenter", host.enter(...command), { env, detached: true });
    let errors = "";
    const record = (text: unknown) => {
      errors = `${errors}${text}`.slice(-ERROR_CHARS);
      appendFileSync(join(this.home.logs, `${name}.log`), String(text));
    };
    service.stderr.on("data", record);
    service.stdin.on("error", record);
    service.once("exit", () => {
      if (this.#running.delete(service)) this.#exits.push(`${name} exited: ${errors}`);
    });
    this.#running.set(service, { name, host, command });
    return service;
  }

  pidOf(name: string): number | null {
    return [...this.#running].find(([, each]) => each.name === name)?.[0].pid ?? null;
  }

  requireRunning(): void {
    if (this.#exits.length > 0) throw new Error(this.#exits.join("\n"));
  }

  /** Kills the services of a host until `bootCrashed`. */
  crash(host: Host): Promise<void> {
    this.#crashed.push(...this.#running.values().filter((launch) => launch.host === host));
    return this.kill(host);
  }

  bootCrashed(): void {
    for (const { name, host, command } of this.#crashed.splice(0)) this.start(name, host, command);
  }

  async kill(onlyOn?: Host): Promise<void> {
    for (const [service, { host }] of this.#running) {
      if (onlyOn !== undefined && host !== onlyOn) continue;
      this.#running.delete(service);
      service.stderr.destroy();
      signalGroup(service, "SIGKILL");
      await once(service, "exit");
    }
  }
}

export function signalGroup({ pid }: Service, signal: NodeJS.Signals): void {
  if (pid !== undefined) process.kill(-pid, signal);
}
