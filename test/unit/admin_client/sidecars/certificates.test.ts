import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { requireClientTls } from "../../../../src/admin_client/sidecars/certificates.js";
import type { CliContext } from "../../../../src/cli/context.js";
import { loadConfig } from "../../../../src/config/load.js";
import { tempDir } from "../../../support/temp_dir.js";
import { cli } from "../../cli/cli_run.js";

const PATHS = ["ca: X/ca.crt", "cert: X/tls.crt", "key: X/tls.key"].join(", ");
const node = (id: string, host: string) =>
  `${id}: { host: ${host}, tls: { ${PATHS.replaceAll("X", `quorate-tls/nodes/${id}`)} } }`;

test("a command presents the admin certificate by default, and the node certificate with --node", async () => {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  await writeFile(
    file,
    `cluster: shop\nnodes: { ${node("n1", "10.0.0.1")}, ${node("n2", "10.0.0.2")} }\npolicy: majority\n`,
  );
  await cli(["tls", "init", "-c", file]);
  const loaded = await loadConfig({ file, env: {}, secrets: "skip" });
  if (loaded.kind === "refused") throw new Error(JSON.stringify(loaded.problems));
  const context = { hosts: ["10.0.0.1"] } as unknown as CliContext;
  const presentedIdentity = async (id?: string) => (await requireClientTls(context, loaded.config, id))?.identity;
  expect(await presentedIdentity()).toMatchObject({ kind: "admin" });
  expect(await presentedIdentity("n2")).toMatchObject({ node: "n2" });
});
