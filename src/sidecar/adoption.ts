/**
 * Wires up the adapter between the core and a PostgreSQL server that predates Quorate. Part of the composition root
 * (sidecar.ts).
 */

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

/** @param isUnknown true if the state file has no record of the data directory. */
export async function adoptedPostgres(wiring: Wiring, isUnknown: boolean): Promise<AdoptedPostgres> {
  const { config, node, ground, link, log, behind, takenOver } = wiring;
  const start = startOptionsOf(node, { ...ground, binaries: () => ground.programs.binaries });
  const durable = () => link.loop?.state.durable ?? ground.durable;
  const peers = () => Object.entries(link.loop?.state.volatile.peers ?? {});
  const { superuser, replication } = node.postgres;
  // A previous sidecar may have exited between the adopt request and the shutdown of the unmanaged server.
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

/** Returns the initial on-disk state for a server that the sidecar does not manage yet. */
export async function leftAlone(adopted: AdoptedPostgres, isUnknown: boolean): Promise<FoundOnDisk> {
  const common = { present: true, previousDataKept: false, running: null };
  return isUnknown ? { ...common, unadopted: await adopted.first() } : common;
}
