import { cp, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import type { ClusterConfig, NodeConfig } from "../../../../src/config/cluster_config.js";
import type { Durable } from "../../../../src/core/state/durable.js";
import { openState } from "../../../../src/sidecar/node/state.js";
import type { Reserve } from "../../../../src/sidecar/state_files/reserve.js";
import { tempDir } from "../../../support/temp_dir.js";

const RESERVE = { retryOnDiskFull: (write: () => unknown) => write() } as unknown as Reserve;

function open(directory: string, cluster = "shop") {
  return openState({ cluster } as ClusterConfig, { id: "n1" } as NodeConfig, directory, RESERVE);
}

/** Creates the state directory of a node that has data. */
async function withData(): Promise<string> {
  const directory = join(await tempDir(), "state");
  const { durable, persist } = await open(directory);
  const saved: Durable = { ...durable, hadData: true };
  await new Promise<void>((done, fail) => persist(saved, (error) => (error === null ? done() : fail(error))));
  return directory;
}

test("detects a copied state directory until the only-copy file is created", async () => {
  const first = await withData();
  const { durable, location } = await open(first);
  expect([durable.location, typeof location]).toEqual([location, "string"]);
  const copy = `${first}-copy`;
  await cp(first, copy, { recursive: true, preserveTimestamps: true });
  const copied = await open(copy);
  expect(copied.durable.location).toBe(location);
  expect(copied.location).not.toBe(location);
  await writeFile(join(copy, "only-copy"), "");
  expect((await open(copy)).durable.location).toBe(copied.location);
  expect(await readdir(copy)).toEqual(["quorate.state"]);
  expect((await open(copy)).durable.location).toBe(copied.location);
});

test("the only-copy file turns a conditional vote into a full one", async () => {
  const directory = await withData();
  const { durable, persist } = await open(directory);
  await promisify(persist)({ ...durable, conditionalVote: true });
  expect((await open(directory)).durable).toMatchObject({ conditionalVote: true, nonVoter: false });
  await writeFile(join(directory, "only-copy"), "");
  await open(directory);
  expect((await open(directory)).durable).toEqual(durable);
});

test("accepts a new cluster name only with the renamed file, and keeps the rest of the state", async () => {
  const directory = await withData();
  await expect(open(directory, "store")).rejects.toMatchObject({ code: "foreign" });
  await writeFile(join(directory, "renamed"), "");
  const renamed = await open(directory, "store");
  expect(renamed.durable).toMatchObject({ cluster: "store", hadData: true });
  expect((await open(directory, "store")).durable).toEqual(renamed.durable);
  await expect(open(directory)).rejects.toMatchObject({ code: "foreign" });
});
