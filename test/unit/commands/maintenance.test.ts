import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { registerMaintenance } from "../../../src/commands/maintenance.js";
import type { HandoverResult, RulesetChangeRequest } from "../../../src/core/messages/admin_requests.js";
import { maintenanceShape } from "../../../src/json_output/membership.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { statusOf } from "../cli/statuses.js";
import { closeAll, createPeer } from "../grpc/test_peers.js";

afterEach(closeAll);

const run = (...args: string[]) => cli(["maintenance", ...args], [registerMaintenance]);

/** Starts fake sidecars n1 to n3. n1 is the leader until a switchover to n2. */
async function cluster({ lead = "", down = [] as readonly string[], answer = null as HandoverResult | null } = {}) {
  const ports = await freePorts(3);
  const nodes = ports.map(
    (port, i) =>
      `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} }${i === 2 ? lead : ""} }\n`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("")}policy: majority\n`);
  const requests: (RulesetChangeRequest | "switchover")[] = [];
  let leader = "n1";
  const status = () => {
    const base = statusOf({ leader });
    const rows = base.nodes.map((node) => ({
      ...node,
      reachable: !down.includes(node.id),
      voter: true,
      postgres: "running",
      streaming: true,
      role: node.id === leader ? "leader" : "follower",
    }));
    return JSON.stringify({ ...base, nodes: rows });
  };
  for (const [i, port] of ports.entries()) {
    const id = `n${i + 1}`;
    const node = createPeer({
      id,
      port,
      peers: [],
      snapshot: status,
      deliver: (arrival) => {
        if (arrival.kind === "switchover") {
          requests.push(arrival.kind);
          if (answer === null) leader = "n2";
          const result = answer ?? { kind: "done", leader, term: 4n };
          node.transport.answer({ kind: "answer_handover", call: arrival.call, result });
        } else if (arrival.kind === "change_ruleset") {
          requests.push(arrival.request);
          const result = { kind: "done", number: { term: 4n, subterm: 1 } } as const;
          node.transport.answer({ kind: "answer_change", call: arrival.call, result });
        }
      },
    });
    await node.transport.start();
  }
  return { file, requests };
}

const mayLead = (id: string, eligible: boolean) => ({ policy: null, members: [{ id, eligible, labels: null }] });

test("a follower is not eligible to lead until its maintenance ends", async () => {
  const { file, requests } = await cluster();
  const begun = await run("n3", "-c", file, "--reason", "new disk");
  expect([begun.code, begun.stdout]).toEqual([0, expect.stringContaining("quorate maintenance n3 --end")]);
  const ended = await run("n3", "--end", "-c", file, "-o", "json");
  expect(maintenanceShape.parse(JSON.parse(ended.stdout))).toMatchObject({ ok: true, node: "n3", may_lead: true });
  expect(requests).toMatchObject([mayLead("n3", false), mayLead("n3", true)]);
  expect(requests[0]).toMatchObject({ cause: expect.stringMatching(/n3.*new disk/) });
});

test("a leader switches over first, and nothing changes if the switchover is refused", async () => {
  const { file, requests } = await cluster();
  expect((await run("n1", "-c", file)).code).toBe(0);
  expect(requests).toMatchObject(["switchover", mayLead("n1", false)]);
  const refusal = { code: "target_lags", reason: "n2 lags", missing: ["n2"], nextStep: "wait for it" } as const;
  const stuck = await cluster({ answer: { kind: "refused", refusal } });
  const { code, stderr } = await run("n1", "-c", stuck.file);
  expect([code, stderr]).toEqual([4, expect.stringMatching(/n2 lags.*wait for it/)]);
  expect(stuck.requests).toEqual(["switchover"]);
});

test("is refused without --force if writes would stop without the node", async () => {
  const { file, requests } = await cluster({ down: ["n2"] });
  const { code, stdout } = await run("n3", "-c", file, "--json");
  expect([code, maintenanceShape.parse(JSON.parse(stdout)).refusal?.code, requests]).toEqual([
    4,
    "writes_would_stop",
    [],
  ]);
  expect((await run("n3", "--force", "-c", file)).code).toBe(0);
});

test("--end is refused for a node with lead: false, and an unknown node is a usage error", async () => {
  const { file, requests } = await cluster({ lead: ", lead: false" });
  expect(await run("n3", "-c", file)).toMatchObject({ code: 0, stdout: expect.not.stringContaining("--end") });
  requests.length = 0;
  const { code, stdout } = await run("n3", "--end", "-c", file, "-o", "json");
  expect([code, requests]).toEqual([4, []]);
  expect(maintenanceShape.parse(JSON.parse(stdout))).toMatchObject({ ok: false, refusal: { code: "never_leads" } });
  const unknown = await run("n9", "-c", file);
  expect([unknown.code, errorCode(unknown)]).toEqual([64, "unknown_node"]);
});
