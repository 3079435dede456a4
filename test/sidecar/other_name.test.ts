import { join } from "node:path";
import { expect, test } from "vitest";
import { freshDurable } from "../../src/core/state/durable.js";
import { otherNameOf } from "../../src/sidecar/ground.js";
import { durableCodec } from "../../src/store/durable_codec.js";
import { lockDirectory } from "../../src/store/lock.js";
import { StateFile } from "../../src/store/state_file.js";
import { tempDir } from "../temp_dir.js";

/** A folder as hosts have it, in which n1 has data of cluster shop. */
async function hostOfShop() {
  const root = await tempDir();
  const stateDir = join(root, "shop", "n1", "state");
  const file = new StateFile({ directory: stateDir, cluster: "shop", node: "n1", codec: durableCodec });
  await file.read();
  const durable = { ...freshDurable("shop", "n1", "n1-a"), hadData: true };
  await file.write({ cluster: "shop", node: "n1", incarnation: "n1-a", system_identifier: 7n }, durable);
  const look = (cluster: string, id = "n1", declaredNew = false, hadData = false, ids = [id]) =>
    otherNameOf(
      { cluster, declaredNew, nodes: ids.map((each) => ({ id: each })) },
      { id, data_dir: join(root, cluster, id) },
      { hadData },
    );
  return { stateDir, look };
}

test("a node whose cluster got another name finds its data under the old one", async () => {
  const { look } = await hostOfShop();
  expect(await look("store")).toEqual({ cluster: "shop", node: "n1" });
});

test("a node that got another name finds its data under the old one, and not that of another node of the file", async () => {
  const { look } = await hostOfShop();
  expect(await look("shop", "db1")).toEqual({ cluster: "shop", node: "n1" });
  expect(await look("shop", "db1", false, false, ["n1", "db1"])).toBeNull();
});

test("a new cluster, another node, and a cluster that has its own data find nothing", async () => {
  const { look } = await hostOfShop();
  expect(await look("store", "n1", true)).toBeNull();
  expect(await look("store", "n2")).toBeNull();
  expect(await look("store", "n1", false, true)).toBeNull();
  expect(await look("shop")).toBeNull();
});

test("a cluster whose sidecar runs here is another one", async () => {
  const { stateDir, look } = await hostOfShop();
  const locked = await lockDirectory(stateDir);
  expect(await look("store")).toBeNull();
  if (locked.kind === "locked") await locked.lock.release();
  expect(await look("store")).toEqual({ cluster: "shop", node: "n1" });
});
