import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { registerConfigCheck } from "../../../src/commands/config_check.js";
import { loadConfig } from "../../../src/config/load.js";
import { configurationText } from "../../../src/features/reload/reloadable.js";
import { configDiffShape } from "../../../src/json_output/inspection_schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli } from "../cli/cli_run.js";
import { closeAll, createPeer } from "../grpc/test_peers.js";

afterEach(closeAll);

const diff = (...args: string[]) => cli(["config", "diff", ...args], [registerConfigCheck]);

/** Starts a fake sidecar for each node, with the given configuration file. */
async function startSidecars(files: Readonly<Record<string, string>>, ports: readonly number[]): Promise<void> {
  for (const [i, [id, file]] of Object.entries(files).entries()) {
    const read = await loadConfig({ file, env: {}, secrets: "skip" });
    if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
    const port = ports[i] ?? 0;
    await createPeer({
      id,
      port,
      peers: [],
      configuration: () => configurationText(read.config, id),
    }).transport.start();
  }
}

test("reports how each sidecar differs from the file, and the commands that apply the file", async () => {
  const ports = await freePorts(3);
  const dir = await tempDir();
  const write = async (name: string, more: string) => {
    const nodes = ports.map(
      (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
    );
    const file = join(dir, name);
    await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n${more}`);
    return file;
  };
  const file = await write("quorate.yaml", "postgres: { settings: { work_mem: 8MB } }\n");
  const old = await write("old.yaml", "postgres: { settings: { work_mem: 4MB } }\n");
  await startSidecars({ n1: file, n2: old }, ports);
  const { code, stdout } = await diff("-c", file, "--json");
  const { nodes, next } = configDiffShape.parse(JSON.parse(stdout));
  expect([code, nodes[0]?.differs, nodes[2]?.reason === null]).toEqual([1, [], false]);
  expect(nodes[1]?.differs).toContainEqual({
    path: "postgres.settings.work_mem",
    file: '"8MB"',
    in_force: '"4MB"',
  });
  expect(next).toEqual([`sudo cp ${file} ${old} && sudo quorate reload -c ${old} --node n2`]);
  const text = await diff("-c", file);
  expect(text.stdout).toMatch(/^n1 .*\nn2 .*\n {2}postgres\.settings\.work_mem: .*"4MB".*"8MB"/);
});

test("ignores the file's directory and passwords, but reports an extension setting", async () => {
  const ports = await freePorts(3);
  const write = async (more = "") => {
    const file = join(await tempDir(), "quorate.yaml");
    const settings = `{ archive_command: "send %p password=sesame"${more} }`;
    const node = `{ host: 127.0.0.1, port: ${ports[0]}, postgres: { data_dir: pgdata, settings: ${settings} } }`;
    const others = [1, 2]
      .map((i) => `n${i + 1}: { host: 127.0.0.1, port: ${ports[i]}, postgres: { port: ${50 + i} } }`)
      .join(", ");
    await writeFile(file, `cluster: shop\nnodes: { n1: ${node}, ${others} }\npolicy: majority\n`);
    return file;
  };
  await startSidecars({ n1: await write() }, ports);
  const differs = async (file: string) =>
    configDiffShape.parse(JSON.parse((await diff("-c", file, "--json")).stdout)).nodes[0];
  expect(await differs(await write())).toMatchObject({ reason: null, differs: [] });
  expect((await differs(await write(", auto_explain.log_analyze: on")))?.differs).toEqual([
    { path: "nodes.n1.postgres.settings.auto_explain.log_analyze", file: '"on"', in_force: null },
  ]);
});

/** Starts n2, whose environment differs from that of the command, which runs on n1. */
async function serveWithVariables(top: string) {
  const ports = await freePorts(3);
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = ports.map((port, i) => `n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`);
  const text = `cluster: shop\nnodes: { ${nodes.join(", ")} }\npolicy: majority\n${top}\n`;
  await writeFile(file, text);
  vi.stubEnv("QUORATE_NODE", "n2");
  vi.stubEnv("POD_IP", "10.0.0.2");
  onTestFinished(() => void vi.unstubAllEnvs());
  const read = await loadConfig({ file, env: process.env, secrets: "skip" });
  if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
  const configuration = () => configurationText(read.config, "n2");
  await createPeer({ id: "n2", port: ports[1] ?? 0, peers: [], configuration }).transport.start();
  return async (appended: string) => {
    await writeFile(file, `${text}${appended}`);
    const env = { QUORATE_NODE: "n1", POD_IP: "10.0.0.1" };
    const { stdout } = await cli(["config", "diff", "-c", file, "--json"], [registerConfigCheck], env);
    const { nodes, next } = configDiffShape.parse(JSON.parse(stdout));
    expect(nodes[1]?.reason).toBeNull();
    return { paths: nodes[1]?.differs.map(({ path }) => path), next };
  };
}

/** A reference to an environment variable. */
const variable = (name: string) => `\${${name}}`;

test("a variable with another value on the node is not a difference", async () => {
  const diffWith = await serveWithVariables(`http:\n  host: ${variable("POD_IP")}`);
  expect(await diffWith("")).toEqual({ paths: [], next: [] });
});

test("expands QUORATE_NODE for each node, and advises no reload that is automatic", async () => {
  const diffWith = await serveWithVariables(
    `automatic: { reload: true }\ncallbacks:\n  on_start: /etc/${variable("QUORATE_NODE")}/start`,
  );
  expect(await diffWith("log: { level: debug }\n")).toEqual({ paths: ["log.level"], next: [] });
});

test("advises a reload to a node that does not run with automatic.reload yet", async () => {
  const diffWith = await serveWithVariables("");
  const { paths, next } = await diffWith("automatic: { reload: true }\n");
  expect([paths, next]).toEqual([["automatic"], [expect.stringContaining("quorate reload")]]);
});
