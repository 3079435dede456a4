/** The image without capabilities and with the default timings. The leader has half a CPU. */
import { afterAll, beforeAll, expect, onTestFailed, test } from "vitest";
import { clusterState } from "../../../src/core/status/cluster_state.js";
import { statusShape } from "../../../src/json_output/schemas.js";
import type { ConnectTarget } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { canLimitMemory } from "../../cluster/harness/file_page_limit.js";
import { docker } from "../hosts/engine.js";
import { ContainerCluster } from "./cluster.js";
import { dockerSkipReason } from "./docker.js";
import { buildCurrentImage, CURRENT_IMAGE } from "./images.js";
import { applyMemoryPressure, BUSY_SESSIONS, whileBusy, withSurvivingSession } from "./overload.js";

const NO_DOCKER = await dockerSkipReason();
const NO_CGROUPS = canLimitMemory() && process.geteuid?.() === 0 ? null : "needs root and cgroup v1";

const log = (text: string) => process.stdout.write(`${text}\n`);

let cluster: ContainerCluster;
let leader: string;
let primary: ConnectTarget;

const status = async () =>
  statusShape.parse(JSON.parse(await cluster.command(leader, ["quorate", "status", "-o", "json"])));

/** `status` exits with 1 until the takeover checks of a new standby have run, too. */
const untilHealthy = () => cluster.healthy((current) => clusterState(current) === "healthy");

beforeAll(async () => {
  if (NO_DOCKER !== null) return;
  await buildCurrentImage();
  cluster = await ContainerCluster.create({ limited: true });
  await cluster.up(CURRENT_IMAGE);
  ({ leader } = await untilHealthy());
  const { pgPort } = cluster.nodes.find(({ id }) => id === leader) ?? expect.unreachable();
  primary = { host: HOST, port: pgPort, password: await cluster.password() };
  await docker("update", "--cpus=0.5", await cluster.containerId(leader));
});
afterAll(() => cluster?.remove());

function keepsTermAndSession(name: string, run: () => Promise<void>, skipped: string | null = null): void {
  test(name, async ({ skip }) => {
    skip(NO_DOCKER !== null, NO_DOCKER ?? "");
    skip(skipped !== null, skipped ?? "");
    onTestFailed(async () => void process.stderr.write(`${await cluster.logs()}\n`));
    const { term } = await status();
    log(`${name}: the longest wait was ${await withSurvivingSession(primary, run)} s`);
    await untilHealthy();
    const after = await status();
    log(JSON.stringify(after.hosts));
    expect(after).toMatchObject({
      leader,
      term,
      hosts: cluster.nodes.map(({ id }) => ({ node: id, cpu_protection: "postgres_lowered" })),
    });
  });
}

keepsTermAndSession(`a reload beside ${BUSY_SESSIONS} busy sessions`, () =>
  whileBusy(primary, async () => void (await cluster.command(leader, ["quorate", "reload", "--all"]))),
);

keepsTermAndSession(
  "memory pressure",
  async () => void log(`${await applyMemoryPressure(await cluster.containerId(leader))} major page faults`),
  NO_CGROUPS,
);
