import { expect, test } from "vitest";
import { DETECT_MAX_MS } from "../../../../src/config/derive.js";
import { type NodeRecords, summarizeSilences } from "../../../../src/features/silences/decide.js";
import { DAY_MS, recordsShape } from "../../../../src/features/silences/schema.js";
import { SilenceRecorder } from "../../../../src/features/silences/service/recorder.js";
import { renderSilences } from "../../../../src/features/silences/text.js";
import { silencesShape } from "../../../../src/json_output/silences.js";

const HEARTBEAT_MS = 500;
const MIDNIGHT = Date.UTC(2027, 0, 5);

interface Fault {
  readonly paused?: readonly string[];
  /** Messages are lost if all of these nodes are their sender or recipient. */
  readonly cut?: readonly string[];
}

/** Sidecars that exchange heartbeats in virtual time. */
function sidecars(ids = ["n1", "n2", "n3"], startUnixMs = MIDNIGHT + 7_200_000) {
  const nodes = ids.map((id) => ({ id, starts: 0, skewMs: 0, recorder: new SilenceRecorder(id, HEARTBEAT_MS, []) }));
  let nowMs = 0;
  const at = (skewMs = 0) => ({ nowMs, unixMs: startUnixMs + nowMs + skewMs });
  const run = (ms: number, { paused = [], cut = ["none"] }: Fault = {}) => {
    const running = nodes.filter(({ id }) => !paused.includes(id));
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += HEARTBEAT_MS)
      for (const { id, recorder, skewMs } of running) {
        recorder.onStep(at(skewMs));
        const reached = running.filter((peer) => peer.id !== id && !cut.every((end) => end === id || end === peer.id));
        for (const peer of reached) recorder.onHeartbeat(peer.id, String(peer.starts), at(skewMs));
      }
  };
  const suffer = (ms: number, fault: Fault) => {
    run(10_000);
    run(ms, fault);
    run(10_000);
  };
  const node = (id: string) => nodes.find((each) => each.id === id) ?? expect.unreachable();
  const restart = (id: string) => {
    node(id).starts += 1;
    node(id).recorder = new SilenceRecorder(id, HEARTBEAT_MS, recordsShape.parse(node(id).recorder).days);
  };
  const summary = (overrides: Record<string, Partial<NodeRecords>> = {}, detectMs = 1500) => {
    const member = { lead: true, observer: false, witness: false };
    const all = nodes.map(({ id, recorder: { days } }) => ({
      id,
      ...member,
      records: { days, detectMs },
      ...overrides[id],
    }));
    return silencesShape.parse(summarizeSilences(all, at().unixMs));
  };
  const durations = () => summary().nodes.map(({ silences }) => silences.map(({ duration_ms }) => duration_ms));
  const skip = (ms: number) => {
    nowMs += ms;
  };
  return { run, suffer, node, restart, summary, durations, skip, at };
}

test("keeps the longest pause of a day, and recommends a timeout until it is set", () => {
  const { suffer, durations, summary } = sidecars();
  for (const ms of [1000, 4000, 2000]) suffer(ms, { paused: ["n2"] });
  expect(durations()).toEqual([[], [4500], []]);
  expect(summary().recommended_detect_ms).toBe(7000);
  expect(summary({}, 7000).recommended_detect_ms).toBeNull();
});

test.each<[string, Fault[], number[][]]>([
  ["regular heartbeats", [{}], [[], [], []]],
  ["an isolated node", [{ cut: ["n1"] }], [[3500], [], []]],
  ["two nodes that are isolated in turn", [{ cut: ["n1"] }, { cut: ["n2"] }], [[3500], [3500], []]],
  ["one broken link", [{ cut: ["n1", "n2"] }], [[], [], []]],
  ["a general network outage", [{ cut: [] }], [[], [], []]],
  ["two hosts that pause together", [{ paused: ["n2", "n3"] }], [[], [3500], [3500]]],
  ["a pause of all hosts", [{ paused: ["n1", "n2", "n3"] }], [[3500], [3500], [3500]]],
])("attributes the silences of %s", (_, faults, expected) => {
  const { suffer, durations } = sidecars();
  for (const fault of faults) suffer(3000, fault);
  expect(durations()).toEqual(expected);
});

test.each([[["n1"]], [["n1", "n2"]]])("among %j, only the paused node is reported", (ids) => {
  const { suffer, durations } = sidecars(ids);
  suffer(3000, { paused: ["n1"] });
  expect(durations()).toEqual(ids.map((id) => (id === "n1" ? [3500] : [])));
});

test("a sidecar that was down at the time does not refute a silence", () => {
  const { run, restart, durations } = sidecars();
  run(5000);
  run(5000, { paused: ["n3"] });
  run(3000, { paused: ["n3", "n2"] });
  run(5000, { paused: ["n3"] });
  restart("n3");
  run(5000);
  expect(durations()).toEqual([[], [3500], []]);
});

test("omits restarts, and outages that no timeout tolerates", () => {
  const { run, suffer, restart, durations, summary } = sidecars();
  suffer(40_000, { paused: ["n1"] });
  run(3000, { paused: ["n2"] });
  restart("n2");
  suffer(40_000, { cut: ["n3"] });
  expect(durations()).toEqual([[], [], []]);
  suffer(39_500, { paused: ["n1"] });
  expect(summary().recommended_detect_ms).toBe(DETECT_MAX_MS);
});

test("clocks that differ around midnight hide no silence", () => {
  const { node, run, summary } = sidecars(undefined, MIDNIGHT - 70_000);
  node("n3").skewMs = 20_000;
  run(60_000);
  run(3000, { cut: ["n2"] });
  run(60_000);
  expect(summary().recommended_detect_ms).toBe(6000);
});

test("keeps 30 days, even if the clock is wrong for a while", () => {
  const { node, suffer, skip, durations, run, summary } = sidecars();
  for (let day = 0; day < 35; day++) {
    skip(DAY_MS);
    suffer(day < 5 ? 9000 : 1000, { paused: ["n2"] });
  }
  expect(durations()).toEqual([[], Array(30).fill(1500), []]);
  node("n1").skewMs = 400 * DAY_MS;
  run(1000);
  expect(node("n1").recorder.days).toHaveLength(3 * 30);
  skip(30 * DAY_MS);
  expect(summary().recommended_detect_ms).toBeNull();
});

test.each([{ lead: false }, { observer: true }, { witness: true }])("a node with %j needs no longer timeout", (n2) => {
  const { suffer, summary } = sidecars();
  suffer(3000, { paused: ["n2"] });
  expect(summary({ n2 })).toMatchObject({ recommended_detect_ms: null, nodes: [{}, { silences: [{}] }, {}] });
});

test("a slow write is a disk stall, unless the host was paused", () => {
  const { node, run, at, summary } = sidecars();
  run(1000);
  run(3000, { paused: ["n2"] });
  for (const id of ["n1", "n2"]) node(id).recorder.onDiskWrite(0, at());
  run(500);
  node("n2").recorder.onDiskWrite(0, at());
  expect(summary().nodes.map(({ disk_stalls }) => disk_stalls)).toMatchObject([[{ duration_ms: 4000 }], [], []]);
});

test("there is no summary without records", () => {
  const node = { id: "n1", lead: true, observer: false, witness: false, records: undefined };
  expect(summarizeSilences([node], MIDNIGHT)).toBeUndefined();
});

test("the text has the silence, the missing records and the timeout", { tags: ["wording"] }, () => {
  const { suffer, summary } = sidecars();
  suffer(4000, { paused: ["n2"] });
  const text = renderSilences(summary({ n2: { records: undefined } }));
  expect(text).toContain("n2  4.5 s at 2027-01-05 02:00:09 UTC; observed for 24 s");
  expect(text).toContain("no records from n2");
  expect(text).toContain("from 1.5 s to 7s");
});
