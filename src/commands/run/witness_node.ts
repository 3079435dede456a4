/** Wires up a witness, which stores recent WAL and has no PostgreSQL server. */

import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { Failure } from "../../core/failure.js";
import { ownSlotRelocation } from "../../core/view/slot_owners.js";
import { lowestDataNodeLsn, streamingDataNodeLsns, unarchivedLsn } from "../../core/view/witness_retention.js";
import { walOfWitness } from "../../features/quorum_loss/service.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { Witness } from "../../witness/witness.js";
import { type AdapterContext, peerAddressResolver } from "./postgres.js";

const TLS_CHECK_INTERVAL_MS = 2_000;

export async function createWitnessNode(context: AdapterContext) {
  const { node, environment, core, tls, problems, log } = context;
  const witness = new Witness({
    self: node.id,
    incarnation: environment.durable.incarnation,
    slotRelocation: () => core.read(ownSlotRelocation) ?? undefined,
    systemIdentifier: () =>
      core.read(({ durable }) => durable.systemIdentifier) ?? environment.durable.systemIdentifier,
    dir: join(node.data_dir, "wal"),
    user: environment.user,
    listen: { host: isLoopback(node.host) ? node.host : "::", port: node.postgres.port },
    replicationUser: node.postgres.replication.user,
    password: () => environment.credentials.current()?.replicationPassword ?? null,
    tls,
    addressOf: peerAddressResolver(context),
    lowestCopy: () => core.read(lowestDataNodeLsn),
    unarchived: () => core.read(unarchivedLsn),
    streamingCopies: () => core.read(streamingDataNodeLsns) ?? [],
    keepBytes: node.rejoin.keep_wal_kb * 1024,
    reserveDiskSpace: () => environment.reserve.hold(),
    report: core.report,
    duties: context.duties,
    reportProblems: problems.report,
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  const stored = await openWitness(witness, node);
  const tlsCheck =
    tls && new Periodic(() => tls.check(tls.certificates.current().cert), { intervalMs: TLS_CHECK_INTERVAL_MS });
  const local: LocalNode = {
    port: witness,
    onDisk: { ...stored, running: null },
    instance: () => null,
    times: {
      fetch: () => Promise.reject(new Error("a witness has no PostgreSQL server")),
      startedUnixSeconds: () => null,
    },
    readings: () => ({ freeBytes: witness.retention.freeBytes }),
    settings: null,
    leadershipLog: () =>
      Promise.reject(new Error("a witness does not store the leadership history; query a data node instead")),
    onPeerAddressChanged: () => witness.onAddressChanged(),
    inspectForAdoption: () => Promise.resolve(),
    begin: async () => tlsCheck?.start().run(),
    renewFencingWatchdog: () => undefined,
    // A witness has no process that could outlive the sidecar. Its WAL stays on disk.
    mayKeepRunning: () => Promise.resolve(false),
    end: async () => {
      void tlsCheck?.stop();
      await witness.close();
    },
  };
  return {
    local,
    wal: () => walOfWitness(witness),
    restore: null,
    upgradeTarget: witness,
    walHold: null,
    failsafe: null,
  };
}

function openWitness(witness: Witness, node: NodeConfig) {
  return witness.inspect().catch((error: unknown) => {
    if (hasCode(error, "EADDRINUSE"))
      throw new Failure(
        "start_refused",
        `postgres.port: the witness could not listen on port ${node.postgres.port} for connections from ` +
          "candidates, which fetch its WAL in a leader election: the port is already in use",
        { hint: `set another postgres.port for ${node.id}` },
      );
    if (hasCode(error, "EACCES", "EADDRNOTAVAIL") && (error as NodeJS.ErrnoException).syscall === "listen")
      throw new Failure(
        "start_refused",
        `postgres.port: the witness could not listen on port ${node.postgres.port} for connections from ` +
          `candidates, which fetch its WAL in a leader election: ${errorMessage(error)}`,
        { hint: `set another postgres.port or host for ${node.id}` },
      );
    const log = join(node.data_dir, "wal");
    throw new Failure("start_refused", `could not open the witness WAL in ${log}: ${errorMessage(error)}`, {
      hint: "fix the error, and keep these files: they may have the only copy of acknowledged commits",
    });
  });
}
