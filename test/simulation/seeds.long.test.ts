import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { byDepth } from "../support/depth.js";
import { modelForTests } from "./refinement/test_model.js";
import { runJudged } from "./refinement/verdict.js";
import type { SeedOutcome } from "./running/run_seed.js";
import type { Action } from "./schedule/action.js";
import type { SimConfig } from "./schedule/config.js";
import { drawConfig, drawConfigWithoutFailsafe, drawMultiNodeConfig, FEATURE_DEFAULTS } from "./schedule/config.js";
import { REGION_LOSSES } from "./schedule/regions.js";
import type { SavedRun } from "./schedule/saved_runs.js";
import { readSavedRun, SCRIPTS, savedRuns, scriptText } from "./schedule/saved_runs.js";
import { parseScenario, scenarioLines } from "./schedule/scenario_text.js";
import { drawSchedule } from "./schedule/schedule.js";

const model = await modelForTests();

/** A test takes a few seconds, or most of a minute on a busy machine. */
const DEADLINE_MS = 120_000;

/**
 * Runs the same schedule under other seeds, because one new random draw in the model shifts every latency of a saved
 * run.
 */
function* variants(kept: SavedRun, count: number): Generator<SeedOutcome> {
  for (let i = 0; i < count; i++) {
    const config = { ...kept.config, seed: kept.config.seed + i * 1_000_003 };
    yield runJudged(model, kept.seed, { config, schedule: kept.schedule, tracing: true });
  }
}

describe("runs that once violated an invariant", () => {
  test("are saved as data-driven scripts that round-trip", () => {
    const scripts = readdirSync(SCRIPTS).filter((name) => name.startsWith("sim_"));
    expect(scripts.length).toBeGreaterThanOrEqual(3);
    for (const name of scripts) {
      const kept = readSavedRun(join(SCRIPTS, name));
      const text = readFileSync(join(SCRIPTS, name), "utf8");
      expect(text.startsWith(scriptText(kept)), name).toBe(true);
    }
  });

  test("a slot that is lost just before the primary restarts is recreated", { timeout: DEADLINE_MS }, () => {
    const config = drawConfigWithoutFailsafe(300_156_625_005);
    expect(runJudged(model, config.seed, { config, schedule: drawSchedule(config) }).violation).toBeNull();
  });

  test.for([
    ["an observer whose WAL is removed twice is cloned in time", 624_152_006_570],
    ["a standby whose WAL is removed four times is cloned in time", 624_152_007_649],
    ["the watchdog ends the orphans of a postmaster whose sidecar dies just after it", 624_152_008_572],
    ["a restarted sidecar does not reuse the number of a voided change", 143_940_683_667],
    ["followers wait for a candidate's slow write of its state file", 369_729_841_196],
    ["a new leader waits for the slow recovery of its only follower", 379_080_437_450],
    ["a leader waits for the slow restart of a follower that every quorum needs", 379_080_437_738],
    ["a coordinator waits for the slow disks of the quorum", 379_080_438_243],
    ["a stalled node does not outbid a coordinator that stalled just before it", 369_729_841_915],
    ["a catch-up from a frozen source ends", 512_206_642_832],
    ["a new leader waits for its followers' slow flush of its first record", 512_206_643_028],
  ] as const)("%s", ([, seed]) => {
    const config = drawConfigWithoutFailsafe(seed);
    expect(runJudged(model, seed, { config, schedule: drawSchedule(config) }).violation).toBeNull();
  });

  test.for([
    ["an adoption continues after a crash between a promise and the takeover", 660_001_102],
    ["an adoption is refused if the primary may not lead", 660_001_283],
    ["an adoption without any reply reports why", 660_001_690],
    ["the source of a catch-up listens during a forced removal", 660_002_039],
    ["a node without SQL reports a later ruleset for the pre-vote", 660_004_110],
    ["backups are kept after a restore attempt that the leader missed", 660_006_142],
    ["a blocked standby without a quorum of its own serves its WAL", 660_003_995],
    ["a blocked standby in the home region is preferred", 660_008_134],
    ["a failover in a force-removed region reports the other region's leader", 660_010_736],
    ["the watchdog ends the orphans of a postmaster that dies while it fires", 810_001_191],
  ] as const)("%s", { timeout: DEADLINE_MS }, ([, seed]) => {
    const config = drawMultiNodeConfig(seed);
    expect(runJudged(model, seed, { config, schedule: drawSchedule(config) }).violation).toBeNull();
  });

  for (const { name, kept } of savedRuns()) {
    test(
      `${name}: ${kept.note}`,
      () => {
        for (const { violation, trace } of variants(kept, byDepth(3, 10)))
          expect(violation, trace.slice(-60).join("\n")).toBeNull();
      },
      DEADLINE_MS,
    );
  }
});

describe("the text format of a run", () => {
  test("round-trips the configuration and schedule", () => {
    for (let seed = 1; seed <= 60; seed++) {
      const config = drawConfig(seed);
      const schedule = drawSchedule(config);
      const read = parseScenario(scenarioLines({ config, schedule }));
      expect(read.schedule).toEqual(schedule);
      const { faults, writes, reads, changes } = config;
      expect({ ...read.config, faults, writes, reads, changes }).toEqual(config);
    }
  });

  test("rejects an unknown node, an unknown field and a missing field", () => {
    const lines = scenarioLines({ config: drawConfig(1), schedule: [] });
    expect(() => parseScenario([...lines, "flux 3"])).toThrow(/unknown field 'flux'/);
    expect(() => parseScenario(lines.filter((line) => !line.startsWith("zones")))).toThrow(/zones/);
    expect(() => parseScenario([...lines, "1.000 pause node=x for=1.000ms"])).toThrow(/invalid node name/);
  });
});

const open = savedRuns("open");
describe.runIf(open.length > 0)("runs of known unfixed bugs still fail (move them to the scripts once fixed)", () => {
  for (const { name, kept } of open) {
    test(
      `${name}: ${kept.note}`,
      () => {
        const violated = new Set<string | undefined>();
        for (const { violation } of variants(kept, 100))
          if (violated.add(violation?.invariant).has(kept.invariant)) break;
        expect(violated).toContain(kept.invariant);
      },
      DEADLINE_MS,
    );
  }
});

describe("the model reproduces duplicate standby names (design/postgres.md#trap-17)", () => {
  const config: SimConfig = {
    ...drawConfig(1),
    ...FEATURE_DEFAULTS,
    founders: 3,
    nodes: 3,
    zones: ["a", "b", "c"],
    policy: { at_least: 3 },
    detectMs: 300,
    chaosUs: 6_000_000,
    founded: true,
    ending: "core",
    loss: 0,
    duplicates: 0,
    spikes: 0,
    persistFails: 0,
    persistSlow: 0,
    operationFails: 0,
    operationSlow: 0,
    replayStalls: 0,
    latencyUs: [100, 500],
    flushUs: [100, 500],
  };
  // n3 is down. n2 receives the write, crashes unnoticed by the leader, and reconnects under the same name.
  const schedule: Action[] = [
    { at: 100_000, kind: "machine_dies", node: 2, forUs: 5_000_000 },
    { at: 200_000, kind: "write", client: 0 },
    { at: 400_000, kind: "machine_dies", node: 1, forUs: 200_000 },
  ];

  test("without slots, one follower counts twice", () => {
    expect(runJudged(model, 1, { config: { ...config, slotless: true }, schedule }).violation?.invariant).toBe("I6");
  });

  test("with slots, a follower counts once", () => {
    expect(runJudged(model, 1, { config, schedule }).violation).toBeNull();
  });
});

describe("a standby region of one node", () => {
  const cluster = `
    nodes 4
    founders 4
    zones a b c a
    regions east east east west
    policy {"at_least":2,"of":{"region":"east"}}
    neverLead 8
    detectMs 1000
    leases yes
    progress yes
    founded yes
    chaosUs 1000000
    latencyUs 200..5000
    duplicateWithinUs 1000
    persistUs 100..3000
    flushUs 100..5000
    replayUs 50..500
    ending core`;

  test.each(REGION_LOSSES)("commits alone after a forced promotion, and reports the fork: %s", (loss) => {
    const { config, schedule } = parseScenario([...cluster.trim().split("\n"), "seed 1", `regionLosses ${loss}`]);
    const { violation, marks } = runJudged(model, config.seed, { config, schedule });
    expect(violation).toBeNull();
    expect([...marks.keys()]).toEqual(
      expect.arrayContaining(["self_ack", expect.stringMatching(/^fork_reported /), `region_returned ${loss}`]),
    );
  });
});

describe("the simulator", () => {
  test("restores the real clock and timers after a run", () => {
    const { setTimeout } = globalThis;
    const now = Date.now;
    runJudged(model, 1);
    expect(globalThis.setTimeout).toBe(setTimeout);
    expect(Date.now).toBe(now);
  });
});
