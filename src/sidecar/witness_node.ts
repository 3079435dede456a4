/** Wires up a witness, which stores recent WAL and has no PostgreSQL server. */
import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isLoopback } from "../config/hosts.js";
import { lowestDataNodeLsn, streamingDataNodeLsns } from "../core/view/witness_retention.js";
import { LostService } from "../features/regions/service/lost/service.js";
import type { NodeEnvironment } from "../node/environment.js";
import type { LocalNode } from "../node/local_node.js";
import { StartRefused } from "../node/state.js";
import { CodedError, errorMessage, hasCode } from "../platform/errors.js";
import { historyAt } from "../postgres/data_directory/history_file.js";
import type { Log } from "../telemetry/log.js";
import { Witness } from "../witness/witness.js";
import { type Link, peerAddressResolver } from "./postgres.js";

const TLS_CHECK_INTERVAL_MS = 2_000;

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: Pick<NodeEnvironment, "credentials" | "durable" | "reserve" | "user">;
  readonly link: Link;
  readonly log: Log;
}

export async function createWitnessNode({ config, node, environment, link, log }: Parts): Promise<LocalNode> {
  const witness = new Witness({
    self: node.id,
    incarnation: environment.durable.incarnation,
    dir: join(node.data_dir, "wal"),
    user: environment.user,
    listen: { host: isLoopback(node.host) ? node.host : "::", port: node.postgres.port },
    replicationUser: node.postgres.replication.user,
    password: () => environment.credentials.current()?.replicationPassword ?? null,
    tls: link.tls,
    addressOf: peerAddressResolver(config, link),
    lowestCopy: () => (link.loop === null ? null : lowestDataNodeLsn(link.loop.state)),
    streamingCopies: () => (link.loop === null ? [] : streamingDataNodeLsns(link.loop.state)),
    keepBytes: node.rejoin.keep_wal_kb * 1024,
    reserveDiskSpace: () => environment.reserve.hold(),
    report: (report) => {
      if (report.kind === "observed") link.observedMs = link.clock.nowMs();
      link.loop?.deliver({ kind: "postgres", report });
    },
    reportProblems: link.problems.report,
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  const stored = await witness.inspect().catch((error: unknown) => {
    if (hasCode(error, "EADDRINUSE"))
      throw new StartRefused(
        `postgres.port: the witness could not listen on port ${node.postgres.port} for connections from ` +
          "candidates, which fetch its WAL in a leader election: the port is already in use. Hint: set another " +
          `postgres.port for ${node.id}.`,
      );
    if (hasCode(error, "EACCES", "EADDRNOTAVAIL") && (error as NodeJS.ErrnoException).syscall === "listen")
      throw new StartRefused(
        `postgres.port: the witness could not listen on port ${node.postgres.port} for connections from ` +
          `candidates, which fetch its WAL in a leader election: ${errorMessage(error)}. Hint: set another ` +
          `postgres.port or host for ${node.id}.`,
      );
    const log = join(node.data_dir, "wal");
    throw new StartRefused(
      `could not open the witness WAL in ${log}: ${errorMessage(error)}. Hint: fix the error. Alternatively, and only ` +
        `if all other nodes are healthy, remove ${node.data_dir}; the witness then joins as a new node.`,
    );
  });
  link.lost = createLostService(node, link, witness);
  const checkTls = async () => link.tls?.check(link.tls.certificates.current().cert);
  let tlsTimer: NodeJS.Timeout | undefined;
  return {
    port: witness,
    onDisk: { ...stored, running: null },
    instance: () => null,
    times: {
      fetch: () => Promise.reject(new Error("a witness has no PostgreSQL server")),
      startedUnixSeconds: () => null,
    },
    settings: null,
    leadershipLog: () =>
      Promise.reject(new Error("a witness does not store the leadership history; query a data node instead")),
    onPeerAddressChanged: () => witness.onAddressChanged(),
    inspectForAdoption: () => Promise.resolve(),
    begin: async () => {
      if (link.tls !== undefined) tlsTimer = setInterval(() => void checkTls(), TLS_CHECK_INTERVAL_MS).unref();
      await checkTls();
    },
    // A witness has no process that could outlive the sidecar. Its WAL stays on disk.
    mayKeepRunning: () => Promise.resolve(false),
    end: async () => {
      clearInterval(tlsTimer);
      await Promise.all([witness.close(), link.lost?.close()]);
    },
  };
}

function createLostService(node: NodeConfig, link: Link, witness: Witness): LostService {
  const wal = async () => {
    const { dir, history, segmentBytes, serverVersion, position: end } = witness.requireWal();
    if (end === null) throw new CodedError("wal_unreadable", "the witness has no complete WAL record");
    const major = Number.parseInt(serverVersion, 10);
    return { directories: [dir], history: historyAt(history, end.lsn - 1n), segmentBytes, major, end };
  };
  return new LostService({ node, state: () => link.loop?.state, wal, instance: () => null });
}
