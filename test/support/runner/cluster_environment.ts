/** Runs around each file of project `pg`, and restores the variables, so that the worker can be reused. */
import { afterAll, expect } from "vitest";

// `clusterBinaries` extends PATH.
const before = { PATH: process.env.PATH, NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS };

// Node.js 20 parses these certificates at startup, which triples the cost of starting a process. Only npm needs them.
if (!expect.getState().testPath?.endsWith("/package.pg.test.ts")) delete process.env.NODE_EXTRA_CA_CERTS;

afterAll(() => {
  for (const [name, value] of Object.entries(before)) if (value !== undefined) process.env[name] = value;
});
