import { createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { StatusPoller } from "../../../src/admin_client/sidecars/status_polling.js";
import {
  fitLines,
  overwriteScreen,
  paintFor,
  type StopReason,
  type Terminal,
} from "../../../src/cli/output/terminal.js";
import { changesBetween, renderFrame } from "../../../src/commands/output/watch_screen.js";
import { registerWatch } from "../../../src/commands/watch.js";
import { headline } from "../../../src/core/status/cluster_state.js";
import { watchShape } from "../../../src/json_output/inspection_schemas.js";
import { cli } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { answersOf, statusOf } from "../cli/statuses.js";

const ESC = "\u001b";

class FakeTerminal implements Terminal {
  columns = 200;
  stop: (reason: StopReason) => void = () => undefined;
  resize: () => void = () => undefined;
  readonly isTty: boolean;

  constructor(isTty: boolean) {
    this.isTty = isTty;
  }

  size() {
    return { columns: this.columns, rows: 50 };
  }

  ready() {
    return true;
  }

  onResize(callback: () => void) {
    this.resize = callback;
    return () => undefined;
  }

  onStop(callback: (reason: StopReason) => void) {
    this.stop = callback;
    return () => undefined;
  }
}

describe("change detection", () => {
  test("ignores positions and ages, and reports everything for the first status", () => {
    expect(changesBetween(statusOf(), statusOf({ quorum_lsn: "0/9000000" }, { n2: { lag_bytes: 4711 } }))).toEqual([]);
    expect(changesBetween(null, null)).toEqual([]);
    expect(changesBetween(null, statusOf())).toHaveLength(5);
  });

  test("reports no PostgreSQL state for a witness", { tags: ["wording"] }, () => {
    const witness = (role: "witness" | "none") => statusOf({}, { n3: { role, wal_from: "0/1000000" } });
    expect(changesBetween(witness("none"), witness("witness"))).toContain("n3 is witness");
  });

  test("one line for the leader, the state and each node", { tags: ["wording"] }, () => {
    const before = statusOf();
    const after = statusOf(
      { leader: "n2", term: 4, established: false },
      { n1: { reachable: false }, n3: { postgres: "cloning" } },
    );
    expect(changesBetween(before, after)).toEqual([
      "n2 is the leader in term 4, not established yet",
      "not accepting writes yet",
      "n1 is unreachable",
      "n2 is leader, PostgreSQL running",
      "n3 is follower, PostgreSQL cloning",
    ]);
    expect(changesBetween(before, null)).toEqual(["no sidecar responded"]);
  });
});

describe("screen rendering", () => {
  const common = { at: "12:00:00", paint: paintFor({}, false), everyMs: 200, events: [] };

  test("shows the state, the nodes and the recent changes, newest first", { tags: ["wording"] }, () => {
    const status = statusOf();
    const frame = renderFrame({ ...common, status, answers: answersOf(status), events: ["a", "b"] });
    expect(frame).toMatch(/^shop: healthy\nnode .*\nn1 +leader +running/);
    expect(frame).toMatch(/\nrecent changes\n {2}b\n {2}a\n\n12:00:00 {2}every 200 ms, Ctrl-C to exit$/);
  });

  test("80 columns and 10 rows fit every node and the complete next step", () => {
    const blocked = {
      code: "not_sufficient",
      missing: ["n2", "n3"],
      enough: [["n2"], ["n3"]],
      reason: "n2 and n3 are unreachable, and each commit requires one of them as a synchronous standby to return",
      next_step: "bring n2 or n3 back: see on its host why the sidecar does not run",
    };
    const status = statusOf({ blocked, survives: [] }, { n2: { reachable: false }, n3: { reachable: false } });
    const frame = renderFrame({ ...common, status, answers: answersOf(status) }, 80);
    const lines = fitLines(frame, { columns: 80, rows: 10 });
    expect(lines).toEqual(frame.split("\n").slice(0, 10));
    expect(lines[0]).toBe(`shop: ${headline(status)}`);
    for (const id of ["n1", "n2", "n3"]) expect(lines.some((line) => line.startsWith(`${id} `))).toBe(true);
    for (const sentence of [blocked.reason, blocked.next_step])
      expect(lines.join(" ").replaceAll(/ +/g, " ")).toContain(sentence);
  });

  test("clips to the screen; color codes have no width and are reset", () => {
    expect(fitLines("abcdef\nx\ny", { columns: 4, rows: 2 })).toEqual(["abc", "x"]);
    const red = `${ESC}[31mabcdef${ESC}[39m`;
    expect(fitLines(red, { columns: 7, rows: 1 })).toEqual([red]);
    expect(fitLines(red, { columns: 4, rows: 1 })).toEqual([`${ESC}[31mabc${ESC}[39m${ESC}[0m`]);
    expect(overwriteScreen(["a", "b"])).toBe(`${ESC}[Ha${ESC}[K\nb${ESC}[K${ESC}[J`);
  });
});

describe("polling", () => {
  test("an unresponsive node delays no other, and a node that stops responding is reported", async () => {
    const stop = new AbortController();
    const polls = { n1: 0, n2: 0, n3: 0 };
    const status = statusOf();
    const polling = new StatusPoller({
      ids: ["n1", "n2", "n3"],
      intervalMs: 5,
      signal: stop.signal,
      fetchNode: async (id, signal) => {
        polls[id as keyof typeof polls] += 1;
        const hangs = id === "n2" || (id === "n3" && polls.n3 > 1);
        if (hangs) await new Promise((resolve) => signal.addEventListener("abort", resolve));
        return { id, status, reason: null, certificateUntilMs: null };
      },
    });
    while (polls.n1 < 10) await sleep(1);
    expect(polling.answers().map((answer) => answer.reason)).toEqual([null, expect.any(String), null]);
    expect([polls.n2, polls.n3]).toEqual([1, 2]);
    const last = () => polling.answers().map(({ id, status: reported }) => (reported === null ? id : ""));
    while (last()[2] === "") await sleep(10);
    expect(polling.answers()[2]?.reason).toMatch(/\b1(\.\d)? s\b/);
    stop.abort();
    await polling.complete;
    expect(polling.answers()[1]?.status).toBeNull();
  });
});

describe("quorate watch", () => {
  const run = (terminal: Terminal, ...args: string[]) =>
    cli(["watch", ...args], [registerWatch(() => undefined, terminal)]);

  test("-o json prints one object per line, and is not delayed by a node that never responds", async () => {
    const { file, portOf, serve } = await servedCluster();
    await serve("n1", { snapshot: () => JSON.stringify(statusOf()) });
    const accepted: Socket[] = [];
    const unresponsiveServer = createServer((socket) => accepted.push(socket));
    await new Promise<void>((resolve) => unresponsiveServer.listen(portOf("n2"), "127.0.0.1", resolve));
    const { code, stdout } = await run(
      new FakeTerminal(false),
      "-c",
      file,
      "-o",
      "json",
      "--interval",
      "100ms",
      "--count",
      "3",
    );
    expect(accepted.length).toBeGreaterThan(0);
    for (const socket of accepted) socket.destroy();
    unresponsiveServer.close();
    expect(code).toBe(0);
    const lines = stdout
      .trimEnd()
      .split("\n")
      .map((line) => watchShape.parse(JSON.parse(line)));
    expect(lines).toHaveLength(3);
    // The first line was printed while the request to n2 was still pending.
    const signal = AbortSignal.abort();
    const pending = new StatusPoller({ ids: ["n2"], fetchNode: () => new Promise(() => {}), intervalMs: 100, signal });
    expect(lines[0]?.silent).toContainEqual(
      expect.objectContaining({ id: "n2", reason: pending.answers()[0]?.reason }),
    );
    expect(lines[2]).toMatchObject({ leader: "n1", silent: [{ id: "n2" }, { id: "n3" }] });
  });

  test("on a terminal, uses the alternate screen, redraws on resize and keeps the last frame on Ctrl-C", async () => {
    const { file, serve } = await servedCluster();
    const terminal = new FakeTerminal(true);
    let polls = 0;
    await serve("n1", {
      snapshot: () => {
        polls += 1;
        if (polls === 3) {
          terminal.columns = 10;
          terminal.resize();
        }
        if (polls === 4) terminal.stop("SIGINT");
        return JSON.stringify(statusOf());
      },
    });
    const { code, stdout } = await run(terminal, "-c", file, "--interval", "100ms");
    expect(code).toBe(130);
    expect(stdout.startsWith(`${ESC}[?1049h`)).toBe(true);
    const [screen = "", after = ""] = stdout.split(`${ESC}[?1049l`);
    const frames = screen.split(`${ESC}[H`).slice(1);
    expect(frames[0]).toMatch(/n1 +leader +running/);
    expect(frames.at(-1)).not.toMatch(/leader +running/);
    expect(after).toMatch(/n1 +leader +running/);
  });

  test("on a pipe, prints one line for each change and exits when the pipe closes", async () => {
    const { file, serve } = await servedCluster();
    const terminal = new FakeTerminal(false);
    let polls = 0;
    await serve("n1", {
      snapshot: () => {
        polls += 1;
        if (polls === 5) terminal.stop("closed");
        return JSON.stringify(polls < 3 ? statusOf() : statusOf({ leader: "n3", term: 4 }));
      },
    });
    const { code, stdout } = await run(terminal, "-c", file, "--interval", "100ms");
    expect(code).toBe(0);
    const lines = stdout
      .trimEnd()
      .split("\n")
      .map((line) => line.replace(/^\S+Z /, ""));
    const leaders = [statusOf(), statusOf({ leader: "n3", term: 4 })].map((status) => changesBetween(null, status)[0]);
    expect(lines.filter((line) => leaders.includes(line))).toEqual([
      expect.stringMatching(/n1.*3/),
      expect.stringMatching(/n3.*4/),
    ]);
    expect(stdout).not.toContain(ESC);
  });

  test.each([
    ["--interval", "10ms"],
    ["--interval", "soon"],
    ["--count", "0"],
  ])("%s %s is a usage error", async (...args) => {
    expect(await run(new FakeTerminal(false), ...args)).toMatchObject({ code: 64, stdout: "" });
  });
});
