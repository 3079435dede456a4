/** A witness: it keeps the end of the log, and has no Postgres. */
import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { isLoopback } from "../config/hosts.js";
import { lowestCopy, streamingCopies } from "../core/view/lowest_copy.js";
import { explain, hasCode } from "../platform/errors.js";
import type { Log } from "../telemetry/log.js";
import { Witness } from "../witness/witness.js";
import type { Ground } from "./ground.js";
import type { LocalNode } from "./local_node.js";
import { type Link, placeOf } from "./postgres.js";
import { StartRefused } from "./state.js";

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly ground: Pick<Ground, "credentials" | "durable" | "reserve" | "user">;
  readonly link: Link;
  readonly log: Log;
}

export async function witnessNode({ config, node, ground, link, log }: Parts): Promise<LocalNode> {
  const witness = new Witness({
    self: node.id,
    incarnation: ground.durable.incarnation,
    dir: join(node.data_dir, "wal"),
    user: ground.user,
    listen: { host: isLoopback(node.host) ? node.host : "::", port: node.postgres.port },
    replicationUser: node.postgres.replication.user,
    password: () => ground.credentials.current()?.replicationPassword ?? null,
    placeOf: placeOf(config, link),
    lowestCopy: () => (link.loop === null ? null : lowestCopy(link.loop.state)),
    streamingCopies: () => (link.loop === null ? [] : streamingCopies(link.loop.state)),
    keepBytes: node.rejoin.keep_wal_kb * 1024,
    holdRoom: () => ground.reserve.hold(),
    report: (report) => {
      if (report.kind === "observed") link.observedMs = link.clock.nowMs();
      link.loop?.deliver({ kind: "postgres", report });
    },
    troubles: link.troubles.tell,
    warn: (text, err) => log.logger.warn({ err }, text),
  });
  const found = await witness.inspect().catch((error: unknown) => {
    if (hasCode(error, "EADDRINUSE"))
      throw new StartRefused(
        `postgres.port: another program listens on ${node.postgres.port}, where candidates connect to the witness; give ${node.id} another postgres.port`,
      );
    if (hasCode(error, "EACCES", "EADDRNOTAVAIL") && (error as NodeJS.ErrnoException).syscall === "listen")
      throw new StartRefused(
        `postgres.port: the witness cannot listen on ${node.postgres.port}, where candidates connect to it: ${explain(error)}; give ${node.id} another postgres.port or host`,
      );
    const log = join(node.data_dir, "wal");
    throw new StartRefused(
      `the log of the witness in ${log} cannot be used: ${explain(error)}; mend that. Only while all other nodes are healthy you may remove ${node.data_dir} instead: the witness then joins as a new node`,
    );
  });
  return {
    port: witness,
    found: { ...found, running: null },
    times: {
      ask: () => Promise.reject(new Error("a witness has no Postgres")),
      startedUnixSeconds: () => null,
    },
    leadershipLog: () =>
      Promise.reject(new Error("a witness has no table of its leaders, and any node with a Postgres tells them")),
    moved: () => undefined,
    lookForOrder: () => Promise.resolve(),
    begin: () => Promise.resolve(),
    // Its log stays, and no process of it could go on.
    mayStay: () => Promise.resolve(false),
    end: () => witness.close(),
  };
}
