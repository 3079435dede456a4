import { execFile } from "node:child_process";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "./cluster.js";

/** A name server that never answers, as if its host were gone. */
const SILENT = "127.0.0.253";
/** The default timeout of one DNS query. */
const QUERY_TIMEOUT_MS = 5_000;

/** Whether this user may give processes a /etc/hosts of their own. */
export function mayMount(): Promise<boolean> {
  return promisify(execFile)("unshare", ["-m", "true"]).then(
    () => true,
    () => false,
  );
}

/**
 * Runs a sidecar in a mount namespace of its own, where two files of the test are in the place of this machine's. The
 * process that the cluster knows passes on its signals and its end.
 */
const STARTER = `
import { spawn } from "node:child_process";
const mount = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/resolv.conf && shift 2 && exec "$@"';
const [hosts, resolver, program] = PLACES;
const args = ["-m", "sh", "-c", mount, "sh", hosts, resolver, process.execPath, program, ...process.argv.slice(2)];
const child = spawn("unshare", args, { stdio: "inherit" });
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => child.kill(signal));
child.on("exit", (code, signal) => (signal === null ? process.exit(code) : process.kill(process.pid, "SIGKILL")));
`;

/** The nodes of a cluster know each other by names, which only they can resolve, and which the test takes away. */
export class OwnNames {
  readonly #at = new Map<string, string>();

  private constructor(
    private readonly cluster: TestCluster,
    private readonly files: { readonly hosts: string; readonly resolver: string },
    private readonly server: Socket,
  ) {}

  /** Sidecars that start from now on have these names. Choose their versions before. */
  static async give(cluster: TestCluster): Promise<OwnNames> {
    const { dir } = cluster.home;
    const files = { hosts: join(dir, "hosts"), resolver: join(dir, "resolv.conf") };
    const server = createSocket("udp4").bind(53, SILENT);
    await once(server, "listening");
    const names = new OwnNames(cluster, files, server);
    await writeFile(files.resolver, `nameserver ${SILENT}\n`);
    for (const id of cluster.ids) await names.move(id, HOST);

    const config = join(dir, "by-name.yaml");
    let text = await readFile(cluster.home.config, "utf8");
    for (const id of cluster.ids) text = text.replace(`host: ${HOST}\n`, `host: ${id}.db.example\n`);
    // Without TLS, a network that is not this machine alone has to be called trusted.
    await writeFile(config, text.includes("tls:") ? text : `${text}insecure: true\n`);
    for (const id of cluster.ids) {
      const starter = join(dir, `${id}-named.mjs`);
      const places = JSON.stringify([files.hosts, files.resolver, cluster.programOf(id)]);
      await writeFile(starter, STARTER.replace("PLACES", places));
      cluster.configs.set(id, config);
      cluster.starters.set(id, starter);
    }
    return names;
  }

  /** Sidecars that start from now on have the names of this machine. */
  end(): void {
    for (const id of this.cluster.ids) {
      this.cluster.configs.delete(id);
      this.cluster.starters.delete(id);
    }
    this.server.close();
  }

  /** From now on the name of this node leads there. */
  async move(id: string, address: string): Promise<void> {
    this.#at.set(id, address);
    await this.comeBack();
  }

  /** Every name is asked of a server that does not answer. */
  async goAway(): Promise<void> {
    await writeFile(this.files.hosts, "127.0.0.1 localhost\n");
  }

  /**
   * From now on a DNS lookup blocks for 150 s, the maximum of glibc.
   * @returns a function after which pending and later lookups fail within seconds again.
   */
  async blockLookups(): Promise<() => void> {
    const pending: [Buffer, RemoteInfo][] = [];
    this.server.on("message", (query, from) => pending.push([query, from]));
    await writeFile(this.files.resolver, `nameserver ${SILENT}\noptions timeout:30 attempts:5\n`);
    return () => {
      const timer = setInterval(() => {
        for (const [query, { port, address }] of pending.splice(0)) this.server.send(nxdomain(query), port, address);
      }, QUERY_TIMEOUT_MS);
      this.server.once("close", () => clearInterval(timer));
    };
  }

  async comeBack(): Promise<void> {
    const lines = [...this.#at].map(([id, address]) => `${address} ${id}.db.example\n`);
    await writeFile(this.files.hosts, `127.0.0.1 localhost\n${lines.join("")}`);
  }
}

/** The query with the flags of the response "no such name": RFC 1035, section 4.1.1. */
function nxdomain(query: Buffer): Buffer {
  const response = Buffer.from(query);
  response.writeUInt16BE(0x8183, 2);
  return response;
}
