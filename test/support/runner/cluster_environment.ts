import { expect } from "vitest";

// Node.js 20 parses these certificates at startup, which triples the cost of starting a process. Only npm needs them.
if (!expect.getState().testPath?.endsWith("/package.pg.test.ts")) delete process.env.NODE_EXTRA_CA_CERTS;
