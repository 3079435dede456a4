/** @module-tag wording */
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerReinit } from "../../../src/commands/reinit.js";
import { registerReload } from "../../../src/commands/reload.js";
import { registerStatus } from "../../../src/commands/status.js";
import { loadConfig } from "../../../src/config/load.js";
import { registerLeave } from "../../../src/features/adoption/command.js";
import { registerSetup } from "../../../src/features/installation/command.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "./cli_run.js";

const KUBERNETES = "kubernetes: { service: pg-rw, config_map: pg, bootstrap_config_map: pg-bootstrap }\n";

/** The environment of pod pg-1, whose sidecars are not running. */
async function pod(section = KUBERNETES) {
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  const nodes = (await freePorts(3)).map(
    (port, i) => `  pg-${i}: { host: 127.0.0.${i + 1}, port: ${port}, data_dir: ${dir}/${i} }\n`,
  );
  await writeFile(file, `cluster: pg\npolicy: majority\nnodes:\n${nodes.join("")}${section}`);
  return { dir, env: { QUORATE_CONFIG: file, QUORATE_NODE: "pg-1" } };
}

/** Any use of an adapter fails the test. */
const unused = new Proxy(() => expect.unreachable(), { get: () => expect.unreachable() }) as never;
const COMMANDS = [
  registerReinit(unused),
  registerLeave(unused),
  registerSetup(unused),
  registerStatus,
  registerReload(unused),
];

test.each([
  [["reinit", "--yes"], "kubectl exec pg-1 -- quorate reinit pg-1 --dry-run"],
  [["reinit", "pg-2", "--yes"], "kubectl exec pg-2 -- quorate reinit pg-2 --dry-run"],
  [["uninstall"], "helm upgrade"],
  [["uninstall"], "helm upgrade"],
  [["setup", "bundle"], "helm install"],
  [["tls", "init"], "Secrets"],
])("%j refuses in a pod, and names the procedure for Kubernetes", async (argv, procedure) => {
  const { dir, env } = await pod();
  const { code, stderr } = await cli(argv, COMMANDS, env);
  expect([code, errorCode({ stderr })]).toEqual([4, "not_in_kubernetes"]);
  expect(stderr).toContain(procedure);
  expect(await readdir(dir)).toEqual(["quorate.yaml"]);
});

test("quorate status advises kubectl only with the section kubernetes", async () => {
  const output = async (section?: string) => {
    const { stdout, stderr } = await cli(["status"], COMMANDS, (await pod(section)).env);
    return stdout + stderr;
  };
  expect(await output()).toContain("kubectl");
  expect(await output("")).not.toContain("kubectl");
});

test("reload in a pod asks the sidecar instead of systemd", async () => {
  const { code, stdout, stderr } = await cli(["reload"], COMMANDS, (await pod()).env);
  expect(code).toBe(3);
  expect(stdout + stderr).not.toContain("systemctl");
});

test("the certificate of a pod is checked although its host is the address of a Service", async () => {
  const text =
    "cluster: pg\npolicy: majority\nnodes: { pg-0: pg-0.ns.svc, pg-1: pg-1.ns.svc, pg-2: pg-2.ns.svc }\n" +
    `tls: { ca: ca.crt, cert: tls.crt, key: tls.key }\n${KUBERNETES}`;
  const file = join(await tempDir(), "quorate.yaml");
  const read = await loadConfig({ file, text, env: { QUORATE_NODE: "pg-1" }, secrets: "read", hosts: ["pg-1"] });
  expect(read).toMatchObject({
    kind: "refused",
    problems: expect.arrayContaining([expect.objectContaining({ message: expect.stringContaining("kubectl") })]),
  });
});
