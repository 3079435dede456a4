import { defineConfig } from "vitest/config";

/** Real Postgres takes its time on a busy machine; waits inside the tests have deadlines of their own. */
const PG_TIMEOUT_MS = 600_000;
const UNIT_TIMEOUT_MS = 20_000;

const tags = [{ name: "wording", description: "The subject of the test is the text of a message." }];

export default defineConfig({
  test: {
    projects: [
      {
        test: {
          name: "unit",
          tags,
          include: ["test/**/*.test.ts"],
          exclude: ["test/pg/**", "test/**/*.long.test.ts", "test/**/*.container.test.ts"],
          setupFiles: ["test/one_seed.ts"],
          testTimeout: UNIT_TIMEOUT_MS,
          expect: { poll: { timeout: UNIT_TIMEOUT_MS } },
        },
      },
      {
        // What needs no Postgres either, but minutes: whole state spaces, mutants, walks.
        test: {
          name: "long",
          tags,
          include: ["test/**/*.long.test.ts"],
          setupFiles: ["test/one_seed.ts"],
          testTimeout: UNIT_TIMEOUT_MS,
        },
      },
      {
        test: {
          name: "pg",
          tags,
          include: ["test/pg/**/*.pg.test.ts"],
          // Clusters compete for two cores: one file at a time, or timings say nothing.
          fileParallelism: false,
          testTimeout: PG_TIMEOUT_MS,
          hookTimeout: PG_TIMEOUT_MS,
        },
      },
      {
        // Needs a Docker engine: docs/testing.md.
        test: {
          name: "containers",
          tags,
          include: ["test/containers/**/*.container.test.ts"],
          // The tests remove all that they make. The library would do so with an image that may be out of reach.
          env: { TESTCONTAINERS_RYUK_DISABLED: "true" },
          testTimeout: PG_TIMEOUT_MS,
          hookTimeout: PG_TIMEOUT_MS,
        },
      },
    ],
  },
});
