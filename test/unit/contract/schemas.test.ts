import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type * as z from "zod";
import {
  benchCommitShape,
  benchFailoverShape,
  benchFeedShape,
  benchIdleShape,
  benchMigrationShape,
  benchScaleShape,
} from "../../../bench/json_schemas.js";
import { backupListShape } from "../../../src/json_output/backup.js";
import {
  configDiffShape,
  explainShape,
  historyShape,
  uriShape,
  watchShape,
} from "../../../src/json_output/inspection_schemas.js";
import {
  configShape,
  demoShape,
  ledgerLineShape,
  statusShape,
  tlsShape,
  versionShape,
} from "../../../src/json_output/schemas.js";
import { reportShape } from "../../../src/json_output/support_bundle_schemas.js";
import { mutantsShape, simShape } from "../../simulation/json_shapes.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli } from "../cli/cli_run.js";
import { BACKUP } from "../features/backup/samples.js";

/** The status before bootstrap, in which most fields are null. */
const STATUS = {
  schema: "quorate.status/1",
  cluster: "shop",
  system_identifier: null,
  term: null,
  leader: null,
  established: false,
  paused: false,
  quorum_lsn: null,
  ruleset: null,
  enforced_by: null,
  survives: [],
  nodes: [
    {
      id: "n1",
      role: "none",
      reachable: false,
      postgres: null,
      version: null,
      host: "10.0.0.1",
      port: 5432,
      labels: {},
      term: null,
      timeline: null,
      promise: null,
      flush_lsn: null,
      replay_lsn: null,
      lag_bytes: null,
      ack_age_ms: null,
      seen_age_ms: null,
      voter: false,
      eligible: true,
      why_not: "unknown node",
      sidecar_pid: null,
      postmaster_pid: null,
      data_dir: "/d/1",
    },
  ],
  blocked: { code: "bootstrap_waits", reason: "n2 is missing", missing: ["n2"], next_step: "start n2" },
  uri: null,
};

const HEALTHY = {
  ...STATUS,
  system_identifier: "7301234567890123456",
  term: 2,
  leader: "n1",
  established: true,
  quorum_lsn: "0/3000060",
  ruleset: { number: [2, 0], decided: true, policy: "majority", cohort: ["n1", "n2", "n3"] },
  enforced_by: "native",
  survives: [["n1"], ["n2"], ["n3"]],
  blocked: null,
  uri: "postgresql://10.0.0.1:5432,10.0.0.2:5432/postgres?target_session_attrs=read-write",
};

const PHASES = { detect_ms: 10, recruit_ms: 20, promote_ms: 30, establish_ms: 5 };
const DEMO = {
  schema: "quorate.demo/1",
  ok: true,
  dir: "/tmp/d",
  config: "/tmp/d/quorate.yaml",
  uri: "postgresql://127.0.0.1:5001/postgres",
  ledger: "/tmp/d/ledger",
  postgres: { version: "18.4", source: "npm" },
  nodes: [
    {
      id: "n1",
      pg_port: 5001,
      port: 7001,
      http_port: 8001,
      sidecar_pid: 11,
      postmaster_pid: 12,
      data_dir: "/tmp/d/n1",
    },
  ],
  writer: { acked: 100, refused: 2, unknown: 1 },
  failover: {
    fault: "postmaster",
    old_leader: "n1",
    new_leader: "n2",
    term: 3,
    timeline: 3,
    outage_ms: 65,
    phases: PHASES,
  },
  rejoin: { node: "n1", method: "clone", ms: 1500 },
  verify: { lost: 0, duplicated: 0, phantom: 0, nodes: [{ id: "n1", rows: 101 }] },
  left_behind: [],
};

const BENCH = { schema: "quorate.bench/1", machine: { cpus: 2, node: "20.20.2", postgres: "18.4" }, settings: {} };
const FAILOVER = {
  ...BENCH,
  bench: "failover",
  trials: [{ fault: "node", outage_ms: 1900, phases: PHASES, acked: 10, lost: 0, term: 3 }],
  summary: { node: { n: 1, median_ms: 1900, p90_ms: 1900, max_ms: 1900, lost: 0, stuck: 0 } },
};
const SCALE = {
  ...BENCH,
  bench: "scale",
  sizes: [
    {
      size: "files",
      what: "200,000 files",
      cpu_percent: 2,
      pss_mb: 50,
      trials: [{ outage_ms: 300, rejoin_ms: 4000 }],
      outage_ms: 300,
      rejoin_ms: 4000,
      status_ms: 400,
      plain: { promote_ms: 100, restart_ms: 9000 },
    },
  ],
};
const COMMIT = {
  ...BENCH,
  bench: "commit",
  pairs: [{ clients: 8, baseline_tps: 1000, tps: 990 }],
  summary: { "8": { ratio: 0.99, ci95: [0.97, 1.01] } },
};

const TERM = {
  term: 3,
  leader: "n2",
  at: "2026-01-01T00:00:00.000Z",
  ended_at: null,
  lsn: "0/3000060",
  established: true,
  cause: "n1 was silent",
  founding: false,
  coordinator: "n3",
  recruited: ["n2", "n3"],
  started_unix_ms: 1,
  phases: PHASES,
  changes: [],
};
const EXPLANATION = {
  schema: "quorate.explain/1",
  cluster: "shop",
  state: "healthy",
  leader: "n1",
  term: 2,
  writable: true,
  summary: "n1 leads",
  reasons: [],
  missing: [],
  enough: [],
  next_step: null,
  may_die: { without_pause: [["n2"]], with_failover: [["n1"]] },
  nodes: [{ id: "n1", answers: true, says: "-" }],
};

const SAMPLES: readonly (readonly [string, z.ZodType, object])[] = [
  ["status before bootstrap", statusShape, STATUS],
  ["status of a healthy cluster", statusShape, HEALTHY],
  ["a line of watch", watchShape, { ...HEALTHY, at: "2026-01-01T00:00:00.000Z", silent: [] }],
  [
    "config diff",
    configDiffShape,
    {
      schema: "quorate.config_diff/1",
      ok: false,
      file: "/etc/quorate/quorate.yaml",
      nodes: [
        {
          node: "n1",
          file: "/etc/quorate/quorate.yaml",
          read_at: "2026-01-01T00:00:00.000Z",
          changed_since: false,
          differs: [{ path: "policy", file: '"majority"', in_force: null }],
          reason: null,
        },
      ],
      next: [],
    },
  ],
  [
    "report",
    reportShape,
    { schema: "quorate.report/1", cluster: null, file: "r.tar.gz", bytes: 1, files: ["index.html"], missing: [] },
  ],
  [
    "backup list",
    backupListShape,
    { schema: "quorate.backup_list/1", node: "n1", backups: [BACKUP], recoverable: null },
  ],
  ["history", historyShape, { schema: "quorate.history/1", cluster: "shop", node: "n1", terms: [TERM] }],
  ["explain", explainShape, EXPLANATION],
  ["uri", uriShape, { schema: "quorate.uri/1", cluster: "shop", uri: HEALTHY.uri }],
  ["demo", demoShape, DEMO],
  ["demo that failed early", demoShape, { ...DEMO, ok: false, failover: null, rejoin: null, verify: null }],
  ["ledger line", ledgerLineShape, { n: 1, outcome: "acked", at_ms: 12.5 }],
  ["bench failover", benchFailoverShape, FAILOVER],
  [
    "bench move",
    benchMigrationShape,
    {
      ...BENCH,
      bench: "move",
      verify_s: 40.5,
      pause_while_verifying_ms: 200,
      while_verifying: { target_wal_mb: 5000, longest_flush_ms: 190, wait_events: { "IO:WALSync": 1 } },
      pause_with_large_objects_ms: 300,
      settings: { large_objects: 20000, gb: 5, clients: 16 },
      copy_s: 180,
      pause_while_copying_ms: 300,
      pause_ms: 400,
      acked: 90_000,
      lost: 0,
    },
  ],
  ["bench scale", benchScaleShape, SCALE],
  ["bench commit", benchCommitShape, COMMIT],
  [
    "bench idle",
    benchIdleShape,
    {
      ...BENCH,
      bench: "idle",
      summary: { first_minute_cpu_percent: 0.6, cpu_percent: 0.3, pss_mb: 51 },
      beside: null,
      commands: [{ command: "status", cpu_ms: 200 }],
    },
  ],
  [
    "bench feed",
    benchFeedShape,
    {
      ...BENCH,
      bench: "feed",
      pairs: [{ recvlogical_rows_per_s: 100_000, feed_rows_per_s: 80_000 }],
      summary: { ratio: 0.8 },
    },
  ],
  [
    "sim",
    simShape,
    {
      schema: "quorate.sim/1",
      seeds: 1,
      violations: 0,
      seeds_per_s: 1,
      events_per_s: 1,
      marks_listed: 1,
      marks_hit: 1,
    },
  ],
  ["mutants", mutantsShape, { schema: "quorate.mutants/1", mutants: [{ name: "m", killed: true, by: "seed 1" }] }],
];

describe("the published schemas", () => {
  test.each(SAMPLES)("%s is valid, also with an added field, but not with a field removed", (_what, shape, sample) => {
    expect(shape.safeParse(sample).error?.issues).toBeUndefined();
    expect(shape.safeParse({ ...sample, added_later: 1 }).success).toBe(true);
    for (const key of Object.keys(sample)) {
      const { [key]: _removed, ...rest } = sample as Record<string, unknown>;
      expect(shape.safeParse(rest).success, `without ${key}`).toBe(false);
    }
  });

  test.each([
    ["an LSN that is a number", statusShape, { ...HEALTHY, quorum_lsn: 50331744 }],
    [
      "a system identifier that lost digits as a number",
      statusShape,
      { ...HEALTHY, system_identifier: 7301234567890123000 },
    ],
    [
      "a PostgreSQL role name as node role",
      statusShape,
      { ...HEALTHY, nodes: [{ ...HEALTHY.nodes[0], role: "primary" }] },
    ],
    ["a demo that is ok but verified nothing", demoShape, { ...DEMO, verify: null }],
    ["an unknown fault", benchFailoverShape, { ...FAILOVER, summary: { meteor: FAILOVER.summary.node } }],
  ] as const)("%s is invalid", (_what, shape, sample) => {
    expect(shape.safeParse(sample).success).toBe(false);
  });
});

describe("command output matches its schema", () => {
  test("tls init", async () => {
    const file = join(await tempDir(), "quorate.yaml");
    await writeFile(
      file,
      "cluster: shop\nnodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 } }\npolicy: majority\ninsecure: true\n",
    );
    tlsShape.parse(JSON.parse((await cli(["tls", "init", "-c", file, "-o", "json"])).stdout));
  });

  test("version", async () => {
    versionShape.parse(JSON.parse((await cli(["version", "-o", "json"])).stdout));
  });

  test("config check, valid and invalid", async () => {
    const file = join(await tempDir(), "quorate.yaml");
    const text =
      "cluster: shop\nnodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3 } }\npolicy: majority\n";
    await writeFile(file, text);
    const invalid = configShape.parse(JSON.parse((await cli(["config", "check", file, "-o", "json"])).stdout));
    await writeFile(file, `${text}insecure: true\n`);
    const valid = configShape.parse(JSON.parse((await cli(["config", "check", file, "-o", "json"])).stdout));
    expect([invalid.ok, valid.ok]).toEqual([false, true]);
  });
});
