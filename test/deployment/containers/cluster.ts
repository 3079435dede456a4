import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type ContainerRuntimeClient, DockerComposeEnvironment, getContainerRuntimeClient, Wait } from "testcontainers";
import type * as z from "zod";
import { historyShape } from "../../../src/json_output/inspection_schemas.js";
import { statusShape } from "../../../src/json_output/schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import type { NodePlan } from "../../../src/local_cluster/plan.js";
import { waitForValue } from "../../cluster/harness/waiting.js";
import { CURRENT_IMAGE, ROOT } from "./images.js";

type Status = z.output<typeof statusShape>;
type Container = ReturnType<ContainerRuntimeClient["container"]["getById"]>;

const run = promisify(execFile);
const FILES = ["docker-compose.yml", "test/deployment/containers/compose.yml"];
const LIMITS_FILE = "test/deployment/containers/compose_limits.yml";
const IDS = ["n1", "n2", "n3"];
/** Long enough for a heavily loaded machine. */
const HEALTHY_MS = 300_000;
const EVERY_MS = 500;
/** A busy machine can stall a sidecar for longer than the default timeout, which would cause a spurious failover. */
const TIMINGS = "timings: { detect: 4s }\n";
const LOG_LINES = "200";

/** The three nodes of docker-compose.yml, each with a published port. */
export class ContainerCluster {
  readonly #project = `quorate-test-${randomUUID().slice(0, 8)}`;
  readonly #images = new Map<string, string>();
  readonly #dir = mkdtempSync(join(tmpdir(), "quorate-test-containers-"));

  private constructor(
    private readonly client: ContainerRuntimeClient,
    readonly nodes: readonly NodePlan[],
    private readonly files: readonly string[],
  ) {}

  /** With `limited`, the nodes have the limits of compose_limits.yml, and the default timings. */
  static async create({ limited = false } = {}): Promise<ContainerCluster> {
    const ports = await freePorts(IDS.length);
    const inside = { port: 7432, httpPort: 8008, dataDir: "/var/lib/quorate" };
    const nodes = IDS.map((id, index) => ({ id, pgPort: ports[index] ?? 0, ...inside }));
    const files = limited ? [...FILES, LIMITS_FILE] : FILES;
    const cluster = new ContainerCluster(await getContainerRuntimeClient(), nodes, files);
    const published = readFileSync(join(ROOT, "deploy/docker/quorate.yaml"), "utf8");
    writeFileSync(cluster.#config, limited ? published : `${published}${TIMINGS}`);
    return cluster;
  }

  get #config(): string {
    return join(this.#dir, "quorate.yaml");
  }

  /** Runs `docker compose up`. A node whose image changes gets a new container and keeps its volumes. */
  async up(image: string, ids: readonly string[] = IDS): Promise<void> {
    for (const id of ids) this.#images.set(id, image);
    const perNode = this.nodes.flatMap(({ id, pgPort }) => [
      [`IMAGE_${id.toUpperCase()}`, this.#images.get(id) ?? image],
      [`PORT_${id.toUpperCase()}`, String(pgPort)],
    ]);
    await new DockerComposeEnvironment(ROOT, [...this.files])
      .withProjectName(this.#project)
      .withEnvironment({ IMAGE: CURRENT_IMAGE, CONFIG: this.#config, ...Object.fromEntries(perNode) })
      .withClientOptions((await hasPlugin()) ? {} : { executable: { standalone: true } })
      // `quorate status` decides health. The default strategy would probe ports at the wrong address when run in a
      // container.
      .withDefaultWaitStrategy(Wait.forSuccessfulCommand("true"))
      .up([...ids]);
  }

  /**
   * Runs `docker stop` with the grace period of docker-compose.yml. @returns the exit code, 137 if the period expired.
   */
  async stop(id: string): Promise<number> {
    const container = await this.#container(id);
    await container.stop();
    return (await container.inspect()).State.ExitCode;
  }

  async containerId(id: string): Promise<string> {
    return (await this.#container(id)).id;
  }

  async kill(id: string): Promise<void> {
    await (await this.#container(id)).kill();
  }

  async start(id: string): Promise<void> {
    await (await this.#container(id)).start();
  }

  async disconnect(id: string): Promise<void> {
    const { id: Container } = await this.#container(id);
    await this.#network().disconnect({ Container });
  }

  async reconnect(id: string): Promise<void> {
    const { id: Container } = await this.#container(id);
    // The other nodes resolve this node by its Compose service name.
    await this.#network().connect({ Container, EndpointConfig: { Aliases: [id] } });
  }

  /** Runs a command in a node's container. @throws with its output if the exit code is not 0. */
  async command(id: string, command: readonly string[]): Promise<string> {
    const { exitCode, stdout, output } = await this.client.container.exec(await this.#container(id), [...command]);
    if (exitCode !== 0) throw new Error(`${command.join(" ")} on ${id} exited with code ${exitCode}: ${output}`);
    return stdout;
  }

  /** Reads the superuser's password from its file, because the released version has no command for it. */
  async password(): Promise<string> {
    const read = `require("/var/lib/quorate/compose/n1/state/credentials.json").superuserPassword`;
    return (await this.command("n1", ["node", "-p", read])).trim();
  }

  /** The recorded cause of the latest term. */
  async causeOfTerm(id: string): Promise<string> {
    const history = historyShape.parse(JSON.parse(await this.command(id, ["quorate", "history", "-o", "json"])));
    return history.terms.at(-1)?.cause ?? "";
  }

  /** Runs `pg_controldata` on the data of a node whose container is stopped. */
  async controlData(id: string): Promise<string> {
    const { dockerode } = this.client.container;
    const programs = "/usr/lib/postgresql/*/bin/pg_controldata";
    const reader = await dockerode.createContainer({
      Image: CURRENT_IMAGE,
      Entrypoint: ["sh", "-c", `${programs} -D /var/lib/quorate/compose/${id}/pgdata`],
      Tty: true,
      HostConfig: { Binds: [`${this.#project}_${id}:/var/lib/quorate:ro`] },
    });
    try {
      await reader.start();
      await reader.wait();
      return (await reader.logs({ stdout: true, stderr: true })).toString();
    } finally {
      await reader.remove({ force: true, v: true });
    }
  }

  /** Waits until there is a leader, all nodes are running, nothing is blocked, and `extraCondition` is true. */
  async healthy(extraCondition: (status: Status) => boolean = () => true): Promise<{ readonly leader: string }> {
    return this.until("a healthy cluster", (status) => status.nodes.every(isServing) && extraCondition(status));
  }

  /**
   * Waits until any node reports an established leader and a matching status. A disconnected node sees no other node.
   */
  until(what: string, predicate: (status: Status) => boolean): Promise<{ readonly leader: string }> {
    let observed: Status[] = [];
    const probe = async () => {
      observed = [];
      for await (const status of this.#statuses()) {
        const { leader, established, blocked = null } = status;
        if (leader !== null && established && blocked === null && predicate(status)) return { leader };
        observed.push(status);
      }
      return null;
    };
    return waitForValue(() => `${what}: ${JSON.stringify(observed, null, 1)}`, HEALTHY_MS, probe, EVERY_MS);
  }

  /** Yields the status from each running node that can report one. */
  async *#statuses(): AsyncGenerator<Status> {
    for (const { Id } of await this.#containers("running")) {
      const container = this.client.container.getById(Id);
      const { stdout } = await this.client.container.exec(container, ["quorate", "status", "-o", "json"]);
      if (stdout.startsWith("{")) yield statusShape.parse(JSON.parse(stdout));
    }
  }

  /** Everything that a node's container has printed. */
  async output(id: string): Promise<string> {
    const { stdout, stderr } = await run("docker", ["logs", (await this.#container(id)).id], { maxBuffer: 2 ** 26 });
    return `${stdout}${stderr}`;
  }

  /** The last log lines of every container, for a failure report. */
  async logs(): Promise<string> {
    const read = async ({ Id, Names, Status }: { Id: string; Names: string[]; Status: string }) => {
      const { stdout, stderr } = await run("docker", ["logs", "--tail", LOG_LINES, Id]);
      return `--- ${Names.join()} (${Status})\n${stdout}${stderr}`;
    };
    return (await Promise.all((await this.#containers()).map(read))).join("\n");
  }

  /** Removes the containers, volumes and network, even after a partial start. */
  async remove(): Promise<void> {
    const { dockerode } = this.client.container;
    const filters = { label: [`com.docker.compose.project=${this.#project}`] };
    for (const { Id } of await dockerode.listContainers({ all: true, filters }))
      await dockerode.getContainer(Id).remove({ force: true, v: true });
    for (const { Name } of (await dockerode.listVolumes({ filters })).Volumes) await dockerode.getVolume(Name).remove();
    for (const { Id } of await dockerode.listNetworks({ filters })) await dockerode.getNetwork(Id).remove();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  async #container(id: string): Promise<Container> {
    const matching = (await this.#containers()).find(({ Labels }) => Labels["com.docker.compose.service"] === id);
    if (matching === undefined) throw new Error(`${id} has no container`);
    return this.client.container.getById(matching.Id);
  }

  /** The containers of the nodes only. */
  async #containers(...status: readonly string[]) {
    const filters = { label: [`com.docker.compose.project=${this.#project}`], status: [...status] };
    const matching = await this.client.container.dockerode.listContainers({ all: true, filters });
    return matching.filter(({ Labels }) => IDS.includes(Labels["com.docker.compose.service"] ?? ""));
  }

  #network() {
    return this.client.container.dockerode.getNetwork(`${this.#project}_default`);
  }
}

/** A node that was cut off may stream for a moment before it restarts with its TCP listener. */
const isServing = ({ role, reachable, postgres, streaming, troubles }: Status["nodes"][number]): boolean =>
  reachable &&
  postgres === "running" &&
  (role === "leader" || (role === "follower" && streaming !== false)) &&
  !troubles?.some(({ code }) => ["no_tcp_listener", "crash_recovery"].includes(code));

/** Compose is either a Docker plugin or a standalone binary. */
async function hasPlugin(): Promise<boolean> {
  return run("docker", ["compose", "version"]).then(
    () => true,
    () => false,
  );
}
