/** Sets up what stands between the core and a Postgres that ran before Quorate. Part of the composition root (sidecar.ts). */

import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { initialRuleset } from "../config/initial_ruleset.js";
import { firstRules } from "../core/proposal/decide.js";
import { AdoptedPostgres } from "../postgres/adoption/adopted_postgres.js";
import { runsForeign } from "../postgres/adoption/take_over.js";
import type { FoundOnDisk } from "../postgres/local_options.js";
import type { PostgresPort } from "../runtime/ports.js";
import type { Log } from "../telemetry/log.js";
import type { DataGround } from "./ground.js";
import type { Link } from "./postgres.js";
import { startOptionsOf } from "./start_options.js";

interface Wiring {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly ground: DataGround;
  readonly link: Link;
  readonly log: Log;
  readonly behind: PostgresPort;
  readonly takenOver: () => Promise<void>;
}

/** @param isUnknown the state file knows nothing of the data. */
export async function adoptedPostgres(wiring: Wiring, isUnknown: boolean): Promise<AdoptedPostgres> {
  const { config, node, ground, link, log, behind, takenOver } = wiring;
  const start = startOptionsOf(node, { ...ground, binaries: () => ground.programs.binaries });
  const durable = () => link.loop?.state.durable ?? ground.durable;
  const peers = () => Object.entries(link.loop?.state.volatile.peers ?? {});
  const { superuser, replication } = node.postgres;
  // An earlier sidecar may have ended between the operator's word and the stop of that Postgres.
  const untouched = isUnknown || (ground.durable.adopting != null && (await runsForeign(start)));
  return new AdoptedPostgres(
    {
      start,
      behind,
      takenOver,
      password: superuser.password,
      replicationPassword: replication.password,
      rules: () =>
        firstRules(
          initialRuleset(config),
          config.nodes.map(({ id }) => ({ id, incarnation: ground.durable.incarnation })),
        ),
      samples: () =>
        peers().flatMap(([id, { status }]) => {
          const sample = status?.unadopted?.sample ?? null;
          return sample === null ? [] : [{ node: id, sample }];
        }),
      report: (report) => link.loop?.deliver({ kind: "postgres", report }),
      warn: (text, err) => log.logger.warn({ err }, text),
      timed: (what, ms) => log.logger.info({ mark: "operation", what, ms }, `${what} took ${Math.round(ms)} ms`),
      isAdopting: () => durable().adopting != null,
      followers: () =>
        peers().flatMap(([id, { status }]) => (status === null ? [] : [{ id, incarnation: status.incarnation }])),
    },
    untouched,
  );
}

/** What the core hears first of a Postgres that is left alone. */
export async function leftAlone(adopted: AdoptedPostgres, isUnknown: boolean): Promise<FoundOnDisk> {
  const common = { present: true, previousDataKept: false, running: null };
  return isUnknown ? { ...common, unadopted: await adopted.first() } : common;
}
