import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadConfig } from "../../../../src/config/load.js";
import { checkBackupTools, postgresRestartReason, validateNode } from "../../../../src/features/reload/dry_run.js";
import { chooseOsUser } from "../../../../src/platform/process/os_user.js";
import { tempDir } from "../../../support/temp_dir.js";
import { loadText, N2, VALID_CONFIG } from "../../config/config_text.js";

test("a witness can be reloaded on a host without PostgreSQL", async () => {
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = { n1: "127.0.0.1", n2: "127.0.0.2", n3: { host: "127.0.0.3", witness: true, data_dir: "n3" } };
  await writeFile(file, JSON.stringify({ cluster: "shop", policy: "majority", nodes, postgres: { bin_dir: "none" } }));
  const loaded = await loadConfig({ file, env: {}, secrets: "skip" });
  const witness = loaded.kind === "refused" ? undefined : loaded.config.nodes[2];
  if (witness === undefined) throw new Error(JSON.stringify(loaded));
  expect(await validateNode(witness, { kind: "start" })).toEqual([]);
  expect(await postgresRestartReason(witness)).toBeNull();
});

async function secondNodeOf(text: string) {
  const { config, lines } = await loadText(text);
  if (config?.nodes[1] === undefined) throw new Error(lines.join("\n"));
  return config.nodes[1];
}

test("a second repository can be added while the first is down", async () => {
  const dir = await tempDir();
  const one = `${VALID_CONFIG}backup:\n  tool: pgbackrest\n  repository: { path: ${dir}/a }\n`;
  const node = await secondNodeOf(`${one}  second: { repository: { path: ${dir}/b } }\n`);
  const refusals = await checkBackupTools(node, await chooseOsUser({ root: false }), 15, await secondNodeOf(one));
  expect(new Set(refusals.map(({ key }) => key[1]))).toEqual(new Set(["second"]));
});

test("with an invalid certificate, plain HTTP can be turned on but not off", async () => {
  const pem = join(await tempDir(), "missing.pem");
  const witness = (https: string) =>
    secondNodeOf(
      VALID_CONFIG.replace(
        N2,
        JSON.stringify({ host: "10.0.0.2", witness: true, http: { https, cert: pem, key: pem } }),
      ),
    );
  const [optional, required] = [await witness("optional"), await witness("required")];
  expect(await validateNode(optional, { kind: "reload", running: required })).toEqual([]);
  expect(await validateNode(required, { kind: "reload", running: optional })).toMatchObject([{ code: "file_missing" }]);
});
