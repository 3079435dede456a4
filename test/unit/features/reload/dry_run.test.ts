import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadConfig } from "../../../../src/config/load.js";
import { postgresRestartReason, validateNode } from "../../../../src/features/reload/dry_run.js";
import { tempDir } from "../../../support/temp_dir.js";

test("a witness can be reloaded on a host without PostgreSQL", async () => {
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = { n1: "127.0.0.1", n2: "127.0.0.2", n3: { host: "127.0.0.3", witness: true, data_dir: "n3" } };
  await writeFile(file, JSON.stringify({ cluster: "shop", policy: "majority", nodes, postgres: { bin_dir: "none" } }));
  const loaded = await loadConfig({ file, env: {}, secrets: "skip" });
  const witness = loaded.kind === "refused" ? undefined : loaded.config.nodes[2];
  if (witness === undefined) throw new Error(JSON.stringify(loaded));
  expect(await validateNode(witness)).toEqual([]);
  expect(await postgresRestartReason(witness)).toBeNull();
});
