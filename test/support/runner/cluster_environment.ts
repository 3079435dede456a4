/** Runs around each file of project `pg`. `clusterBinaries` extends PATH, which would prevent the reuse of the worker. */
import { afterAll } from "vitest";

const before = process.env.PATH;

afterAll(() => {
  process.env.PATH = before;
});
