/** The sidecar's side of `quorate force-remove --keep`, `quorate lost-commits` and `quorate readmit`, on data nodes and witnesses. */

import { Failure } from "../../core/failure.js";
import { historyAt } from "../../postgres/data_directory/history_file.js";
import type { DataNodeEnvironment } from "../../sidecar/node/environment.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import type { Witness } from "../../witness/witness.js";
import { LAST_COPY_RPC } from "./schema/last_copy.js";
import { LOST_RPC } from "./schema/lost.js";
import { REJOIN_RPC } from "./schema/rejoin.js";
import type { AddressResolver } from "./service/last_copy/running_primaries.js";
import { LastCopyService } from "./service/last_copy/service.js";
import { LostService } from "./service/lost/service.js";
import { dataNodeWal, type LocalWal } from "./service/lost_wal/local_wal.js";
import { RejoinService } from "./service/rejoin/service.js";

/** @param restart restarts the sidecar within this process. Returns false during a reload or a shutdown. */
export function regionsService(
  context: NodeContext,
  local: Pick<LocalNode, "instance">,
  wal: () => Promise<LocalWal>,
  restart: () => boolean,
  addressOf: AddressResolver,
): Service {
  const lost = new LostService({ ...context, wal, instance: () => local.instance() });
  const rejoin = new RejoinService(context, local, lost, restart);
  const lastCopy = new LastCopyService(context, wal, restart, addressOf);
  return {
    start: () => lastCopy.start(),
    afterStep: (state) => lastCopy.afterStep(state),
    rpcs: [
      handleRpc(
        LAST_COPY_RPC,
        (request) => lastCopy.handle(request),
        (node, request) => lastCopy.admits(node, request),
      ),
      handleRpc(LOST_RPC, (request) => lost.handle(request)),
      handleRpc(REJOIN_RPC, (request) => rejoin.handle(request)),
    ],
    stopPhase: "with_postgres",
    stop: () => Promise.all([lost.close(), lastCopy.close()]),
  };
}

export function walOfDataNode({ dataDir, programs }: DataNodeEnvironment): Promise<LocalWal> {
  return dataNodeWal(dataDir, programs.binaries.major);
}

export async function walOfWitness(witness: Witness): Promise<LocalWal> {
  const { dir, history, segmentBytes, serverVersion, position: end } = witness.requireWal();
  if (end === null) throw new Failure("wal_unreadable", "the witness has no complete WAL record");
  const major = Number.parseInt(serverVersion, 10);
  return { directories: [dir], history: historyAt(history, end.lsn - 1n), segmentBytes, major, end };
}
