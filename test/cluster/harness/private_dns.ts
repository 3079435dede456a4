import { execFile } from "node:child_process";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";

/** The address of a DNS server that never responds, as if its host were down. */
const UNRESPONSIVE_DNS = "127.0.0.253";
const WORKING_DNS = "127.0.0.252";
/** The default timeout of one DNS query. */
const QUERY_TIMEOUT_MS = 5_000;

/** Whether this user can create a mount namespace, and so give processes a private /etc/hosts. */
export function canCreateMountNamespace(): Promise<boolean> {
  return promisify(execFile)("unshare", ["-m", "true"]).then(
    () => true,
    () => false,
  );
}

/**
 * Runs a sidecar in its own mount namespace, with the test's /etc/hosts and /etc/resolv.conf. The wrapper forwards
 * signals to it and propagates its exit status.
 */
const WRAPPER_SCRIPT = `
import { spawn } from "node:child_process";
const mount = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/resolv.conf && shift 2 && exec "$@"';
const [hosts, resolver, program] = PATHS;
const args = ["-m", "sh", "-c", mount, "sh", hosts, resolver, process.execPath, program, ...process.argv.slice(2)];
const child = spawn("unshare", args, { stdio: "inherit" });
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => child.kill(signal));
child.on("exit", (code, signal) => (signal === null ? process.exit(code) : process.kill(process.pid, "SIGKILL")));
`;

/**
 * Makes the nodes address each other by host names that only they can resolve, so that a test can break name
 * resolution.
 */
export class PrivateDns {
  readonly #addresses = new Map<string, string>();

  private constructor(
    private readonly cluster: TestCluster,
    private readonly files: { readonly hosts: string; readonly resolver: string },
    private readonly server: Socket,
  ) {}

  /** Affects only sidecars that are started afterwards. Choose their versions first. */
  static async create(cluster: TestCluster): Promise<PrivateDns> {
    const { dir } = cluster.home;
    const files = { hosts: join(dir, "hosts"), resolver: join(dir, "resolv.conf") };
    const server = createSocket("udp4").bind(53, UNRESPONSIVE_DNS);
    await once(server, "listening");
    const names = new PrivateDns(cluster, files, server);
    await writeFile(files.resolver, `nameserver ${UNRESPONSIVE_DNS}\n`);
    for (const id of cluster.ids) await names.setAddress(id, HOST);

    const config = join(dir, "by-name.yaml");
    let text = await readFile(cluster.home.config, "utf8");
    for (const id of cluster.ids) text = text.replace(`host: ${HOST}\n`, `host: ${id}.db.example\n`);
    // Without TLS, addresses other than loopback require `insecure: true`.
    await writeFile(config, text.includes("tls:") ? text : `${text}insecure: true\n`);
    for (const id of cluster.ids) {
      const wrapper = join(dir, `${id}-named.mjs`);
      const paths = JSON.stringify([files.hosts, files.resolver, cluster.entryPointOf(id)]);
      await writeFile(wrapper, WRAPPER_SCRIPT.replace("PATHS", paths));
      cluster.configs.set(id, config);
      cluster.wrappers.set(id, wrapper);
    }
    return names;
  }

  /** Sidecars that are started afterwards use this machine's name resolution again. */
  end(): void {
    for (const id of this.cluster.ids) {
      this.cluster.configs.delete(id);
      this.cluster.wrappers.delete(id);
    }
    this.server.close();
  }

  /** Points the node's host name at another address. */
  async setAddress(id: string, address: string): Promise<void> {
    this.#addresses.set(id, address);
    await this.restoreResolution();
  }

  /** Empties the hosts file, so that every lookup goes to the unresponsive DNS server. */
  async breakResolution(): Promise<void> {
    await writeFile(this.files.hosts, "127.0.0.1 localhost\n");
  }

  /**
   * Makes each DNS lookup block for 150 s, the maximum of glibc.
   * @returns a function that makes pending and later lookups fail within seconds again.
   */
  async blockLookups(): Promise<() => void> {
    const pending: [Buffer, RemoteInfo][] = [];
    this.server.on("message", (query, from) => pending.push([query, from]));
    await writeFile(this.files.resolver, `nameserver ${UNRESPONSIVE_DNS}\noptions timeout:30 attempts:5\n`);
    return () => {
      const timer = setInterval(() => {
        for (const [query, { port, address }] of pending.splice(0)) this.server.send(nxdomain(query), port, address);
      }, QUERY_TIMEOUT_MS);
      this.server.once("close", () => clearInterval(timer));
    };
  }

  /** Makes each lookup succeed only after the query to the first of two DNS servers has timed out. */
  async loseFirstServer(): Promise<void> {
    const second = createSocket("udp4").bind(53, WORKING_DNS);
    await once(second, "listening");
    this.server.once("close", () => second.close());
    second.on("message", (query, { port, address }) => second.send(answer(query, HOST), port, address));
    await writeFile(this.files.resolver, `nameserver ${UNRESPONSIVE_DNS}\nnameserver ${WORKING_DNS}\n`);
    await this.breakResolution();
  }

  /** Runs a command with a node's name resolution. Rejects unless it exits with 0. */
  command(id: string, ...args: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }> {
    const { cluster } = this;
    return promisify(execFile)(process.execPath, [
      cluster.wrappers.get(id) ?? "",
      ...args,
      "-c",
      cluster.configs.get(id) ?? "",
    ]);
  }

  async restoreResolution(): Promise<void> {
    const lines = [...this.#addresses].map(([id, address]) => `${address} ${id}.db.example\n`);
    await writeFile(this.files.hosts, `127.0.0.1 localhost\n${lines.join("")}`);
  }
}

/** Turns a query into an NXDOMAIN response: RFC 1035, section 4.1.1. */
function nxdomain(query: Buffer): Buffer {
  const response = Buffer.from(query);
  response.writeUInt16BE(0x8183, 2);
  return response;
}

/** Responds to a query of type A with the address, and to any other with no record: RFC 1035, section 4.1.3. */
function answer(query: Buffer, ip: string): Buffer {
  const isA = query.readUInt16BE(query.length - 4) === 1;
  const record = isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...ip.split(".").map(Number)] : [];
  const response = Buffer.from([...query, ...record]);
  response.writeUInt16BE(0x8180, 2);
  response.writeUInt16BE(Number(isA), 6);
  return response;
}
