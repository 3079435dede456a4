import { join } from "node:path";
import { expect, test } from "vitest";
import { initialDurable } from "../../../../src/core/state/durable.js";
import { findDataUnderOtherName } from "../../../../src/sidecar/node/environment.js";
import { durableCodec } from "../../../../src/sidecar/state_files/durable_codec.js";
import { lockDirectory } from "../../../../src/sidecar/state_files/lock.js";
import { StateFile } from "../../../../src/sidecar/state_files/state_file.js";
import { tempDir } from "../../../support/temp_dir.js";

/** Creates the usual directory layout of a host, in which n1 has data of cluster shop. */
async function hostOfShop() {
  const root = await tempDir();
  const stateDir = join(root, "shop", "n1", "state");
  const file = new StateFile({ directory: stateDir, cluster: "shop", node: "n1", codec: durableCodec });
  await file.read();
  const durable = { ...initialDurable("shop", "n1", "n1-a"), hadData: true };
  await file.write({ cluster: "shop", node: "n1", incarnation: "n1-a", system_identifier: 7n }, durable);
  const findOtherName = (cluster: string, id = "n1", declaredNew = false, hadData = false, ids = [id]) =>
    findDataUnderOtherName(
      { cluster, declaredNew, nodes: ids.map((each) => ({ id: each })) },
      { id, data_dir: join(root, cluster, id) },
      { hadData },
    );
  return { stateDir, findOtherName };
}

test("finds a node's data under the old name of a renamed cluster", async () => {
  const { findOtherName } = await hostOfShop();
  expect(await findOtherName("store")).toEqual({ cluster: "shop", node: "n1" });
});

test("finds a renamed node's data under its old name, unless that is another configured node", async () => {
  const { findOtherName } = await hostOfShop();
  expect(await findOtherName("shop", "db1")).toEqual({ cluster: "shop", node: "n1" });
  expect(await findOtherName("shop", "db1", false, false, ["n1", "db1"])).toBeNull();
});

test("finds nothing for a new cluster, another node, or a node that has its own data", async () => {
  const { findOtherName } = await hostOfShop();
  expect(await findOtherName("store", "n1", true)).toBeNull();
  expect(await findOtherName("store", "n2")).toBeNull();
  expect(await findOtherName("store", "n1", false, true)).toBeNull();
  expect(await findOtherName("shop")).toBeNull();
});

test("ignores a cluster whose sidecar is running on this host", async () => {
  const { stateDir, findOtherName } = await hostOfShop();
  const locked = await lockDirectory(stateDir);
  expect(await findOtherName("store")).toBeNull();
  if (locked.kind === "locked") await locked.lock.release();
  expect(await findOtherName("store")).toEqual({ cluster: "shop", node: "n1" });
});
