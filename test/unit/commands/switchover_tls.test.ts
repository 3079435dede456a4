import { appendFile, mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { registerPause } from "../../../src/commands/pause.js";
import { registerFailover, registerSwitchover } from "../../../src/commands/switchover.js";
import { fetchStatus } from "../../../src/grpc/admin_client.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { statusOf } from "../cli/statuses.js";
import { ADMIN, authority, material, node, source } from "../grpc/certificates.js";
import { createPeer, type TestPeer } from "../grpc/test_peers.js";

const run = (file: string, ...args: string[]) =>
  cli([...args, "-c", file], [registerSwitchover, registerFailover, registerPause]);

/** Starts a fake leader n1 with TLS. `sameAuthority` selects whether the same CA signs the client certificate. */
async function overTls(sameAuthority: boolean) {
  const { file, portOf } = await servedCluster();
  const by = await authority();
  const requests: string[] = [];
  let paused = false;
  let leadership = { leader: "n1", term: 3 };
  const n1: TestPeer = createPeer({
    id: "n1",
    port: portOf("n1"),
    peers: [],
    snapshot: () => JSON.stringify(statusOf({ paused, ...leadership })),
    tls: source(await material({ by, identity: node("n1") })),
    deliver: (arrival) => {
      if (arrival.kind === "switchover" || arrival.kind === "failover") {
        requests.push(arrival.kind);
        leadership = { leader: "n2", term: 4 };
        const result = { kind: "done", leader: "n2", term: 4n } as const;
        n1.transport.answer({ kind: "answer_handover", call: arrival.call, result });
      } else if (arrival.kind === "set_pause") {
        requests.push("pause");
        paused = arrival.paused;
        const result = { pause: { paused, number: 1, by: "n1" } };
        n1.transport.answer({ kind: "answer_pause", call: arrival.call, result });
      }
    },
  });
  await n1.transport.start();
  const clientMaterial = await material({ by: sameAuthority ? by : await authority(), identity: ADMIN });
  const dir = join(dirname(file), "tls");
  const install = async () => {
    await appendFile(file, "tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }\n");
    await mkdir(dir);
    await writeFile(join(dir, "ca.crt"), clientMaterial.ca);
    await writeFile(join(dir, "tls.crt"), clientMaterial.cert);
    await writeFile(join(dir, "tls.key"), clientMaterial.key, { mode: 0o600 });
  };
  const probe = () =>
    fetchStatus({
      node: "n1",
      host: "127.0.0.1",
      port: portOf("n1"),
      cluster: "shop",
      deadlineMs: 10_000,
      tls: clientMaterial,
    });
  return { file, requests, install, probe };
}

test("requests with a certificate of the cluster are executed, and requests without TLS are not", async () => {
  const { file, requests, install } = await overTls(true);
  for (const verb of ["switchover", "failover", "pause"]) expect((await run(file, verb)).code).toBe(3);
  expect(requests).toEqual([]);
  await install();
  expect(await run(file, "switchover", "--to", "n2")).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^n2 .* 4\b/),
  });
  expect((await run(file, "failover", "--node", "n1")).code).toBe(0);
  expect(await run(file, "pause")).toMatchObject({ code: 0, stdout: expect.stringMatching(/\bn1\b/) });
  expect(requests).toEqual(["switchover", "failover", "pause"]);
});

test("requests with a certificate from another CA are not executed", async () => {
  const { file, requests, install, probe } = await overTls(false);
  expect(await probe()).toMatchObject({ ok: false, refused: true });
  await install();
  for (const verb of ["switchover", "failover", "pause"]) {
    const { code, stderr } = await run(file, verb);
    expect([code, errorCode({ stderr })]).toEqual([3, "no_sidecar_answered"]);
  }
  expect(requests).toEqual([]);
});
