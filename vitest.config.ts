import { availableParallelism } from "node:os";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { V8_FLAGS } from "./test/simulation/running/v8_flags.js";
import { byDepth } from "./test/support/depth.js";
import { bundledTests } from "./test/support/runner/bundled.js";
import { reusedWorkers } from "./test/support/runner/reused_workers.js";
import { Sequencer } from "./test/support/runner/sequencer.js";
import { SummaryReporter } from "./test/support/runner/summary.js";

/** A backstop against a hang. The waits inside the tests have their own deadlines. */
const PG_TIMEOUT_MS = 600_000;
const KUBERNETES_TIMEOUT_MS = 1_200_000;
/** The largest unit tests compute for 3 s, which takes ten times as long on a busy machine. */
const UNIT_TIMEOUT_MS = 60_000;
const LONG_TIMEOUT_MS = 600_000;
const CPUS = availableParallelism();
/** For tests that wait for timeouts much of the time. */
const WORKERS_THAT_WAIT = CPUS + 1;

const tags = [
  { name: "wording", description: "The subject of the test is the text of a message." },
  { name: "gate", description: "A real-PostgreSQL test that runs for every change." },
  { name: "gate-newest", description: "Runs for every change on the newest PostgreSQL version." },
  { name: "gate-tools", description: "Depends on the version, and needs client programs or headers." },
];

type Options = NonNullable<TestProjectInlineConfiguration["test"]>;

const withoutPostgres: Options = {
  tags,
  setupFiles: ["test/support/runner/seed.ts"],
  testTimeout: UNIT_TIMEOUT_MS,
  hookTimeout: UNIT_TIMEOUT_MS,
  expect: { poll: { timeout: UNIT_TIMEOUT_MS } },
  maxWorkers: CPUS,
};
const withPostgres: Options = {
  tags,
  globalSetup: ["test/support/runner/postgres.ts", "test/support/runner/run_directory.ts"],
  testTimeout: PG_TIMEOUT_MS,
  hookTimeout: PG_TIMEOUT_MS,
};

/** The suffix of a test file selects its project. Projects run in this order, by default one after the other. */
const PROJECTS: readonly Options[] = [
  {
    ...withoutPostgres,
    name: "unit",
    include: ["test/**/*.test.ts"],
    exclude: ["test/**/*.{smoke,long,pg,alone,container,kubernetes}.test.ts"],
    globalSetup: ["test/support/runner/run_directory.ts"],
    execArgv: V8_FLAGS,
    isolate: false,
    pool: reusedWorkers,
    setupFiles: ["test/support/runner/reset_worker.ts", "test/support/runner/seed.ts"],
    maxWorkers: WORKERS_THAT_WAIT,
  },
  {
    ...withPostgres,
    name: "smoke",
    include: ["test/**/*.smoke.test.ts"],
    maxWorkers: WORKERS_THAT_WAIT,
    // Beside the unit tests.
    sequence: { groupOrder: 1 },
  },
  {
    ...withoutPostgres,
    name: "long",
    include: ["test/**/*.long.test.ts"],
    execArgv: V8_FLAGS,
    testTimeout: LONG_TIMEOUT_MS,
  },
  // These compare failover times or depend on the default timeouts, so nothing else may run beside them.
  { ...withPostgres, name: "alone", include: ["test/**/*.alone.test.ts"], maxWorkers: 1 },
  {
    ...withPostgres,
    name: "containers",
    include: ["test/**/*.container.test.ts"],
    maxWorkers: 1,
    // The tests remove what they create. Ryuk would do so too, but its image may be unavailable.
    env: { TESTCONTAINERS_RYUK_DISABLED: "true" },
  },
  {
    ...withPostgres,
    name: "pg",
    include: ["test/**/*.pg.test.ts"],
    isolate: false,
    pool: reusedWorkers,
    setupFiles: ["test/support/runner/reset_worker.ts", "test/support/runner/cluster_environment.ts"],
    // An idle cluster uses a quarter of a CPU, so another worker shortens the run but adds to its CPU time.
    maxWorkers: byDepth(CPUS, WORKERS_THAT_WAIT),
  },
  {
    tags,
    name: "kubernetes",
    include: ["test/deployment/kubernetes/**/*.kubernetes.test.ts"],
    maxWorkers: 1,
    testTimeout: KUBERNETES_TIMEOUT_MS,
    hookTimeout: KUBERNETES_TIMEOUT_MS,
  },
];

export default defineConfig({
  test: {
    projects: PROJECTS.map((options, index) => ({
      plugins: [bundledTests],
      test: { sequence: { groupOrder: index + 1 }, ...options },
    })),
    reporters: ["default", new SummaryReporter()],
    sequence: { sequencer: Sequencer },
    fsModuleCache: true,
  },
});
