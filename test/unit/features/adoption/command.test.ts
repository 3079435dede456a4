import { expect, test } from "vitest";
import type { RegisterCommand } from "../../../../src/cli/context.js";
import type { AdoptRequest, AdoptResult } from "../../../../src/core/messages/admin_requests.js";
import { registerAdopt } from "../../../../src/features/adoption/command.js";
import { adoptShape } from "../../../../src/features/adoption/schema.js";
import { answering, cli, errorCode } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";
import { createPeer } from "../../grpc/test_peers.js";

const PLAN = {
  kind: "planned",
  plan: {
    leader: "n2",
    systemIdentifier: "7000000000000000001",
    term: 2n,
    nodes: [
      { id: "n1", does: "clones" },
      { id: "n2", does: "leads" },
      { id: "n3", does: "follows" },
    ],
  },
} as const satisfies AdoptResult;

const NOT_HERE = {
  kind: "refused",
  refusal: { code: "not_here", reason: "the primary is on n2", missing: ["n2"], nextStep: "ask n2" },
} as const satisfies AdoptResult;

/** Starts two fake sidecars: n1 redirects to n2, which runs the primary. */
async function startSidecars(respond: (request: AdoptRequest) => AdoptResult) {
  const { file, portOf } = await servedCluster();
  const requests: { readonly id: string; readonly request: AdoptRequest }[] = [];
  for (const id of ["n1", "n2"]) {
    const { transport } = createPeer({
      id,
      port: portOf(id),
      peers: [],
      snapshot: () => JSON.stringify(statusOf({ cluster: "shop", leader: null, established: false }, {})),
      deliver: (arrival) => {
        if (arrival.kind !== "adopt") return;
        const { call, request } = arrival;
        requests.push({ id, request });
        transport.answer({ kind: "answer_handover", call, result: id === "n1" ? NOT_HERE : respond(request) });
      },
    });
    await transport.start();
  }
  return { file, requests };
}

const confirming =
  (yes: boolean, isTty = true): RegisterCommand =>
  (program, context) =>
    registerAdopt(program, { ...context, prompter: answering(isTty ? yes : null) });

const done = (request: AdoptRequest): AdoptResult => (request.dryRun ? PLAN : { kind: "done", leader: "n2", term: 2n });

test("contacts the node with the primary, prints the plan, and adopts after confirmation", async () => {
  const { file, requests } = await startSidecars(done);
  const { code, stdout } = await cli(["adopt", "-c", file], [confirming(true)]);
  expect(stdout).toMatch(/^ *n1 .*\n *n2 .*\n *n3 /m);
  expect(code).toBe(0);
  expect(requests.map(({ id, request }) => `${id} ${request.dryRun}`)).toEqual(["n1 true", "n2 true", "n2 false"]);
});

test.each([
  ["the user declines", true, 4, "not_confirmed"],
  ["there is no terminal and no --yes", false, 64, "confirmation_required"],
])("changes nothing if %s", async (_, isTty, expectedCode, cause) => {
  const { file, requests } = await startSidecars(done);
  const { code, stderr } = await cli(["adopt", "-c", file], [confirming(false, isTty)]);
  expect(errorCode({ stderr })).toBe(cause);
  expect(code).toBe(expectedCode);
  expect(requests.every(({ request }) => request.dryRun)).toBe(true);
});

test("a refusal lists all blockers, also in JSON", async () => {
  const refusal = { code: "not_adoptable", reason: "n3 holds another system", missing: ["n3"], nextStep: "move it" };
  const { file } = await startSidecars(() => ({ kind: "refused", refusal }) as AdoptResult);
  const { code, stdout } = await cli(["adopt", "--yes", "-o", "json", "-c", file], [confirming(true)]);
  expect(code).toBe(4);
  expect(adoptShape.parse(JSON.parse(stdout))).toMatchObject({ ok: false, refusal: { missing: ["n3"] }, plan: null });
});

test("manual steps are printed after the plan, and adoption is refused until they are done", async () => {
  const step = {
    reason: "n2: pg_ctlcluster would start it again at the next boot",
    nextStep: "echo disabled > start.conf",
  };
  const refusal = { code: "not_adoptable", missing: ["n2"], ...step } as const;
  const { file, requests } = await startSidecars(() => ({
    kind: "refused",
    refusal,
    plan: { ...PLAN.plan, toDo: [step] },
  }));
  const { code, stdout } = await cli(["adopt", "--dry-run", "-c", file], [confirming(true)]);
  expect(code).toBe(4);
  expect(stdout.split(/^ *n3 /m)[1]).toContain(step.reason);
  const json = await cli(["adopt", "--yes", "--json", "-c", file], [confirming(true)]);
  expect(adoptShape.parse(JSON.parse(json.stdout))).toMatchObject({
    refusal: { code: "not_adoptable" },
    plan: { leader: "n2", to_do: [{ reason: step.reason, next_step: step.nextStep }] },
  });
  expect(requests.every(({ request }) => request.dryRun)).toBe(true);
});

test("describes the role of each node in the plan, and the result", { tags: ["wording"] }, async () => {
  const { file } = await startSidecars(done);
  const { stdout } = await cli(["adopt", "-c", file], [confirming(true)]);
  expect(stdout).toContain("n2  primary, becomes the leader");
  expect(stdout).toContain("n3  standby, becomes a follower and keeps its data");
  expect(stdout).toContain("n2 is the leader in term 2");
});
