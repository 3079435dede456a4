import { setTimeout as delay } from "node:timers/promises";
import type { StatusJson as Status } from "../../../src/json_output/schemas.js";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { ANSIBLE_DIR, type Controller, PASSWORD } from "./controller.js";
import type { Engine, Host } from "./engine.js";
import type { buildLastRelease } from "./packages.js";
import { withoutClientErrors } from "./pooler_clients.js";

const HEALTHY_MS = 240_000;
const POLL_MS = 700;
const CONNECT_MS = 15_000;
/** Commands use the administrator's certificate in `quorate-tls` next to this file. */
const CONFIG = `${ANSIBLE_DIR}/quorate.yaml`;
export const PORT = 5432;

/** The paths of two revisions of the .deb on this machine. Each is built when it is first needed. */
export interface Packages {
  first(): Promise<string>;
  second(): Promise<string>;
  /** The source and the .deb of the last release. */
  released(): ReturnType<typeof buildLastRelease>;
}

/** The hosts of one cluster, and the administrator's machine. */
export class HostCluster {
  readonly nodes = new Map<string, Host>();
  private poolerHost: Host | null = null;

  constructor(
    readonly engine: Engine,
    readonly controller: Controller,
    readonly packages: Packages,
    readonly detect: string,
  ) {}

  /** Sets these PostgreSQL parameters in the inventory. */
  configure(settings: Record<string, unknown>, keys: Record<string, unknown> = {}): void {
    this.controller.vars.quorate_config = { timings: { detect: this.detect }, postgres: { settings, ...keys } };
  }

  /** Boots a host, and adds it to the inventory as a node. */
  async addNode(id: string, image?: string): Promise<Host> {
    const host = await this.engine.boot(id, this.addressOf(id), image);
    await this.controller.authorize(host);
    this.nodes.set(id, host);
    this.controller.nodes[id] = { ansible_host: host.ip };
    return host;
  }

  /** Adds a pooler to the inventory: on this node, or else on a new host. */
  async addPooler(node?: Host): Promise<Host> {
    const host = node ?? (await this.engine.boot("app", `${this.engine.prefix}.8`));
    await this.controller.authorize(host);
    this.poolerHost = host;
    this.controller.poolers[host.id] = {
      ansible_host: host.ip,
      quorate_pgbouncer_settings: { listen_addr: "*" },
      quorate_pgbouncer_users: { shop: PASSWORD },
      quorate_pooler_options: ["--reads", "shop_ro=shop"],
    };
    return host;
  }

  get pooler(): Host {
    if (this.poolerHost === null) throw new Error("the cluster has no pooler");
    return this.poolerHost;
  }

  get hosts(): readonly Host[] {
    return [...new Set([...this.nodes.values(), ...(this.poolerHost === null ? [] : [this.poolerHost])])];
  }

  /** Gives the administrator's machine the command `quorate`, which the role does not need, and n1's configuration. */
  async installCommand(): Promise<void> {
    const { host } = this.controller;
    await host.upload(await this.packages.first(), "/root/command.deb");
    await host.run("dpkg --install /root/command.deb");
    await this.fetchConfiguration();
  }

  async fetchConfiguration(): Promise<void> {
    await this.controller.host.copyFrom(this.host("n1"), "/etc/quorate", "quorate.yaml", ANSIBLE_DIR);
  }

  /** Creates the tables of the test's clients, and the application's role and database. */
  async createSchema(): Promise<void> {
    const leader = this.host((await this.leader()).leader);
    await leader.run(`quorate psql -- -v ON_ERROR_STOP=1 <<'SQL'
      create table public.demo_ledger (n bigint primary key);
      create role shop login password '${PASSWORD}';
      create database shop owner shop;
      \\connect shop
      set role shop;
      create table orders (n int);\nSQL`);
    process.env.PGPASSWORD = (await leader.run("quorate password")).trim();
  }

  /** Reads and writes through PgBouncer while `operation` runs. @throws if a client sees an error. */
  expectNoClientErrors<T>(operation: () => Promise<T>): Promise<T> {
    return withoutClientErrors(this.pooler.ip, operation);
  }

  host(id: string): Host {
    const host = this.nodes.get(id);
    if (host === undefined) throw new Error(`${id} is not a host of this test`);
    return host;
  }

  addressOf(id: string): string {
    return `${this.engine.prefix}.${Number(id.slice(1))}`;
  }

  /** Runs a `quorate` command on the administrator's machine. @throws if the exit code is not 0. */
  async command(line: string): Promise<string> {
    const { code, out } = await this.controller.host.tryRun(`quorate ${line} -c ${CONFIG}`);
    if (code !== 0) throw new Error(`quorate ${line} exited with code ${code}: ${out}`);
    return out;
  }

  async sql(id: string, query: string): Promise<string> {
    const client = await connect({ host: this.addressOf(id), port: PORT }, CONNECT_MS);
    try {
      return String((await client.query({ text: query, rowMode: "array" })).rows[0]);
    } finally {
      disconnect(client);
    }
  }

  async status(): Promise<Status> {
    // A host that is off or frozen does not respond to a connection attempt. The command must still exit.
    const script = `quorate status -o json -c ${CONFIG} 2>/tmp/stderr; ! grep "did not exit within" /tmp/stderr >&2`;
    return JSON.parse(await this.controller.host.run(script)) as Status;
  }

  /**
   * Waits until all hosts are running, nothing is blocked, and `extraCondition` is true. Ignores removed nodes that are
   * still configured.
   */
  async healthy(what = "a healthy cluster", extraCondition: (status: Status) => boolean = () => true): Promise<Status> {
    return this.until(what, (status) => {
      const hosts = status.nodes.filter(({ id }) => this.nodes.has(id));
      return status.established && status.blocked === null && hosts.every(isServing) && extraCondition(status);
    });
  }

  /** Waits for a healthy cluster. `followers` are in the order of the inventory. */
  async leader(): Promise<{ readonly leader: string; readonly term: number; readonly followers: readonly string[] }> {
    const { leader, term } = await this.healthy();
    if (leader === null || term === null) throw new Error("the cluster is healthy but has no leader");
    return { leader, term, followers: Object.keys(this.controller.nodes).filter((id) => id !== leader) };
  }

  async until(what: string, predicate: (status: Status) => boolean): Promise<Status> {
    const deadline = performance.now() + HEALTHY_MS;
    for (;;) {
      const status = await this.status();
      if (predicate(status)) return status;
      if (performance.now() > deadline) {
        const output = await this.controller.host.tryRun(`quorate status -c ${CONFIG}`);
        throw new Error(`timed out after ${HEALTHY_MS / 1000} s waiting for ${what}:\n${output.out}`);
      }
      await delay(POLL_MS);
    }
  }

  /** Returns all rows of a node, or null if it does not accept connections. */
  async rowsOf(id: string): Promise<readonly number[] | null> {
    const client = await connect({ host: this.addressOf(id), port: PORT }, CONNECT_MS).catch(() => null);
    if (client === null) return null;
    try {
      const { rows } = await client.query<{ n: string }>("select n from public.demo_ledger");
      return rows.map(({ n }) => Number(n));
    } finally {
      disconnect(client);
    }
  }

  /** The last lines of every sidecar's journal, for a failure report. */
  async journals(): Promise<string> {
    const read = async (host: Host) =>
      `--- ${host.id}\n${await host.run("journalctl -u quorate -u quorate-pooler -u keepalived -u haproxy -o cat --no-pager -n 40").catch(String)}`;
    return (await Promise.all(this.hosts.map(read))).join("\n");
  }
}

const isServing = ({ role, reachable, postgres, voter, streaming }: Status["nodes"][number]): boolean =>
  reachable && postgres === "running" && voter && (role === "leader" || streaming === true);
