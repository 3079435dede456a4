import { expect, test } from "vitest";
import { cli } from "../cli/cli_run.js";
import { loadText } from "../config/config_text.js";

const BACKUP = "backup: { tool: pgbackrest, repository: { path: /mnt/backups } }";

test.for([
  [true, "", 1],
  [true, BACKUP, 0],
  [false, "", 0],
] as const)("config check warns only about a witness without backups (%s, %s)", async ([witness, backup, count]) => {
  const nodes = `{ n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3, witness: ${witness} } }`;
  const { config } = await loadText(`cluster: shop\ninsecure: true\npolicy: majority\nnodes: ${nodes}\n${backup}\n`);
  const { code, stdout } = await cli(["config", "check", config!.file, "--json"]);
  const warnings: { path: string }[] = JSON.parse(stdout).warnings;
  expect([code, warnings.filter(({ path }) => path === "backup").length]).toEqual([0, count]);
});
