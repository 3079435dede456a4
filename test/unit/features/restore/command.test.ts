import { EventEmitter } from "node:events";
import { describe, expect, test } from "vitest";
import { registerRestore } from "../../../../src/features/restore/command.js";
import { restoreShape } from "../../../../src/json_output/restore.js";
import { type CopyRequest, type CopyResponse, copyRequestShape } from "../../../../src/json_output/restored_copy.js";
import { cli, errorCode } from "../../cli/cli_run.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";
import { COPY, PLAN } from "./service/copy/samples.js";

type Handler = (request: CopyRequest) => CopyResponse;

const EMPTY = { kind: "status", copy: null, preparation: null, running: null } as const;
const READY: CopyResponse = { ...EMPTY, copy: COPY };
const PREPARATION = { id: PLAN.id, target: COPY.target, phase: "restoring", percent: 1, remaining_seconds: 9 } as const;
const RUNNING: CopyResponse = {
  ...EMPTY,
  preparation: { ...PREPARATION, state: "running", error: null },
  running: PLAN,
};
const FULL: CopyResponse = { kind: "refused", code: "disk_full", message: "full" };

/** A sidecar that has nothing until it is asked to prepare, and then gives these responses in turn. */
function sidecar(...responses: CopyResponse[]): Handler {
  let isStarted = false;
  return ({ kind }) => {
    if (kind === "plan") return { kind: "plan", plan: PLAN };
    isStarted ||= kind === "prepare";
    return (isStarted && (responses.length > 1 ? responses.shift() : responses[0])) || EMPTY;
  };
}

/** n1 leads. A node without a handler does not implement the request. */
async function cluster(...handlers: (Handler | null)[]) {
  const { file, serve } = await servedCluster();
  const asked: string[] = [];
  for (const [index, handler] of handlers.entries()) {
    const id = `n${index + 1}`;
    const restoredCopy = async (json: string) => {
      const request = copyRequestShape.parse(JSON.parse(json));
      asked.push(`${id} ${request.kind}`);
      return JSON.stringify(handler?.(request));
    };
    await serve(id, {
      snapshot: () => JSON.stringify(statusOf()),
      rpcs: handler ? [{ method: "restoredCopy", handle: restoredCopy }] : [],
    });
  }
  const interrupts = new EventEmitter();
  const run = (...args: string[]) => cli(["restore", ...args, "-c", file], [registerRestore], {}, { interrupts });
  return { asked, run, interrupts };
}

describe("quorate restore --to", () => {
  test("plans on the leader, and warns of the nodes that get no copy", async () => {
    const { asked, run } = await cluster(sidecar(RUNNING, READY), sidecar(FULL), null);
    const { code, stdout } = await run("--to", "latest", "--json");
    expect([code, asked.filter((each) => each.endsWith("plan"))]).toEqual([0, ["n1 plan"]]);
    expect(restoreShape.parse(JSON.parse(stdout))).toMatchObject({
      ok: true,
      nodes: [{ copy: COPY }, { copy: null }, { copy: null }],
      warnings: [{ code: "disk_full" }, { code: "old_sidecar" }],
    });
  });

  test("prints the transactions around the target", { tags: ["wording"] }, async () => {
    const { run } = await cluster(sidecar(READY), sidecar(READY), sidecar(READY));
    expect((await run("--to", "latest")).stdout).toMatch(/on n1, n2, n3.*last transaction +700, committed at 2026/s);
  });

  test("continues after an interrupt, and a repeated command makes no new plan", async () => {
    let response = RUNNING;
    const running: Handler = () => response;
    const { asked, run, interrupts } = await cluster(
      (request) => {
        if (request.kind === "prepare" && response === RUNNING) interrupts.emit("SIGINT");
        return running(request);
      },
      (request) => (request.kind === "status" ? RUNNING : running(request)),
      running,
    );
    expect((await run("--to", "latest")).code).toBe(130);
    response = READY;
    expect((await run("--to", "latest")).code).toBe(0);
    expect(asked.filter((each) => /plan|discard/.test(each))).toEqual([]);
  });

  const elsewhere: CopyResponse = { ...EMPTY, copy: { ...COPY, lsn: "0/6000" } };
  test.for([
    ["disk_full", 4, [FULL], [FULL], []],
    ["disk_full", 1, [READY], [FULL], ["--on", "n1,n2"]],
    ["restore_discarded", 1, [RUNNING, EMPTY], [FULL], []],
    ["copies_differ", 1, [READY], [elsewhere], []],
  ] as const)("reports %s with exit code %i", async ([expected, code, first, others, args]) => {
    const { run } = await cluster(sidecar(...first), sidecar(...others), sidecar(...others));
    const result = await run("--to", "latest", ...args, "--json");
    expect([result.code, errorCode(result)]).toEqual([code, expected]);
  });
});

test("--discard fails if a node may still have a copy", async () => {
  const { run } = await cluster(
    () => READY,
    () => READY,
  );
  const { code, stdout } = await run("--discard", "--json");
  expect([code, JSON.parse(stdout).error.code]).toEqual([1, "no_response"]);
  expect((await run("--discard", "--on", "n1,n2")).code).toBe(0);
});

test.for(["--discard", "--remove-previous"])(
  "%s warns that --node selects no node",
  { tags: ["wording"] },
  async (action) => {
    const { run } = await cluster(() => READY, null, null);
    expect((await run(action, "--node", "n1")).stderr).toMatch(/deletes on n1, n2, n3.*--on n1/);
    expect((await run(action, "--node", "n1", "--on", "n1")).stderr).not.toContain("--node");
  },
);
