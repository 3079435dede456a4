import { setTimeout as delay } from "node:timers/promises";
import type * as z from "zod";
import type { statusShape } from "../../src/api/schemas.js";
import { connect, disconnect } from "../../src/local_cluster/client.js";
import type { Engine, Host } from "./engine.js";
import { block, blocks, commands, commandsOf } from "./manual.js";

type Status = z.output<typeof statusShape>;

const PAGE = "docs/installation/install.md";
const CLIENTS_PAGE = "docs/connecting/pgbouncer.md";
const BOUNCER_FILE = "/etc/pgbouncer/pgbouncer.ini";
const REPOSITORY = "/srv/quorate.bundle";
const HEALTHY_MS = 120_000;
const CONNECT_MS = 5_000;
const CLIENTS_START_MS = 2_000;
export const PORT = 5432;
/** The application's role, password and database. */
const SHOP = "shop";

/** Three hosts installed with the commands in docs/installation/install.md, and the operator's machine. */
export class HostCluster {
  readonly nodes = new Map<string, Host>();
  private app: Host | null = null;

  private constructor(
    private readonly engine: Engine,
    private readonly admin: Host,
  ) {}

  static async install(engine: Engine, ids: readonly string[]): Promise<HostCluster> {
    const admin = await engine.boot("admin", `${engine.prefix}.9`);
    const cluster = new HostCluster(engine, admin);
    await admin.run(script(commands(PAGE, "1. Build the package")).replace("REPOSITORY", REPOSITORY));
    await admin.write(
      "/root/quorate.yaml",
      block(PAGE, "2. Write the configuration", "yaml").replaceAll("10.0.0.", `${engine.prefix}.`),
    );
    const local = commands(PAGE, "2. Write the configuration").filter((line) => !line.startsWith("scp "));
    await admin.run(script([...local, "cp -r quorate-tls/admin tls"]));
    for (const id of ids) await cluster.add(id);
    return cluster;
  }

  /** Copies the files that the page copies with scp, and runs the page's commands for a host. */
  async add(id: string): Promise<void> {
    const host = await this.engine.boot(id, this.addressOf(id));
    this.nodes.set(id, host);
    const tarball = await this.admin.run("basename /root/quorate/quorate-*.tgz");
    await host.copyFrom(this.admin, "/root/quorate", tarball.trim(), "/root");
    await host.copyFrom(this.admin, "/root", "quorate.yaml");
    await host.copyFrom(this.admin, "/root/quorate-tls/nodes", id, "/root");
    await host.run(script(commands(PAGE, "3. Set up each host")).replaceAll(/\bn1\b/g, id));
  }

  /**
   * Installs PgBouncer and `quorate pooler` on an application host with the commands in docs/connecting/pgbouncer.md.
   */
  async addApplication(leader: string): Promise<void> {
    const [certificate = "", install = "", secret = "", start = ""] = blocks(CLIENTS_PAGE, "Setup", "sh");
    const app = await this.engine.boot("app", `${this.engine.prefix}.8`);
    this.app = app;
    await this.admin.run(script(commandsOf(certificate).filter((line) => !line.startsWith("scp "))));
    const tarball = await this.admin.run("basename /root/quorate/quorate-*.tgz");
    await app.copyFrom(this.admin, "/root/quorate", tarball.trim(), "/root");
    await app.copyFrom(this.admin, "/root", "quorate.yaml");
    await app.copyFrom(this.admin, "/root/quorate-tls", "pooler", "/root");
    await app.run("echo 'APT::Get::Assume-Yes \"true\";' >/etc/apt/apt.conf.d/90yes; apt-get update -qq");
    await app.run(script(commandsOf(install)));
    const config = block(CLIENTS_PAGE, "Setup", "ini");
    await app.write(BOUNCER_FILE, mergeIniSections(await app.run(`cat ${BOUNCER_FILE}`), config));
    const node = this.host(leader);
    await node.run(
      `quorate psql -- -c "create role ${SHOP} login password '${SHOP}'" -c "create database ${SHOP} owner ${SHOP}"`,
    );
    await app.write("/etc/pgbouncer/userlist.txt", await node.run(script(commandsOf(secret))));
    await app.run(script(commandsOf(start)));
  }

  get application(): Host {
    if (this.app === null) throw new Error("the application host is not installed");
    return this.app;
  }

  /** Writes through PgBouncer while `operation` runs. @throws if a client sees an error. */
  async expectNoClientErrors(operation: () => Promise<unknown>): Promise<void> {
    const insert = "insert into orders select 1";
    const address = `postgresql://${SHOP}:${SHOP}@127.0.0.1:6432/${SHOP}`;
    await this.application.run(`psql -qc "create table if not exists orders (n int)" ${address}`);
    const pgbench = "pgbench --no-vacuum --client=4 --rate=50 --time=8";
    const clients = this.application.tryRun(`${pgbench} --file=<(echo "${insert}") ${address}`);
    await delay(CLIENTS_START_MS);
    await operation();
    const { code, out } = await clients;
    if (code !== 0) throw new Error(`a PgBouncer client saw an error: ${out}`);
  }

  async copyConfiguration(id: string): Promise<void> {
    await this.host(id).copyFrom(this.admin, "/root", "quorate.yaml", "/etc/quorate");
  }

  /** Adds a host that is not yet in the configuration file. */
  async join(id: string): Promise<void> {
    await this.admin.run(`sed -i 's/^policy:/  ${id}: { host: ${this.addressOf(id)} }\\n&/' /root/quorate.yaml`);
    await this.admin.run(`quorate tls init -c /root/quorate.yaml --node ${id}`);
    await this.add(id);
    await this.command(`join ${id}`);
  }

  host(id: string): Host {
    const host = this.nodes.get(id);
    if (host === undefined) throw new Error(`${id} is not a host of this test`);
    return host;
  }

  addressOf(id: string): string {
    return `${this.engine.prefix}.${Number(id.slice(1))}`;
  }

  /** Runs a `quorate` command on the operator's machine. @throws if the exit code is not 0. */
  async command(line: string): Promise<string> {
    const { code, out } = await this.admin.tryRun(`quorate ${line} -c /root/quorate.yaml`);
    if (code !== 0) throw new Error(`quorate ${line} exited with code ${code}: ${out}`);
    return out;
  }

  async status(): Promise<Status> {
    const stderrFile = "/tmp/status.stderr";
    const text = await this.admin.run(`quorate status -o json -c /root/quorate.yaml 2>${stderrFile} || true`);
    // A host that is off or frozen does not respond to a connection attempt. The command must still exit.
    const exitWarning = await this.admin.run(`grep "did not exit within" ${stderrFile} || true`);
    if (exitWarning !== "") throw new Error(`status: ${exitWarning}`);
    return JSON.parse(text) as Status;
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

  async until(what: string, predicate: (status: Status) => boolean): Promise<Status> {
    const deadline = performance.now() + HEALTHY_MS;
    for (;;) {
      const status = await this.status();
      if (predicate(status)) return status;
      if (performance.now() > deadline) {
        const output = await this.admin.tryRun(`quorate status -c /root/quorate.yaml`);
        throw new Error(`timed out after ${HEALTHY_MS / 1000} s waiting for ${what}:\n${output.out}`);
      }
      await delay(200);
    }
  }

  /** Reads the superuser's password as described in docs/security/roles.md. */
  async password(id: string): Promise<string> {
    const text = await this.host(id).run(
      `node -p 'require("/var/lib/quorate/shop/${id}/state/credentials.json").superuserPassword'`,
    );
    return text.trim();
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
      `--- ${host.id}\n${await host.run("journalctl -u quorate -u quorate-pooler -o cat --no-pager -n 40").catch(String)}`;
    const hosts = [...this.nodes.values(), ...(this.app === null ? [] : [this.app])];
    return (await Promise.all(hosts.map(read))).join("\n");
  }
}

/** Runs the lines as an operator would: in the home directory, stopping at the first failure. */
const script = (lines: readonly string[]): string => ["set -e", "cd /root", ...lines].join("\n");

/** Inserts each section of `more` below its heading, as the page instructs. */
const mergeIniSections = (file: string, more: string): string =>
  more.split(/^(?=\[)/m).reduce((text, section) => {
    const [heading = ""] = section.split("\n", 1);
    if (!text.includes(`${heading}\n`)) throw new Error(`${BOUNCER_FILE} has no section ${heading}`);
    return text.replace(`${heading}\n`, () => section);
  }, file);

const isServing = ({ role, reachable, postgres }: Status["nodes"][number]): boolean =>
  reachable && postgres === "running" && (role === "leader" || role === "follower");
