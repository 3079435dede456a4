import { execFile } from "node:child_process";
import { readlinkSync, statSync } from "node:fs";
import { readlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { listProc, type ProcEntry } from "../../src/local_cluster/proc_files.js";
import { UsageError } from "../options.js";

const run = promisify(execFile);

const OUTPUT_MAX_BYTES = 64 * 1024 * 1024;
const BRIDGE = "br0";
const PREFIX = "10.43.0";
export const SUBNET = `${PREFIX}.0/24`;
/** No host has this address of its own. */
export const VIRTUAL_IP = `${PREFIX}.253`;

/** Creates the bridge that connects the hosts with this process. Refuses to change the network of the machine itself. */
export async function createBridge(): Promise<void> {
  const [own, parent] = await Promise.all([process.pid, process.ppid].map((pid) => readlink(`/proc/${pid}/ns/net`)));
  const { stdout: addresses } = await run("ip", ["-oneline", "address"]);
  if (own === parent || addresses !== "")
    throw new UsageError("this benchmark needs an empty network namespace. Hint: start it with `npm run`, as root.");
  await run("ip", ["link", "add", BRIDGE, "type", "bridge"]);
  await run("ip", ["address", "add", `${PREFIX}.254/24`, "dev", BRIDGE]);
  for (const device of ["lo", BRIDGE]) await run("ip", ["link", "set", device, "up"]);
}

/** A network namespace on the bridge. Its faults drop packets silently: no peer receives a reset. */
export class Host {
  private constructor(
    readonly address: string,
    private readonly namespace: string,
    private readonly port: string,
  ) {}

  /** @param number from 1 to 252. */
  static async create(dir: string, number: number): Promise<Host> {
    const host = new Host(`${PREFIX}.${number}`, join(dir, `net${number}`), `port${number}`);
    await writeFile(host.namespace, "");
    await run("unshare", [`--net=${host.namespace}`, "true"]);
    await run("ip", ["link", "add", host.port, "type", "veth", "peer", "name", "eth0", "netns", host.namespace]);
    await run("ip", ["link", "set", host.port, "master", BRIDGE, "up"]);
    await host.run("ip", "address", "add", `${host.address}/24`, "dev", "eth0");
    for (const device of ["lo", "eth0"]) await host.run("ip", "link", "set", device, "up");
    return host;
  }

  /** The arguments of `nsenter` that run a command on this host. */
  enter(...command: readonly string[]): string[] {
    return [`--net=${this.namespace}`, ...command];
  }

  processes(): readonly ProcEntry[] {
    const own = `net:[${statSync(this.namespace).ino}]`;
    return listProc().filter(({ pid }) => {
      try {
        return readlinkSync(`/proc/${pid}/ns/net`) === own;
      } catch {
        // The process has exited.
        return false;
      }
    });
  }

  /** Drops all packets from and to these addresses or subnets. */
  async block(peers: readonly string[]): Promise<void> {
    const chain = (hook: string, match: string) =>
      `chain ${hook} { type filter hook ${hook} priority 0; ${match} { ${peers.join(", ")} } counter drop; }`;
    const chains = [chain("input", 'iifname != "lo" ip saddr'), chain("output", 'oifname != "lo" ip daddr')];
    await this.run("nft", `table ip fault { ${chains.join("; ")}; }`);
  }

  /** Drops all packets from and to these TCP ports of any host. */
  async blockPorts(ports: readonly number[]): Promise<void> {
    const rules = ["sport", "dport"].map((end) => `iifname != "lo" tcp ${end} { ${ports.join(", ")} } counter drop;`);
    await this.run("nft", `table ip fault { chain input { type filter hook input priority 0; ${rules.join(" ")} }; }`);
  }

  async unblock(): Promise<void> {
    // Declaring the table first makes this succeed on a host that is not blocked.
    await this.run("nft", "add table ip fault; delete table ip fault");
  }

  /** Moves a network device of this process to the host. */
  async moveIn(device: string): Promise<void> {
    await run("ip", ["link", "set", device, "netns", this.namespace]);
  }

  async droppedPackets(): Promise<number> {
    const firewallRules = await this.run("nft", "list table ip fault");
    return [...firewallRules.matchAll(/packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  /** All traffic that the bridge has sent to this host, with packet headers. */
  async receivedBytes(): Promise<number> {
    const { stdout } = await run("ip", ["-json", "-statistics", "link", "show", this.port]);
    const [link] = JSON.parse(stdout) as [{ stats64: { tx: { bytes: number } } }];
    return link.stats64.tx.bytes;
  }

  async remove(): Promise<void> {
    await run("ip", ["link", "delete", this.port]);
    await run("umount", [this.namespace]);
    // The next host with this address has another MAC address.
    await run("ip", ["neighbour", "flush", "dev", BRIDGE]);
  }

  /** Runs a command on this host and returns its standard output. */
  async run(...command: readonly string[]): Promise<string> {
    return (await run("nsenter", this.enter(...command), { maxBuffer: OUTPUT_MAX_BYTES })).stdout;
  }
}
