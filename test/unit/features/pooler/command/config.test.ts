import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { CliContext } from "../../../../../src/cli/context.js";
import { PoolerCluster } from "../../../../../src/features/pooler/command/config.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { authority, material } from "../../../grpc/certificates.js";

test("the agent's file and certificate are reloaded independently, and each error is printed once", async () => {
  const [dir, by] = [await tempDir(), await authority()];
  const write = (name: string, text: string) => writeFile(join(dir, name), text, { mode: 0o600 });
  const renew = async () => {
    const { ca, cert, key } = await material({ by, identity: { kind: "pooler" } });
    await Promise.all([write("ca.crt", ca), write("tls.crt", cert), write("tls.key", key)]);
    return cert;
  };
  const configure = (count: number) => {
    const nodes = Array.from({ length: count }, (_, i) => `n${i}: 10.0.0.${i + 1}`).join(", ");
    const tls = "tls: { ca: ca.crt, cert: tls.crt, key: tls.key }";
    return write("quorate.yaml", `cluster: shop\npolicy: majority\nnodes: { ${nodes} }\n${tls}\n`);
  };
  await Promise.all([renew(), configure(3)]);
  const errors: string[] = [];
  const context = { env: {}, hosts: [], stderr: { write: (text: string) => errors.push(text) } };
  const cluster = await PoolerCluster.load(
    context as unknown as CliContext,
    join(dir, "quorate.yaml"),
    join(dir, "quorate.ini"),
  );
  const reloaded = async () => {
    await cluster.reload();
    await cluster.reload();
    return { nodes: cluster.config.nodes.length, cert: cluster.tls()?.cert.trim(), errors: errors.length };
  };

  await write("quorate.yaml", "nodes: [");
  const cert = (await renew()).trim();
  expect(await reloaded()).toEqual({ nodes: 3, cert, errors: 1 });
  await configure(5);
  await write("tls.key", "");
  expect(await reloaded()).toEqual({ nodes: 5, cert, errors: 2 });
});
