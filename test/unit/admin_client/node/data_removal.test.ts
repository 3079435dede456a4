import { mkdir, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  dataRemovalBlocker,
  type NodeDataPorts,
  readLocalFacts,
} from "../../../../src/admin_client/node/data_removal.js";
import type { NodeConfig } from "../../../../src/config/cluster_config.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import { durableCodec } from "../../../../src/sidecar/state_files/durable_codec.js";
import { StateFile } from "../../../../src/sidecar/state_files/state_file.js";
import { readStoredState } from "../../../../src/sidecar/state_files/stored_state.js";
import { tempDir } from "../../../support/temp_dir.js";

const ports: NodeDataPorts = {
  dropRoot: async () => undefined,
  lock: () => Promise.reject(new Error("unexpected call of lock")),
  storedState: readStoredState,
  findPostmaster: () => Promise.resolve(null),
  outsideParts: () => Promise.resolve([]),
};

async function nodeWith(system: bigint | null, postgresDir: string | null = null): Promise<NodeConfig> {
  const data_dir = await tempDir();
  await mkdir(join(data_dir, "pgdata"));
  await mkdir(join(data_dir, "state"));
  await writeFile(join(data_dir, "pgdata", "PG_VERSION"), "15\n");
  const durable = { ...initialDurable("shop", "n1", "abc"), systemIdentifier: system === null ? null : String(system) };
  const identity = { cluster: "shop", node: "n1", incarnation: "abc", system_identifier: system };
  const file = new StateFile({ directory: join(data_dir, "state"), cluster: "shop", node: "n1", codec: durableCodec });
  await file.read();
  await file.write(identity, durable);
  return { id: "n1", data_dir, postgres: { data_dir: postgresDir } } as unknown as NodeConfig;
}

test("no command removes data that a sidecar did not create or adopt", async () => {
  const unknown = await nodeWith(null);
  expect(await readLocalFacts(unknown, ports)).toMatchObject({ hasData: true, stored: null });
  expect(await readLocalFacts(await nodeWith(73n), ports)).toMatchObject({ stored: { systemIdentifier: "73" } });
  expect(await dataRemovalBlocker(await nodeWith(73n), ports)).toBeNull();
  expect(await dataRemovalBlocker(await nodeWith(73n, "/srv/main"), ports)).toContain("/srv/main");
  const torn = await nodeWith(73n);
  await truncate(join(torn.data_dir, "state", "quorate.state"), 40);
  expect(await readLocalFacts(torn, ports)).toMatchObject({ hasData: true, stored: null });
});
