import { join } from "node:path";
import { parse } from "yaml";
import { adoptShape } from "../../../src/features/adoption/schema.js";
import type { Writer } from "../../../src/local_cluster/writer.js";
import { clusterBinaries } from "../harness/binaries.js";
import { quorate } from "../harness/command.js";
import { waitForValue } from "../harness/waiting.js";
import { SETTLE_TIMEOUT_MS, type WorldCluster } from "./cluster.js";
import { setupStatements } from "./part.js";
import { StandalonePostgres } from "./standalone.js";

/** After this time the sidecars have completed their checks, so a refusal is final. */
const INSPECTION_MS = 12_000;

/** Since PostgreSQL 17. docs/operations/parameters.md describes the alternative. */
const NO_ALTER_SYSTEM = "ALTER SYSTEM is not allowed in this environment";

/** Quorate refused the world with a message that names one of its parts. This counts as a pass. */
export class Refused extends Error {
  override readonly name = "Refused";
}

/** Bootstraps the cluster, and creates the application's role, database and table. */
export async function bootstrap(cluster: WorldCluster): Promise<Writer> {
  const { tested, world } = cluster;
  await cluster.configure({ ...world.server, ...(await cluster.archiveSettings()) });
  const { code, stderr, stdout } = await cluster.command("config", "check");
  if (code !== 0) throw refusal(cluster, `${stderr}${stdout}`);
  tested.startAll();
  const leader = await cluster.waitUntilSettled("the cluster to bootstrap");
  for (const statement of setupStatements(world))
    await cluster.sql(leader, [statement]).catch((error: Error) => {
      if (!error.message.endsWith(NO_ALTER_SYSTEM)) throw error;
    });
  return cluster.application();
}

/** Adopts a primary and one standby while the application writes. The third node is empty. */
export async function adopt(cluster: WorldCluster): Promise<Writer> {
  const { tested, world } = cluster;
  const { binDir } = await clusterBinaries();
  const [first = "", second = ""] = tested.ids;
  const postgresOf = (id: string) => {
    const { dataDir, pgPort: port } = tested.node(id);
    const etc = world.etc ? { etc: join(cluster.socketDir, id) } : {};
    return new StandalonePostgres({
      binDir,
      dataDir: join(dataDir, "pgdata"),
      port,
      socketDir: cluster.socketDir,
      ...etc,
    });
  };
  const [primary, standby] = [postgresOf(first), postgresOf(second)];
  const archiving = await cluster.archiveSettings();
  const server = { ...world.server, ...archiving, ...("archive_command" in archiving ? { archive_mode: "on" } : {}) };
  await primary.init(world.initdb ?? [], server);
  await primary.start();
  await primary.sql(setupStatements(world), { database: world.names.database });
  // Restart to apply altered settings before copying: a standby's limits must not be lower than its primary's.
  await primary.stop();
  await primary.start();
  await primary.stop();
  await standby.follow(primary, server);
  await primary.start();
  await standby.start();
  const streaming = world.parts.flatMap((part) => part.streaming ?? []).map((sql) => ({ sql }));
  await primary.sql(streaming, { database: world.names.database });
  const application = cluster.application();
  await application.waitForWrites(SETTLE_TIMEOUT_MS);
  await cluster.configure(await proposedSettings(cluster, primary.location.dataDir));
  await cluster.mustRun("config", "check");
  tested.startAll();
  await runAdoption(cluster);
  return application;
}

/** The settings that `quorate adopt --plan` proposes. */
async function proposedSettings(cluster: WorldCluster, dataDir: string): Promise<Readonly<Record<string, string>>> {
  const { code, stdout, stderr } = await quorate(["adopt", "--plan", dataDir], SETTLE_TIMEOUT_MS);
  if (code !== 0) throw refusal(cluster, stderr);
  const { postgres } = parse(stdout) as { postgres: { settings?: Record<string, string> } };
  return postgres.settings ?? {};
}

async function runAdoption(cluster: WorldCluster): Promise<void> {
  const began = performance.now();
  let last = "";
  await waitForValue(
    () => `an adoption plan: ${last}`,
    SETTLE_TIMEOUT_MS,
    async () => {
      const { stdout, stderr } = await cluster.command("adopt", "--dry-run", "--wait-for-clones", "-o", "json");
      const response = stdout === "" ? null : adoptShape.parse(JSON.parse(stdout));
      last = response?.refusal?.reason ?? response?.reason ?? stderr;
      const refused =
        response?.plan === null && performance.now() - began > INSPECTION_MS ? refusal(cluster, last) : null;
      if (refused instanceof Refused) throw refused;
      return response?.plan ?? null;
    },
  );
  const { code, stdout, stderr } = await cluster.command("adopt", "--yes", "--wait-for-clones");
  if (code !== 0) throw new Error(`quorate adopt exited with code ${code}: ${stderr}${stdout}`);
}

function refusal(cluster: WorldCluster, text: string): Error {
  const keywords = cluster.world.parts.flatMap((part) => part.problemKeywords ?? []);
  const message = text.trim().slice(0, 2000);
  return keywords.some((word) => message.includes(word)) ? new Refused(message) : new Error(message);
}
