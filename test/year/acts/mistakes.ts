import { readFile } from "node:fs/promises";
import type { Act, Scene } from "../act.js";
import type { ConfigFile } from "../config_file.js";

interface Mistake {
  readonly edit: (file: ConfigFile) => void;
  /** The problem that `quorate status` must report. */
  readonly named: RegExp;
}

const set =
  (name: string, value: string | number) =>
  ({ postgres }: ConfigFile): void => {
    postgres.settings[name] = value;
  };

const SETTINGS: readonly Mistake[] = [
  { edit: set("max_conections", 90), named: /max_conections/ },
  { edit: set("work_mem", "lots"), named: /work_mem/ },
  { edit: set("shared_buffers", "12 gigabytes"), named: /shared_buffers/ },
  { edit: set("random_page_cost", "1,1"), named: /random_page_cost/ },
];

const HBA: readonly Mistake[] = [
  "host all all 127.0.0.1/32 scram-sha-265",
  "host all all 127.0.0.1/33 scram-sha-256",
  "host all all 127.0.0.1/32 scram-sha-256 host all all all scram-sha-256",
].map((line) => ({
  edit: ({ postgres }) => {
    postgres.hba = [line, "host replication dba all scram-sha-256"];
  },
  named: /hba/,
}));

const LIBRARIES: readonly Mistake[] = ["timescaledb", "pg_stat_statments", "auto_explain,pgaudit"].map((names) => ({
  edit: set("shared_preload_libraries", names),
  named: new RegExp(names.split(",").at(-1) ?? ""),
}));

/** Deploys a configuration with a mistake that goes unnoticed until the next failover. */
async function rollOut({ cluster, later }: Scene, { edit, named }: Mistake) {
  const before = await readFile(cluster.config, "utf8");
  later(async () => {
    await cluster.restore(before);
    await cluster.restartSidecars();
  });
  await cluster.edit(edit);
  await cluster.restartSidecars();
  return { named };
}

/** Configuration mistakes. The last working configuration stays in effect, and `status` reports the mistake. */
export const MISTAKES: readonly Act[] = [
  {
    name: "setting-mistyped",
    kind: 1,
    does: "mistypes a setting or its value, and restarts the sidecars one by one",
    play: (scene) => rollOut(scene, scene.rng.pick(SETTINGS)),
  },
  {
    name: "hba-mistyped",
    kind: 1,
    does: "mistypes a line of postgres.hba, and restarts the sidecars one by one",
    play: (scene) => rollOut(scene, scene.rng.pick(HBA)),
  },
  {
    name: "library-missing",
    kind: 1,
    does: "preloads a library that is not installed, and requests the pending restart",
    async play(scene) {
      const { cluster, rng } = scene;
      const aftermath = await rollOut(scene, rng.pick(LIBRARIES));
      const { leader } = await cluster.status();
      const [follower = ""] = cluster.tested.others(leader ?? "");
      // The restart may be refused, but must not leave a server that cannot start.
      await cluster.command("restart", follower, "--pending", "--deadline", "10s");
      return aftermath;
    },
  },
  {
    name: "alter-system-library",
    kind: 1,
    does: "uses ALTER SYSTEM to preload a library that is not installed",
    lacks: ({ major }) => (major >= 17 ? "ALTER SYSTEM is disabled since PostgreSQL 17" : null),
    async play({ cluster, later }) {
      later(async () => {
        for (const id of cluster.tested.ids)
          await cluster.ask(id, "alter system reset shared_preload_libraries", "select pg_reload_conf()");
      });
      for (const id of cluster.tested.ids)
        await cluster.ask(id, "alter system set shared_preload_libraries = 'pgaudit'", "select pg_reload_conf()");
      return { named: /pgaudit|shared_preload_libraries/ };
    },
  },
];
