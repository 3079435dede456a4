import { closeSync, existsSync, openSync, readdirSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { findEngine } from "./engine.js";
import { Steps } from "./steps.js";

/**
 * `npm test`: what tells a newcomer within minutes whether all is well: the checks, the quick tests, and one real cluster
 * that fails over. `npm run test:change`: the rest of what runs for each change. `npm run test:all`: everything, on every
 * version of Postgres at hand. `npm run test:containers`: the containers alone, which all but `npm test` have as well. The last
 * line is `N passed, N failed`; exit code 1 if anything failed.
 */
const PARTS = ["all", "change", "containers"] as const;
const PART = PARTS.find((part) => process.argv.includes(`--${part}`)) ?? "quick";
const ALL = PART === "all";

const CHECKS = [
  "check:types",
  "check:core",
  "check:lint",
  "check:imports",
  "check:keys",
  "check:owners",
  "check:citations",
] as const;
/** So many runs of the simulator for each change: some guards are missed by a few hundred. */
const SEEDS = "9000";
const ONE_NODE = ["test/pg/process_", "test/pg/replication_"];
const ONE_NODE_TELLING = ["test/pg/process_", "test/pg/replication_acknowledged", "test/pg/replication_rulesets"];
/** For a change on the first version only. */
const ONE_NODE_REST = ["ahead", "clone", "partial", "promote", "rewind", "two_clones"].map(
  (name) => `test/pg/replication_${name}`,
);
const CLUSTERS = [
  "test/pg/cluster_",
  "test/pg/commands",
  "test/pg/demo",
  "test/pg/feed",
  ...(ALL ? ["test/pg/move_"] : []),
  "test/pg/package",
  "test/pg/testing",
];
/**
 * Left to `npm run test:all`: one failure right after another, each of which alone is in the others; kills in each step of a
 * founding, of a clone's swap and of a change of the rules, which the scripts and the simulator have as well; what every cluster
 * here does at its start; what an administrator does to hosts, names, roles, settings, letters, tablespaces and archives, as
 * `npm run test:year` does; a cleaner of temporary files;
 * the faults and migrations of a move, whose doors a model has as well, and its clients behind a pooler, which a switchover tests too; a zone that is
 * lost, which is a node for the others; orders to all hosts in turn, to data that is given up and by root, and
 * refusals, which are unit tests too; slots of users, and many writes at once;
 * adoptions of a restored directory and from Patroni, and the way back to a plain Postgres; the consumers of a feed, which nothing
 * else depends on; a rewind, which the tests of one node have; name servers that are away, full disks, nodes with a tenth of a
 * core, and released versions beside them; a witness under gigabytes of WAL.
 */
const TAKES_LONG = [
  ...["cascade", "founding", "clone", "bootstrap", "host", "join", "meddling", "names", "restore", "roles"],
  ...["rules_faults", "settings", "undecided", "disaster", "patroni", "leave", "feed", "feed_late"],
  ...["resolver", "room", "slow", "reach", "released", "archive", "rewind"],
  ...["letters", "renamed", "socket", "tablespace", "move_faults"],
  ...["reload_all", "heavy_writes", "slots", "adopt_refused", "give_up", "commands_of_root"],
  ...["move_pooler", "move_old_leader", "move_managed", "founding_refused", "zones", "witness_wal"],
].map((name) => `test/pg/cluster_${name}.pg.test.ts`);
/** It moves from the distribution's version to that of the clusters, so the second one says more. */
const MOVE = "test/pg/cluster_move.pg.test.ts";
const SERVER_PAIRS = ["test/pg/migration_", "test/pg/pooler_"];
/** For files without a sidecar, which no failure detection timeout can disturb. */
const SIDE_BY_SIDE = ["--fileParallelism", "--maxWorkers=2"];
/** Of a second version: a crash of everything that can crash, a move to it, and the demo. */
const CLUSTERS_TELLING = ["test/pg/cluster_crash", MOVE, "test/pg/demo"];

const steps = new Steps();
const excluded = ALL ? [] : TAKES_LONG.flatMap((file) => ["--exclude", file]);
const onPostgres = (source: string, filters: readonly string[], without: readonly string[] = []) =>
  steps.vitest("pg", [...filters, ...excluded, ...without], source === "" ? {} : environmentOf(source));

/** `newer`: the programs in the folder that this variable names, as if the system had them. `.ci/run` installs them. */
const NEWER = process.env.QUORATE_TEST_NEWER ?? "";

function environmentOf(source: string): Readonly<Record<string, string>> {
  if (source !== "newer") return { QUORATE_TEST_POSTGRES: source };
  return { QUORATE_TEST_POSTGRES: "system", PATH: [NEWER, process.env.PATH].join(delimiter) };
}

/** The system's Postgres as the distribution lays it out, and a newer one: the one from npm is always there. */
function postgresSources(): readonly string[] {
  const chosen = process.env.QUORATE_TEST_POSTGRES;
  if (chosen !== undefined && chosen !== "") return [chosen];
  const root = "/usr/lib/postgresql";
  const system =
    existsSync(root) && readdirSync(root).some((version) => existsSync(join(root, version, "bin/postgres")));
  const newer = NEWER === "" ? "npm" : "newer";
  return system ? ["system", newer] : [newer];
}

/** The simulator, beside what waits for Postgres most of the time. @returns what it said. */
async function simulate(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-test-log-"));
  const path = join(folder, "log");
  const log = openSync(path, "w");
  const passed = await steps.script("sim", ["--seeds", SEEDS], { log });
  closeSync(log);
  const said = await readFile(path, "utf8");
  await rm(folder, { recursive: true, force: true });
  // How often each state was reached is two hundred lines: they are wanted where it failed.
  return passed ? said.replaceAll(/^ {2}.*\n/gm, "") : said;
}

async function quick(): Promise<void> {
  // Real clusters run what is in dist.
  await steps.script("build");
  for (const script of CHECKS) await steps.script(script);
  await steps.vitest("unit");
  if (!ALL) await onPostgres(postgresSources()[0] ?? "npm", ["test/pg/demo", "-t", "postmaster"]);
}

async function change(): Promise<void> {
  await steps.vitest("long");
  const simulated = simulate();
  // Tests of one Postgres take every version at hand in one run; clusters are made of one version each.
  process.stdout.write("tests on real Postgres: one node, every version\n");
  const sources = postgresSources();
  await onPostgres("", ALL ? ONE_NODE : ONE_NODE_TELLING);
  if (!ALL) await onPostgres(sources[0] ?? "npm", ONE_NODE_REST);
  for (const [index, source] of sources.entries()) {
    process.stdout.write(`tests on real Postgres: clusters, ${source}\n`);
    const isFirst = index === 0;
    const without = isFirst && !ALL && sources.length > 1 ? ["--exclude", MOVE] : [];
    await onPostgres(source, ALL || isFirst ? CLUSTERS : CLUSTERS_TELLING, without);
  }
  process.stdout.write("tests on real Postgres: online migration and PgBouncer, between single servers\n");
  for (const source of ALL ? sources : sources.slice(-1)) await onPostgres(source, SERVER_PAIRS, SIDE_BY_SIDE);
  process.stdout.write("a world as other people have it\n");
  await steps.script("world", ["--change"]);
  process.stdout.write("the simulator, beside all these\n");
  process.stdout.write(await simulated);
}

/** The image under Docker, where an engine can be had. */
async function containers(): Promise<void> {
  const engine = await findEngine();
  if (typeof engine === "string") {
    process.stdout.write(`tests of containers are skipped (docs/testing.md#containers): ${engine}\n`);
    return;
  }
  process.stdout.write("tests of containers\n");
  try {
    await steps.vitest("containers", [], {
      ...engine.env,
      ...(PART === "change" ? { QUORATE_TEST_CONTAINERS: "short" } : {}),
    });
  } finally {
    await engine.release();
  }
}

try {
  if (PART === "quick" || PART === "all") await quick();
  if (PART === "change" || PART === "all") await change();
  if (PART !== "quick") await containers();
} catch (error) {
  process.stdout.write(`the test run broke: ${error instanceof Error ? error.stack : String(error)}\n`);
  steps.fail("the test run itself");
}
process.exitCode = steps.summary();
