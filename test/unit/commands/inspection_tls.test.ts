import { appendFile, mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import type { Terminal } from "../../../src/cli/output/terminal.js";
import { registerExplain } from "../../../src/commands/explain.js";
import { registerHistory } from "../../../src/commands/history.js";
import { registerReport } from "../../../src/commands/report.js";
import { registerWatch } from "../../../src/commands/watch.js";
import { explainShape, historyShape, watchShape } from "../../../src/json_output/inspection_schemas.js";
import { reportShape } from "../../../src/json_output/support_bundle_schemas.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { statusOf } from "../cli/statuses.js";
import { ADMIN, authority, material, node, source } from "../grpc/certificates.js";

const PIPE: Terminal = {
  isTty: false,
  size: () => ({ columns: 80, rows: 24 }),
  ready: () => true,
  onResize: () => () => undefined,
  onStop: () => () => undefined,
};
const HISTORY = JSON.stringify({ schema: "quorate.history/1", cluster: "shop", node: "n1", terms: [] });

const run = (file: string, verb: string, ...args: string[]) =>
  cli(
    [verb, "-c", file, "-o", "json", ...args],
    [registerWatch(() => undefined, PIPE), registerHistory, registerExplain],
  );
const watchOnce = (file: string) => run(file, "watch", "--count", "1");

/** Starts a fake sidecar n1 with TLS. `sameAuthority` selects whether the same CA signs the client certificate. */
async function overTls(sameAuthority: boolean) {
  const { file, serve } = await servedCluster();
  const by = await authority();
  const tls = source(await material({ by, identity: node("n1"), days: 12 }));
  await serve("n1", { tls, snapshot: () => JSON.stringify(statusOf()), history: async () => HISTORY });
  await appendFile(file, "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\n");
  const dir = join(dirname(file), "tls");
  const install = async () => {
    const clientMaterial = await material({ by: sameAuthority ? by : await authority(), identity: ADMIN });
    await mkdir(dir);
    await writeFile(join(dir, "ca.crt"), clientMaterial.ca);
    await writeFile(join(dir, "tls.crt"), clientMaterial.cert);
    await writeFile(join(dir, "tls.key"), clientMaterial.key, { mode: 0o600 });
  };
  return { file, install };
}

test("watch, history and explain exit with 78 without a certificate, and succeed with one", async () => {
  const { file, install } = await overTls(true);
  for (const done of await Promise.all([watchOnce(file), run(file, "history"), run(file, "explain")]))
    expect([done.code, done.stdout, errorCode(done)]).toEqual([78, "", "no_usable_certificate"]);
  await install();
  const watched = await watchOnce(file);
  expect(watched.code).toBe(0);
  const line = watchShape.parse(JSON.parse(watched.stdout));
  expect(line.leader).toBe("n1");
  expect(line.warnings).toEqual([expect.stringMatching(/n1 .*quorate tls init --renew/)]);
  const result = await run(file, "history");
  expect(historyShape.parse(JSON.parse(result.stdout)).node).toBe("n1");
  const explained = await run(file, "explain");
  expect(explainShape.parse(JSON.parse(explained.stdout)).nodes[0]).toMatchObject({ id: "n1", answers: true });
});

test("the error names an expired admin certificate, not the missing files of a node", async () => {
  const { file } = await overTls(true);
  const dir = join(dirname(file), "quorate-tls", "admin");
  const { ca, cert, key } = await material({
    by: await authority(),
    identity: ADMIN,
    nowMs: Date.UTC(2020, 0, 1),
    days: 1,
  });
  await mkdir(dir, { recursive: true });
  for (const [name, pem] of Object.entries({ "ca.crt": ca, "tls.crt": cert, "tls.key": key }))
    await writeFile(join(dir, name), pem, { mode: 0o600 });
  const done = await run(file, "explain");
  expect(errorCode(done)).toBe("no_usable_certificate");
  expect(done.stderr).toMatch(/admin.tls\.crt.*2020-01-02/);
  expect(done.stderr).not.toContain("ca.crt");
});

test("report works without a certificate, and includes node data with an admin certificate", async () => {
  const { file, install } = await overTls(true);
  const writeReport = async (name: string) => {
    const output = join(dirname(file), name);
    const { code, stdout } = await cli(["support-bundle", "-c", file, "--json", "--output", output], [registerReport]);
    expect(code).toBe(0);
    return reportShape.parse(JSON.parse(stdout));
  };
  const [first] = (await writeReport("without.tar.gz")).missing;
  expect(first?.reason).toContain(join(dirname(file), "tls", "tls.key"));
  await install();
  expect((await writeReport("with.tar.gz")).files).toContain("n1/history.json");
});

test("no data is shown from a node with an untrusted certificate", async () => {
  const { file, install } = await overTls(false);
  await install();
  const result = await run(file, "history");
  expect(result).toMatchObject({ code: 1, stdout: "" });
  expect(errorCode(result)).toBe("history_unavailable");
  const line = watchShape.parse(JSON.parse((await watchOnce(file)).stdout));
  expect(line).toMatchObject({ leader: null, silent: [{ id: "n1" }, { id: "n2" }, { id: "n3" }] });
});

test("an untrusted certificate is reported as the reason", { tags: ["wording"] }, async () => {
  const { file, install } = await overTls(false);
  await install();
  expect((await run(file, "history")).stderr).toMatch(
    /^n1: peer not trusted: the peer certificate is signed by an untrusted certificate authority/m,
  );
  expect(watchShape.parse(JSON.parse((await watchOnce(file)).stdout)).silent[0]?.reason).toMatch(/^peer not trusted/);
});
