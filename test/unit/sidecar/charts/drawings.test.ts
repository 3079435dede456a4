import { describe, expect, test } from "vitest";
import { drawLag } from "../../../../src/sidecar/charts/lag.js";
import { drawLeaders, eventsTable, leadersLegend } from "../../../../src/sidecar/charts/leaders.js";
import { formatByteSize, ticks } from "../../../../src/sidecar/charts/markup.js";
import { describeFaultTolerance, drawPolicy, type PolicyStatus } from "../../../../src/sidecar/charts/policy.js";
import { buildTimeline } from "../../../../src/sidecar/charts/timeline.js";
import { at, sampleAt, term } from "./fixtures.js";

const SPAN = { fromMs: at(0), toMs: at(360) };
const HTML = `<img src=x onerror='alert("1")'>`;

function expectWellFormed(svg: string): void {
  expect(svg).not.toMatch(/<img|NaN|undefined|Infinity/);
  const open: string[] = [];
  for (const [, end, name = "", self] of svg.matchAll(/<(\/?)([a-z]+)[^>]*?(\/?)>/g)) {
    if (self === "/") continue;
    if (end === "/") expect(open.pop()).toBe(name);
    else open.push(name);
  }
  expect(open).toEqual([]);
  for (const [, part = ""] of svg.matchAll(/ (?:x|x1|x2|width)="([\d.-]+)%"/g)) {
    expect(Number(part)).toBeGreaterThanOrEqual(0);
    expect(Number(part)).toBeLessThanOrEqual(100);
  }
}

describe("leader timeline", () => {
  const terms = [term(1, "n1", 10), term(2, HTML, 100, { cause: HTML })];
  const past = buildTimeline({ span: SPAN, terms, outages: [] });

  test("has a track for each node, including former leaders, and a text alternative", () => {
    const svg = drawLeaders(past, ["n1", "n2"]);
    expectWellFormed(svg);
    expect(svg.match(/class="track"/g)).toHaveLength(3);
    expect(svg).toMatch(/role="img" aria-label="[^"]*n1[^"]*2026-01-01 12:10:00/);
    expectWellFormed(leadersLegend());
  });

  test("has a table of events, newest first", () => {
    const table = eventsTable(past);
    expectWellFormed(table);
    expect(table.match(/\d\d:\d\d:00/g)).toEqual(["13:40:00", "12:10:00"]);
    expect(eventsTable({ ...past, events: [], outages: [] })).not.toContain("<table");
  });

  test("renders without any data", () => {
    expectWellFormed(drawLeaders(buildTimeline({ span: SPAN, terms: [], outages: [] }), []));
  });
});

describe("replication lag chart", () => {
  test("shows each node, and the periods without data", () => {
    const samples = [
      sampleAt(1, "n1", { n1: 0, n2: 5_000_000 }),
      sampleAt(1.1, "n1", { n1: 0, n2: null }),
      sampleAt(1.2, "n1", { n1: 0, n2: 900 }),
    ];
    const svg = drawLag(samples, ["n1", "n2", "constructor"], SPAN);
    expectWellFormed(svg);
    expect(svg).toMatch(/n1: 0 B[^;]*; n2: 900 B[^;]*4\.8 MB[^;]*; constructor: /);
    expect(svg.match(/class="lag"/g)).toHaveLength(3);
    expect(svg).toContain('class="unreachable"');
    expectWellFormed(drawLag([], [HTML], SPAN));
  });
});

describe("fault tolerance chart", () => {
  const node = (id: string, change = {}) => ({
    id,
    reachable: true,
    voter: true,
    streaming: true,
    labels: {},
    ...change,
  });
  const status: PolicyStatus = {
    leader: "n1",
    ruleset: { cohort: ["n1", "n2", "n3"] },
    survives: [["n2"], ["n3"]],
    nodes: [node("n1"), node("n2", { labels: { zone: HTML } }), node("n3", { reachable: false })],
  };

  test("has a row for each member and a column for each tolerated loss", () => {
    const svg = drawPolicy(status);
    expectWellFormed(svg);
    expect(svg.match(/class="tolerated"/g)).toHaveLength(2);
    expect(svg).toContain(`aria-label="${describeFaultTolerance(status)}"`);
  });

  test("describes which nodes may fail, and which are unreachable", { tags: ["wording"] }, () => {
    expect(describeFaultTolerance(status)).toBe("Tolerated node failures: n2, or n3.");
    expect(describeFaultTolerance({ leader: "n1", survives: [] })).toBe("No further node failure can be tolerated.");
    expect(describeFaultTolerance({ leader: null, survives: [] })).toMatch(/^Writes are already unavailable/);
    expect(drawPolicy(status)).toContain("unreachable");
  });

  test.each([null, "0/3000000"])("does not claim that a witness has a copy: %s", { tags: ["wording"] }, (from) => {
    const svg = drawPolicy({ ...status, nodes: [node("n1"), node("n2"), node("n3", { wal_from: from })] });
    const states = [...svg.matchAll(/y="27">([^<]*)</g)].map(([, state]) => state);
    expect(states).toEqual(["leader", "streaming standby", "witness, stores recent WAL only"]);
  });

  test("is empty before there is a ruleset", () => {
    expect(drawPolicy({ ...status, ruleset: null })).toBe("");
  });

  test("limits the list if many sets of nodes may fail", () => {
    const survives = Array.from({ length: 30 }, (_, i) => [`n${i}`]);
    expect(describeFaultTolerance({ leader: "n1", survives })).toMatch(/\b24\b/);
    expectWellFormed(drawPolicy({ ...status, survives }));
  });
});

test("the time axis has at most seven ticks, at round times", () => {
  for (const minutes of [1, 10, 60, 360, 1440, 20_000])
    expect(ticks({ fromMs: at(0.5), toMs: at(0.5 + minutes) }, 0, 9).match(/<line/g)?.length ?? 0).toBeLessThan(8);
  expect(ticks({ fromMs: at(0), toMs: at(1) }, 0, 9)).toContain(">12:00:15<");
  expect(ticks(SPAN, 0, 9)).toContain(">14:00<");
  expect([0, 900, 5000, 4 * 2 ** 30].map(formatByteSize)).toEqual(["0 B", "900 B", "4.9 kB", "4 GB"]);
});
