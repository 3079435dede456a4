import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Host } from "../rto/network.js";
import { quantile, rounded } from "../statistics.js";

const run = promisify(execFile);

export type Site = "east" | "west" | "third";

const LINKS = [
  { from: "east", to: "west", rttMs: 40 },
  { from: "east", to: "third", rttMs: 4 },
  { from: "west", to: "third", rttMs: 40 },
] as const;

/** Large packets reduce the CPU time of the forwarder, which shares the machine with the nodes. */
const MTU = "9000";
const QUEUE_PACKETS = "10000";
const FORWARDER = fileURLToPath(new URL("delay.pl", import.meta.url));

/** Nothing listens on the port, so each attempt is refused after one round trip. */
const PROBE = `const times = [];
const probe = () => {
  const start = performance.now();
  require("node:net").connect(1, process.argv[1]).on("error", (error) => {
    if (error.code !== "ECONNREFUSED") throw error;
    if (times.push(performance.now() - start) < 15) probe();
    else console.log(JSON.stringify(times));
  });
};
probe();`;

export interface RoundTrip {
  readonly from: Site;
  readonly to: Site;
  readonly nominal_ms: number;
  readonly median_ms: number;
}

/**
 * Three network namespaces, connected in pairs by links that delay IP packets. The benchmark's clients reach every site
 * over the bridge, without delay.
 */
export class Sites {
  readonly #forwarders: ChildProcess[] = [];

  private constructor(
    readonly hosts: Readonly<Record<Site, Host>>,
    readonly delay: "netem" | "tun",
  ) {}

  static async create(dir: string): Promise<Sites> {
    const hosts = {
      east: await Host.create(dir, 1),
      west: await Host.create(dir, 2),
      third: await Host.create(dir, 3),
    };
    return new Sites(hosts, (await hasNetem()) ? "netem" : "tun");
  }

  async connect(): Promise<void> {
    for (const { from, to, rttMs } of LINKS) {
      if (this.delay === "tun") await this.#startForwarder(rttMs / 2, `${from}-${to}`, `${to}-${from}`);
      else await run("ip", ["link", "add", `${from}-${to}`, "type", "veth", "peer", "name", `${to}-${from}`]);
      await this.#attach(from, to, rttMs / 2);
      await this.#attach(to, from, rttMs / 2);
    }
  }

  async measureRoundTrips(): Promise<readonly RoundTrip[]> {
    const measured: RoundTrip[] = [];
    for (const { from, to, rttMs } of LINKS) {
      const output = await this.hosts[from].run(process.execPath, "-e", PROBE, this.hosts[to].address);
      const median = quantile(JSON.parse(output) as number[], 0.5) ?? 0;
      if (median < rttMs)
        throw new Error(`invalid measurement: ${from} reaches ${to} in ${median} ms, not ${rttMs} ms`);
      measured.push({ from, to, nominal_ms: rttMs, median_ms: rounded(median, 1) });
    }
    return measured;
  }

  async remove(): Promise<void> {
    for (const forwarder of this.#forwarders) {
      if (forwarder.exitCode !== null || forwarder.signalCode !== null) continue;
      forwarder.stdin?.end();
      await once(forwarder, "exit");
    }
    for (const host of Object.values(this.hosts)) await host.remove();
  }

  async #startForwarder(delayMs: number, ...devices: readonly string[]): Promise<void> {
    // In its own session, the forwarder gets its own share of CPU time.
    const forwarder = spawn("perl", [FORWARDER, String(delayMs), ...devices], {
      stdio: ["pipe", "pipe", "inherit"],
      detached: true,
    });
    await new Promise((resolve, reject) => {
      forwarder.stdout.once("data", resolve);
      forwarder.once("error", reject);
      forwarder.once("exit", () => reject(new Error("could not delay packets: this needs netem, or perl and TUN")));
    });
    this.#forwarders.push(forwarder);
  }

  async #attach(site: Site, peer: Site, delayMs: number): Promise<void> {
    const [host, device] = [this.hosts[site], `${site}-${peer}`];
    await host.moveIn(device);
    await host.run("ip", "link", "set", device, "mtu", MTU, "txqueuelen", QUEUE_PACKETS, "up");
    await host.run("ip", "route", "add", this.hosts[peer].address, "dev", device, "src", host.address);
    if (this.delay === "netem")
      await host.run(
        "tc",
        "qdisc",
        "add",
        "dev",
        device,
        "root",
        "netem",
        "delay",
        `${delayMs}ms`,
        "limit",
        QUEUE_PACKETS,
      );
  }
}

/** Tries netem on the loopback device of the benchmark's own network namespace. */
async function hasNetem(): Promise<boolean> {
  const added = await run("tc", ["qdisc", "add", "dev", "lo", "root", "netem"]).catch(() => null);
  if (added !== null) await run("tc", ["qdisc", "delete", "dev", "lo", "root"]);
  return added !== null;
}
