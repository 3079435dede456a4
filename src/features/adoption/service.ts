/** Wires up the adapter between the core and a PostgreSQL server that predates Quorate. */

import { initialRuleset } from "../../config/initial_ruleset.js";
import type { PostgresPort } from "../../core/ports.js";
import { buildInitialRuleset } from "../../core/proposal/decide.js";
import type { StartupInspection } from "../../postgres/local_options.js";
import { currentCause } from "../../sidecar/node/inactive_node.js";
import type { DataNodeContext } from "../../sidecar/node/service.js";
import { buildStartOptions } from "../../sidecar/node/start_options.js";
import { AdoptedPostgres } from "./service/adopted_postgres.js";
import { nodesWithoutHba } from "./service/hba_blocker.js";
import type { AdoptionOptions, CopyRole } from "./service/session.js";
import { isUnmanagedServerRunning } from "./service/take_over.js";

interface Wiring extends DataNodeContext {
  readonly adapter: PostgresPort;
  readonly copyRole: () => CopyRole;
  readonly onTakenOver: () => Promise<void>;
}

export function adoptionOptions({ config, node, environment, core }: DataNodeContext): AdoptionOptions {
  const { superuser, replication } = node.postgres;
  const { inactive } = environment;
  return {
    start: buildStartOptions(node, { ...environment, binaries: () => environment.programs.binaries }),
    inactive: inactive && (() => currentCause(inactive, node.id, environment.dataDir)),
    password: superuser.password,
    replicationPassword: replication.password,
    withoutHba: nodesWithoutHba(config.nodes),
    initialRuleset: () =>
      buildInitialRuleset(
        initialRuleset(config),
        config.nodes.map(({ id }) => ({ id, incarnation: environment.durable.incarnation })),
      ),
    samples: () =>
      Object.entries(core.state?.volatile.peers ?? {}).flatMap(([id, { status }]) => {
        const sample = status?.unmanaged?.sample ?? null;
        return sample === null ? [] : [{ node: id, sample }];
      }),
  };
}

/** @param isUnknownData true if the state file has no record of the data directory. */
export async function createAdoptedPostgres(wiring: Wiring, isUnknownData: boolean): Promise<AdoptedPostgres> {
  const { environment, core, log, adapter, onTakenOver, copyRole } = wiring;
  const options = adoptionOptions(wiring);
  const durable = () => core.state?.durable ?? environment.durable;
  const peers = () => Object.entries(core.state?.volatile.peers ?? {});
  // A previous sidecar may have exited between the adopt request and the shutdown of the unmanaged server.
  const untouched =
    isUnknownData || (environment.durable.adopting != null && (await isUnmanagedServerRunning(options.start)));
  return new AdoptedPostgres(
    {
      ...options,
      copyRole,
      adapter,
      onTakenOver,
      report: core.report,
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
export async function inspectUnmanaged(adopted: AdoptedPostgres, isUnknownData: boolean): Promise<StartupInspection> {
  const common = { present: true, previousDataKept: false, running: null };
  return isUnknownData ? { ...common, unmanaged: await adopted.inspectInitial() } : common;
}
