import { writeFile } from "node:fs/promises";
import { LOW_MEMORY_SETTINGS, PASSWORD_FILE } from "../../../src/local_cluster/plan.js";
import { clusterBinaries } from "../harness/binaries.js";
import { TestCluster } from "../harness/cluster.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { ADMINISTRATOR, DATABASE, YearCluster } from "./cluster.js";
import { certificatesOf } from "./config_file.js";

/** The password of `postgres` at bootstrap. */
const PASSWORD = "chosen in january";
const BOOTSTRAP_TIMEOUT_MS = 120_000;
const SETTINGS = {
  ...LOW_MEMORY_SETTINGS,
  wal_level: "logical",
  // Nodes on one machine cannot each have a tablespace at the same path.
  allow_in_place_tablespaces: "on",
};

/** Creates a production-like cluster with passwords, certificates and an archive. No sidecar is started yet. */
export async function createYearCluster(): Promise<YearCluster> {
  const { binDir, major } = await clusterBinaries();
  const tested = await TestCluster.create(3, {
    ...DEFAULT_TIMINGS,
    cluster: "year",
    // `configure` enables it with `quorate tls init`, which the scenarios also use for renewals.
    tls: false,
    password: PASSWORD,
    settings: SETTINGS,
  });
  return new YearCluster(tested, binDir, major);
}

/** Bootstraps the cluster, and creates the application's role and database. */
export async function bootstrap(cluster: YearCluster): Promise<void> {
  await configure(cluster);
  cluster.tested.startAll();
  await populate(
    cluster,
    await cluster.waitUntilSettled("the cluster to bootstrap", { deadlineMs: BOOTSTRAP_TIMEOUT_MS }),
  );
  await cluster.edit((file) => {
    file.founded = true;
  });
}

async function configure(cluster: YearCluster): Promise<void> {
  await writeFile(cluster.pathOf(PASSWORD_FILE), `${PASSWORD}\n`, { mode: 0o600 });
  await cluster.archive.create();
  await cluster.edit((file) => {
    file.postgres.settings.archive_command = cluster.archive.command;
    for (const [id, node] of Object.entries(file.nodes)) node.tls = certificatesOf(id);
    file.rejoin = { keep_wal: "512MB" };
    // The second line is for backups.
    file.postgres.hba = ["host all all all scram-sha-256", `host replication ${ADMINISTRATOR.user} all scram-sha-256`];
  });
  await cluster.mustRun("tls", "init");
}

async function populate(cluster: YearCluster, leader: string): Promise<void> {
  const { application } = cluster;
  await cluster.sql(leader, { user: "postgres", password: PASSWORD }, async (client) => {
    await client.query(`create role ${ADMINISTRATOR.user} superuser login password '${ADMINISTRATOR.password}'`);
    await client.query(`create role ${application.user} login password '${application.password}'`);
    await client.query(`create database ${DATABASE}`);
  });
  await cluster.queryNode(
    leader,
    "create table public.demo_ledger (n bigint primary key)",
    `grant select, insert on public.demo_ledger to ${application.user}`,
    "create table public.orders (id int primary key, customer int, what text)",
    "insert into orders select g, g % 1000, repeat('x', 80) from generate_series(1, 50000) g",
  );
}
