import { defineConfig } from "vitest/config";

/** The generator uses the cluster harness, which needs vitest. */
export default defineConfig({
  test: {
    include: ["test/cluster/compatibility/samples/generate_*.ts"],
    globalSetup: ["test/support/runner/postgres.ts", "test/support/runner/run_directory.ts"],
    testTimeout: 900_000,
    maxWorkers: 1,
  },
});
