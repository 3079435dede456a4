import { execFile } from "node:child_process";
import { promisify } from "node:util";

const execute = promisify(execFile);
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
const CALL_MS = 20 * 60_000;

/** Runs docker with the caller's DOCKER_HOST. @throws with the output of docker, or of the command in the container. */
export async function docker(...args: readonly string[]): Promise<string> {
  const limits = { maxBuffer: OUTPUT_BYTES_MAX, timeout: CALL_MS };
  try {
    return (await execute("docker", args, limits)).stdout;
  } catch (error) {
    const { stderr = "", stdout = "" } = error as { readonly stderr?: string; readonly stdout?: string };
    throw new Error(`docker ${args.join(" ").slice(0, 300)}: ${stderr}${stdout}`.trim(), { cause: error });
  }
}

/** The options and privileges that systemd as PID 1 and iptables need. The sidecar needs none of them. */
const SYSTEMD_OPTIONS = [
  "--cgroupns=private",
  "--tmpfs=/run",
  "--tmpfs=/run/lock",
  "--tmpfs=/tmp",
  "--env=container=docker",
];
const CAPABILITIES = ["SYS_ADMIN", "NET_ADMIN"];
const UNCONFINED = ["seccomp=unconfined", "apparmor=unconfined"].map((option) => `--security-opt=${option}`);

/** A directory that all hosts with systemd share, like an NFS mount. It outlives them. */
export const SHARED_DIR = "/mnt/shared";

/** A Docker network and its hosts. */
export class Engine {
  readonly #hosts = new Set<string>();
  /** Further capabilities of the hosts that boot from now on. */
  capabilities: readonly string[] = [];

  constructor(
    readonly name: string,
    /** The first three octets of the network's addresses. */
    readonly prefix: string,
    /** The default image of a host; see images.ts. */
    private readonly image: string,
  ) {}

  async createNetwork(): Promise<void> {
    // The gateway takes .254, because the first host has .1.
    await docker("network", "create", `--subnet=${this.prefix}.0/24`, `--gateway=${this.prefix}.254`, this.name);
  }

  /** Starts a host, and waits until systemd has finished booting. */
  async boot(id: string, ip: string, image: string = this.image): Promise<Host> {
    const shared = `--volume=${this.name}:${SHARED_DIR}`;
    const capabilities = [...CAPABILITIES, ...this.capabilities].map((name) => `--cap-add=${name}`);
    const host = await this.start(id, ip, image, [shared, ...SYSTEMD_OPTIONS, ...capabilities, ...UNCONFINED]);
    await host.waitForBoot();
    return host;
  }

  /** Starts a container on the network. Without `options`, it cannot run systemd. */
  async start(id: string, ip: string, image: string, options: readonly string[] = []): Promise<Host> {
    const host = new Host(this, id, ip);
    this.#hosts.add(host.container);
    const identity = [`--name=${host.container}`, `--hostname=${id}`, `--network=${this.name}`, `--ip=${ip}`];
    await docker("run", "--detach", ...identity, ...options, image);
    return host;
  }

  /** Removes a host and its disk. */
  async destroy(host: Host): Promise<void> {
    await docker("rm", "--force", "--volumes", host.container);
    this.#hosts.delete(host.container);
  }

  async remove(): Promise<void> {
    if (this.#hosts.size > 0) await docker("rm", "--force", "--volumes", ...this.#hosts);
    await docker("network", "rm", this.name);
    await docker("volume", "rm", "--force", this.name);
  }
}

export class Host {
  readonly container: string;

  constructor(
    private readonly engine: Engine,
    readonly id: string,
    readonly ip: string,
  ) {
    this.container = `${engine.name}-${id}`;
  }

  /** Runs a command as root, and returns its standard output. */
  run(command: string): Promise<string> {
    return docker("exec", this.container, "bash", "-c", command);
  }

  /** Like `run`, but returns the exit code instead of throwing. */
  async tryRun(command: string): Promise<{ readonly code: number; readonly out: string }> {
    const output = await this.run(`(${command}) 2>&1; echo "exit $?"`);
    const [, out = "", code = "-1"] = /^([\s\S]*)exit (\d+)\n$/.exec(output) ?? [];
    return { code: Number(code), out };
  }

  /** Copies a file or directory from another host, through this machine. */
  async copyFrom(source: Host, dir: string, name: string, to: string = dir): Promise<void> {
    const script = `docker exec ${source.container} tar -C ${dir} -cf - ${name} | docker exec -i ${this.container} tar -C ${to} -xf -`;
    // Bash reads ~/.bashrc if its standard input is a socket, as the pipes of Node.js are.
    await execute("bash", ["--norc", "-o", "pipefail", "-c", script], { timeout: CALL_MS });
  }

  /** Copies a file or directory from this machine. `to` must not be in /tmp or /run, which `docker cp` cannot reach. */
  async upload(path: string, to: string): Promise<void> {
    await docker("cp", path, `${this.container}:${to}`);
  }

  async waitForBoot(): Promise<void> {
    await this.run(
      "for i in {1..1200}; do case $(systemctl is-system-running 2>&1) in running|degraded) exit 0;; esac; sleep 0.1; done; exit 1",
    );
  }

  async write(path: string, content: string): Promise<void> {
    const encoded = Buffer.from(content).toString("base64");
    await this.run(`base64 -d <<<${encoded} >${path}`);
  }

  /** Kills the host without a shutdown. */
  async losePower(): Promise<void> {
    await docker("kill", this.container);
  }

  /** Shuts the host down cleanly, as `reboot` does. Kills what remains after a minute. */
  async shutDown(): Promise<void> {
    await docker("stop", "--time=60", this.container);
  }

  async powerOn(): Promise<void> {
    await docker("start", this.container);
    await this.waitForBoot();
  }

  async disconnect(): Promise<void> {
    await docker("network", "disconnect", this.engine.name, this.container);
  }

  async reconnect(): Promise<void> {
    await docker("network", "connect", `--ip=${this.ip}`, this.engine.name, this.container);
  }

  async freeze(): Promise<void> {
    await docker("pause", this.container);
  }

  async thaw(): Promise<void> {
    await docker("unpause", this.container);
  }
}
