import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { registerExplain } from "../../../../src/commands/explain.js";
import { registerForceRemove } from "../../../../src/features/quorum_loss/command.js";
import { primaryInStatuses } from "../../../../src/features/quorum_loss/decide/serving_primary.js";
import { LAST_COPY_RPC, type LastCopyResponse } from "../../../../src/features/quorum_loss/schema/last_copy.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { handleRpc } from "../../../../src/sidecar/node/service.js";
import { answering, cli } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { answersOf, statusOf } from "../../cli/statuses.js";

const DOWN = { reachable: false, role: "none", postgres: null } as const;
const NO_QUORUM = { code: "not_enough", reason: "", missing: ["n1", "n2"], next_step: "", enough: [["n1"], ["n2"]] };
const LAST_COPY = { code: "last_copy", text: "", next: "run quorate force-remove --keep n3" };
const ALONE = statusOf(
  { leader: null, established: false, blocked: NO_QUORUM },
  { n1: DOWN, n2: DOWN, n3: { troubles: [LAST_COPY] } },
);
const UNSUPERVISED = { node: "n1", for_ms: 9000, failover_in_ms: null };
const PRIMARY = { role: "primary", patroni: { scope: "shop", name: "n1" }, quorate: { unsupervised: true } };

test.for<[string, StatusJson, string[], string | undefined]>([
  ["a leader with a quorum", statusOf({}, { n2: DOWN, n3: DOWN }), ["n1"], "status"],
  ["a leader that only a follower reaches", statusOf(), ["n3"], "status"],
  ["a primary whose WAL arrives", statusOf({ unsupervised: UNSUPERVISED }, { n1: DOWN }), ["n3"], "replication"],
  ["a leader without a quorum", statusOf({ blocked: NO_QUORUM }), ["n1"], undefined],
  ["a leader that is not established", statusOf({ established: false }), ["n1"], undefined],
  ["a leader that has just failed", statusOf({}, { n1: DOWN }), ["n3"], undefined],
  ["no leader", ALONE, ["n3"], undefined],
])("the evidence in the statuses of %s", ([, status, ids, evidence]) => {
  expect(primaryInStatuses(answersOf(status, ids))?.evidence).toBe(evidence);
});

/** Only the sidecar of n3 runs. `evidence` holds the body of n1's health check, and what n3 finds by logging in. */
async function survivor(evidence: { body?: object; logins?: string[] }) {
  const { file, serve } = await servedCluster();
  const http = createServer((_, response) => response.end(JSON.stringify(evidence.body ?? {}))).listen(0, "127.0.0.1");
  onTestFinished(() => void http.close());
  await once(http, "listening");
  const { port } = http.address() as AddressInfo;
  await writeFile(file, (await readFile(file, "utf8")).replace("n1: {", `n1: { http: { port: ${port} },`));
  const rpc = handleRpc(
    LAST_COPY_RPC,
    async ({ kind }): Promise<LastCopyResponse> =>
      kind === "find_primaries" && evidence.logins !== undefined
        ? { kind: "primaries", nodes: evidence.logins }
        : { kind: "refused", code: "failed", message: "" },
  );
  await serve("n3", { snapshot: () => JSON.stringify(ALONE), rpcs: [rpc] });
  return file;
}

async function forceRemove(file: string, args: string[], prompter = answering(null)) {
  const run = await cli(["force-remove", ...args, "-c", file, "-o", "json"], [registerForceRemove], {}, { prompter });
  return { code: run.code, ...JSON.parse(run.stdout) };
}

const explain = async (file: string) => (await cli(["explain", "-c", file], [registerExplain])).stdout;
const REFUSED = { code: 4, ok: false, refusal: { code: "not_gone" } };

describe.for([
  ["passes its health check without a sidecar", { body: PRIMARY }],
  ["passes the health check of an unreachable sidecar", { body: { ...PRIMARY, quorate: {} } }],
  ["accepts a login", { logins: ["n1"] }],
] as [string, Parameters<typeof survivor>[0]][])("a primary that %s", ([, evidence]) => {
  test("prevents both forms of force-remove, and explain does not advise them", async () => {
    const file = await survivor(evidence);
    expect(await forceRemove(file, ["n1", "n2", "--yes"])).toMatchObject(REFUSED);
    expect(await forceRemove(file, ["--keep", "n3", "--assume-lost", "--yes"])).toMatchObject(REFUSED);
    expect(await explain(file)).not.toContain("force-remove");
  });
});

test.for([
  ["a standby", { ...PRIMARY, role: "replica" }],
  ["another cluster's primary", { ...PRIMARY, patroni: { scope: "other", name: "n1" } }],
] as const)("%s at the address of a lost node is no obstacle", async ([, body]) => {
  const file = await survivor({ body, logins: [] });
  expect(await forceRemove(file, ["n1", "n2", "--dry-run"])).toMatchObject({ code: 0, ok: true });
  expect(await explain(file)).toContain("force-remove");
});

test("a primary that appears while the prompt is open prevents the removal", async () => {
  const evidence: { body?: object } = {};
  const file = await survivor(evidence);
  const now = performance.now.bind(performance);
  const readLine = async () => {
    evidence.body = PRIMARY;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
    onTestFinished(() => clock.mockRestore());
    return "n1 n2";
  };
  expect(await forceRemove(file, ["n1", "n2"], { ...answering(""), readLine })).toMatchObject(REFUSED);
});
