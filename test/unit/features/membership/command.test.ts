import { EventEmitter } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { registerCancel } from "../../../../src/commands/cancel.js";
import { registerExplain } from "../../../../src/commands/explain.js";
import { registerStatus } from "../../../../src/commands/status.js";
import type { ChangeResult, MembershipRequest } from "../../../../src/core/messages/admin_requests.js";
import { registerJoin, registerRemove } from "../../../../src/features/membership/command.js";
import { membershipShape } from "../../../../src/json_output/membership.js";
import { cancelShape } from "../../../../src/json_output/operation_schemas.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../../support/temp_dir.js";
import { answering, cli, errorCode } from "../../cli/cli_run.js";
import { statusOf } from "../../cli/statuses.js";
import { closeAll, createPeer } from "../../grpc/test_peers.js";

afterEach(closeAll);

const interrupts = new EventEmitter();
let prompts: string[] = [];
let confirms = true;
let isTty = false;
beforeEach(() => {
  [prompts, confirms, isTty] = [[], true, false];
});

const person = () => ({
  interrupts,
  prompter: {
    ...answering(null),
    isTty,
    confirm: async (question: string) => {
      prompts.push(question);
      return confirms;
    },
  },
});
const run = (...args: string[]) =>
  cli(args, [registerJoin, registerRemove, registerCancel, registerStatus, registerExplain], {}, person());

const PENDING_REQUEST = {
  node: "n1",
  order: "join n4: by ada on db1",
  waits_for: "n4 is not heard",
  left_ms: 250_000,
  cancellable: true,
};

const DONE: ChangeResult = { kind: "done", number: { term: 3n, subterm: 1 } };
const CANCELLED: ChangeResult = {
  kind: "refused",
  refusal: { code: "cancelled", reason: "taken back", missing: [], nextStep: "" },
};

const RUNNING = {
  schema: "quorate.configuration/1",
  file: "/f",
  read_at: "2027-01-01T00:00:00Z",
  changed_since: false,
};
const fileWith = (founded: boolean, ...ids: string[]) => ({ founded, nodes: ids.map((id) => ({ id })) });

/** Starts fake sidecars n1 to n3, led by n1. With `staysPending`, n1 leaves requests pending until they are cancelled. */
async function cluster(overrides: Partial<StatusJson> = {}, staysPending = false, loaded?: (id: string) => object) {
  const ports = await freePorts(3);
  const nodes = ports.map(
    (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n`);
  const requests: MembershipRequest[] = [];
  const cancelled: string[] = [];
  for (const [i, port] of ports.entries()) {
    const id = `n${i + 1}`;
    let waiting: string | null = null;
    const node = createPeer({
      id,
      port,
      peers: [],
      snapshot: () =>
        JSON.stringify({ ...statusOf(overrides), orders: staysPending && id === "n1" ? [PENDING_REQUEST] : [] }),
      ...(loaded && { configuration: async () => JSON.stringify({ ...RUNNING, node: id, values: loaded(id) }) }),
      deliver: (arrival) => {
        if (arrival.kind === "change_ruleset") {
          const { call, request } = arrival;
          requests.push(request);
          if (!staysPending) return node.transport.answer({ kind: "answer_change", call, result: DONE });
          waiting = call;
          interrupts.emit("SIGINT");
        } else if (arrival.kind === "cancel_request") {
          const { call } = arrival;
          cancelled.push(id);
          if (waiting !== null) node.transport.answer({ kind: "answer_change", call: waiting, result: CANCELLED });
          const request = { order: PENDING_REQUEST.order, takenBack: true, reason: "" };
          node.transport.answer({ kind: "answer_cancel", call, result: { orders: [request] } });
        }
      },
    });
    await node.transport.start();
  }
  return { file, requests, cancelled };
}

describe("quorate join", () => {
  test("an unknown node is rejected without a request to the leader", async () => {
    const { file, requests } = await cluster();
    const { code, stdout } = await run("join", "n7", "-c", file, "-o", "json");
    expect([code, requests]).toEqual([64, []]);
    const { refusal } = membershipShape.parse(JSON.parse(stdout));
    expect(refusal).toMatchObject({ code: "member_unknown", missing: ["n7"] });
    expect(refusal?.reason).toContain("n1, n2, n3");
  });

  test("accepts --node and --json", async () => {
    const { file, requests } = await cluster();
    const { code, stdout } = await run("join", "--node", "n7", "-c", file, "--json");
    expect([code, requests, membershipShape.parse(JSON.parse(stdout)).refusal?.missing]).toEqual([64, [], ["n7"]]);
  });

  test("prints the configuration entry of a witness for the other nodes", async () => {
    const nodes = statusOf({}, { n3: { role: "witness", wal_from: "0/1000000" } }).nodes;
    const { file } = await cluster({ nodes });
    const { code, stdout } = await run("join", "n3", "-c", file);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/n3 \(10\.0\.0\.1, witness: true\).* n1, n2;/)]);
  });

  test("has no hint if every file is complete", async () => {
    const { file } = await cluster({}, false, () => fileWith(true, "n1", "n2", "n3", "n4"));
    expect(JSON.parse((await run("join", "n3", "-c", file, "--json")).stdout)).toMatchObject({
      ok: true,
      next_step: null,
    });
    expect((await run("join", "n3", "-c", file)).stdout.trim().split("\n")).toHaveLength(1);
  });

  test("advises only what each file lacks", { tags: ["wording"] }, async () => {
    const loaded = (id: string) => (id === "n1" ? fileWith(true, "n1", "n2") : fileWith(id === "n3", "n1", "n2", "n3"));
    const { stdout } = await run("join", "n3", "-c", (await cluster({}, false, loaded)).file);
    expect(stdout).toContain("next: add n3 (10.0.0.1) to the configuration file of n1; then reload the nodes");
  });

  test("Ctrl-C cancels the request", async () => {
    const { file, requests, cancelled } = await cluster({}, true);
    const { code } = await run("join", "n3", "-c", file);
    expect([code, requests.length, cancelled]).toEqual([130, 1, ["n1"]]);
    expect(interrupts.listenerCount("SIGINT")).toBe(0);
  });
});

describe("quorate remove", () => {
  test("asks for confirmation on a terminal", async () => {
    isTty = true;
    confirms = false;
    const { file, requests } = await cluster();
    const no = await run("remove", "n1", "-c", file);
    expect([no.code, requests]).toEqual([4, []]);
    expect([errorCode(no), prompts]).toEqual(["not_confirmed", [expect.stringContaining("n1")]]);
    confirms = true;
    expect((await run("remove", "n3", "-c", file)).code).toBe(0);
    expect(requests).toMatchObject([{ remove: ["n3"] }]);
  });

  test("the prompt states which failures the remaining nodes tolerate", { tags: ["wording"] }, async () => {
    isTty = true;
    await run("remove", "n1", "-c", (await cluster()).file);
    expect(prompts).toEqual([
      [
        "n1 is the leader: its clients will be disconnected and another member will be elected",
        "n2 and n3 remain: every commit requires both nodes: if one of them fails, writes stop",
        "remove n1 from the cluster?",
      ].join("\n"),
    ]);
  });

  test("does not prompt with --yes or without a terminal", async () => {
    const { file, requests } = await cluster();
    expect((await run("remove", "n3", "-c", file)).code).toBe(0);
    isTty = true;
    expect((await run("remove", "n3", "--yes", "-c", file)).code).toBe(0);
    expect([prompts, requests.length]).toEqual([[], 2]);
  });

  test("removing a node twice succeeds, and an unknown node is an error", async () => {
    const { ruleset } = statusOf({});
    const { file, requests } = await cluster({ ruleset: ruleset && { ...ruleset, cohort: ["n1", "n2"] } });
    const { code } = await run("remove", "n3", "-c", file);
    expect([code, requests.length]).toEqual([0, 1]);
    const unknown = await run("remove", "nosuch", "-c", file, "--json");
    expect([unknown.code, requests.length]).toEqual([64, 1]);
    expect(membershipShape.parse(JSON.parse(unknown.stdout)).refusal).toMatchObject({
      code: "member_unknown",
      missing: ["nosuch"],
    });
  });
});

test("status and explain show a pending request and its author, and cancel cancels it", async () => {
  const { file } = await cluster({}, true);
  for (const command of ["status", "explain"])
    expect((await run(command, "-c", file)).stdout).toMatch(
      /join n4: by ada on db1.*5 min.*n4 is not heard.*quorate cancel/,
    );
  const { code, stdout } = await run("cancel", "-c", file, "-o", "json");
  const json = cancelShape.parse(JSON.parse(stdout));
  expect([code, json.orders]).toEqual([
    0,
    [{ node: "n1", order: PENDING_REQUEST.order, taken_back: true, reason: null }],
  ]);
  await closeAll();
  const none = await cluster();
  const idle = await run("cancel", "-c", none.file, "--json");
  expect([idle.code, cancelShape.parse(JSON.parse(idle.stdout)).orders]).toEqual([0, []]);
});

test("reports that nothing changed after Ctrl-C, and after the removal of a non-member", {
  tags: ["wording"],
}, async () => {
  const interrupted = await run("join", "n3", "-c", (await cluster({}, true)).file);
  expect(interrupted.stderr).toContain("interrupted: the request was canceled; nothing was changed\n");
  const { ruleset } = statusOf({});
  const { file } = await cluster({ ruleset: ruleset && { ...ruleset, cohort: ["n1", "n2"] } });
  expect((await run("remove", "n3", "-c", file)).stderr).toContain("n3 was not a member; nothing was changed\n");
});
