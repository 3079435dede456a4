import { readFile } from "node:fs/promises";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import type { ConfigFile } from "../config_file.js";
import type { Scenario, ScenarioContext } from "../scenario.js";

interface Mistake {
  readonly edit: (file: ConfigFile) => void;
  /** The problem that `quorate status` must report. */
  readonly expectedProblem: RegExp;
}

const set =
  (name: string, value: string | number) =>
  ({ postgres }: ConfigFile): void => {
    postgres.settings[name] = value;
  };

const SETTINGS: readonly Mistake[] = [
  { edit: set("max_conections", 90), expectedProblem: /max_conections/ },
  { edit: set("work_mem", "lots"), expectedProblem: /work_mem/ },
  { edit: set("shared_buffers", "12 gigabytes"), expectedProblem: /shared_buffers/ },
  { edit: set("random_page_cost", "1,1"), expectedProblem: /random_page_cost/ },
];

const HBA: readonly Mistake[] = [
  "host all all 127.0.0.1/32 scram-sha-265",
  "host all all 127.0.0.1/33 scram-sha-256",
  "host all all 127.0.0.1/32 scram-sha-256 host all all all scram-sha-256",
].map((line) => ({
  edit: ({ postgres }) => {
    postgres.hba = [line, "host replication dba all scram-sha-256"];
  },
  expectedProblem: /hba/,
}));

const LIBRARIES: readonly Mistake[] = ["timescaledb", "pg_stat_statments", "auto_explain,pgaudit"].map((names) => ({
  edit: set("shared_preload_libraries", names),
  expectedProblem: new RegExp(names.split(",").at(-1) ?? ""),
}));

/** Deploys a configuration with a mistake that goes unnoticed until the next failover. */
async function rollOut({ cluster, defer }: ScenarioContext, { edit, expectedProblem }: Mistake) {
  const before = await readFile(cluster.config, "utf8");
  defer(async () => {
    await cluster.restore(before);
    await cluster.restartSidecars();
  });
  await cluster.edit(edit);
  await cluster.restartSidecars();
  return { expectedProblem };
}

/** Configuration mistakes. The last working configuration stays in effect, and `status` reports the mistake. */
export const MISTAKES: readonly Scenario[] = [
  {
    name: "setting-mistyped",
    kind: 1,
    description: "mistypes a setting or its value, and restarts the sidecars one by one",
    run: (context) => rollOut(context, context.rng.pick(SETTINGS)),
  },
  {
    name: "hba-mistyped",
    kind: 1,
    description: "mistypes a line of postgres.hba, and restarts the sidecars one by one",
    run: (context) => rollOut(context, context.rng.pick(HBA)),
  },
  {
    name: "library-missing",
    kind: 1,
    description: "preloads a library that is not installed, and requests the pending restart",
    async run(context) {
      const { cluster, rng } = context;
      const expectation = await rollOut(context, rng.pick(LIBRARIES));
      const { leader } = await cluster.status();
      const [follower = ""] = cluster.tested.others(leader ?? "");
      // The restart may be refused, but must not leave a server that cannot start.
      await cluster.command("restart", follower, "--pending", "--deadline", "10s");
      return expectation;
    },
  },
  {
    name: "alter-system-library",
    kind: 1,
    description: "uses ALTER SYSTEM to preload a library that is not installed",
    skipReason({ major }) {
      // ALTER SYSTEM is disabled in later versions.
      const [isSkipped, reason] = unlessPostgres(major, { before: 17 });
      return isSkipped ? reason : null;
    },
    async run({ cluster, defer }) {
      defer(async () => {
        for (const id of cluster.tested.ids)
          await cluster.queryNode(id, "alter system reset shared_preload_libraries", "select pg_reload_conf()");
      });
      for (const id of cluster.tested.ids)
        await cluster.queryNode(id, "alter system set shared_preload_libraries = 'pgaudit'", "select pg_reload_conf()");
      return { expectedProblem: /pgaudit|shared_preload_libraries/ };
    },
  },
];
