import { cp } from "node:fs/promises";
import { loadavg } from "node:os";
import { join, resolve } from "node:path";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { choicesFlag, flag, integerFlag } from "./options.js";
import { measureRestart, RESTARTS, type Restart, type RestartRound } from "./restart_round.js";
import { mean, quantile, rounded } from "./statistics.js";

/** Measures the recovery after nodes are killed and restarted: design/testing.md#benchmarks */

/** No checkpoint shortens the crash recovery. */
const SETTINGS = { max_wal_size: "4GB", checkpoint_timeout: "60min" };

interface Cell {
  readonly restart: Restart;
  readonly build: string;
  readonly rounds: (RestartRound & { readonly load_average: number })[];
}

async function measure(bench: Bench) {
  const restarts = choicesFlag(bench.flags, "restarts", RESTARTS);
  const ofThree = restarts.filter((restart) => restart !== "single");
  const cells = [
    ...(ofThree.length > 0 ? await measureClusters(bench, 3, ofThree) : []),
    ...(restarts.includes("single") ? await measureClusters(bench, 1, ["single"]) : []),
  ];
  return { schema: "quorate.bench/1", bench: "restart", machine: describeMachine(bench.binaries), cells };
}

/** Each build has its own cluster. They take turns, so that a change in the machine's speed affects both. */
async function measureClusters(bench: Bench, nodes: number, restarts: readonly Restart[]): Promise<Cell[]> {
  const { flags, log } = bench;
  const options = { rows: integerFlag(flags, "rows", 1), staggerMs: integerFlag(flags, "stagger", 1) * 1000 };
  const [rounds, beside, logs] = [integerFlag(flags, "rounds", 1), flag(flags, "beside"), flag(flags, "logs")];
  const programs = {
    quorate: quorateCommand(),
    ...(beside === "" ? {} : { beside: resolve(beside, "bin/quorate.js") }),
  };
  const homes = [];
  try {
    const builds = [];
    for (const [build, entryPoint] of Object.entries(programs)) {
      const home = await createClusterDir(join(bench.home.dir, build));
      homes.push({ build, home });
      builds.push({
        build,
        cluster: await startCluster({ ...bench, home }, { nodes, entryPoint, settings: SETTINGS }),
      });
    }
    const cells: Cell[] = [];
    for (const restart of restarts) {
      const turns = builds.map(({ build, cluster }) => ({ cluster, cell: { restart, build, rounds: [] } as Cell }));
      cells.push(...turns.map(({ cell }) => cell));
      for (let round = 1; round <= rounds; round++)
        for (const { cluster, cell } of turns.reverse()) {
          const measured = await measureRestart(bench, cluster, restart, options);
          cell.rounds.push({ ...measured, load_average: rounded(loadavg()[0] ?? 0, 1) });
          log(`${restart}, ${cell.build}, round ${round}: ${JSON.stringify(cell.rounds.at(-1))}`);
        }
    }
    return cells;
  } finally {
    for (const { build, home } of homes) {
      if (logs !== "") await cp(home.logs, join(logs, `${build}-${nodes}`), { recursive: true });
      for (const left of await destroyLocalCluster(home)) log(`could not clean up: ${left}`);
    }
  }
}

function renderCell({ restart, build, rounds }: Cell): string {
  const spread = (key: "commit_ms" | "stream_ms") => {
    const seconds = rounds.map((round) => round[key] / 1000);
    return [0.5, 1].map((fraction) => quantile(seconds, fraction)?.toFixed(1)).join(" / ");
  };
  const load = mean(rounds.map(({ load_average }) => load_average)).toFixed(1);
  return `| ${restart} | ${build} | ${spread("commit_ms")} | ${spread("stream_ms")} | ${load} |`;
}

await runBench(
  { restarts: RESTARTS.join(","), rounds: "5", rows: "1200000", stagger: "20", beside: "", logs: "" },
  measure,
  ({ machine, cells }) =>
    [
      `Seconds from the last start (median / worst), with PostgreSQL ${machine.postgres} on ${machine.cpus} cores\n`,
      "| Restart | Build | First commit | All nodes stream | Load average |",
      "|---|---|---|---|---|",
      ...cells.map(renderCell),
    ].join("\n"),
);
