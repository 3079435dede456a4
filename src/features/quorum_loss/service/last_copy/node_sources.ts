/** Reports this node's WAL to the node that is kept, and reads that of the other nodes. */

import { sendJsonRequest } from "../../../../admin_client/sidecars/json_request.js";
import type { NodeConfig } from "../../../../config/cluster_config.js";
import { isLoopback } from "../../../../config/hosts.js";
import { Failure } from "../../../../core/failure.js";
import { TERM_REAL_MAX } from "../../../../core/limits.js";
import { knownMembers } from "../../../../core/view/membership.js";
import { hasVote } from "../../../../core/view/self.js";
import { isRemoved } from "../../../../core/view/standing.js";
import { formatLsn } from "../../../../core/wal/lsn.js";
import { formatMicros } from "../../../../platform/format.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { hasData, isRewindIncomplete } from "../../../../postgres/data_directory/data_dir.js";
import { findMissingDisk } from "../../../../postgres/data_directory/missing_disks.js";
import { checkpointDamage, recoveryRangeDamage } from "../../../../postgres/data_directory/wal_damage.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { findObstacle } from "../../decide/last_copy.js";
import { LAST_COPY_RPC, type LastCopyRequest, type LastCopyResponse, type NodeReport } from "../../schema/last_copy.js";
import { type LocalWal, lastTransactionTime, openSegment } from "../lost_wal/local_wal.js";

const LAST_COMMIT_MS = 2_000;
const REQUEST_MS = 30_000;
const READ_BYTES = 2 ** 21;

export async function lastCommitOf(wal: LocalWal): Promise<string | null> {
  const deadline = deadlineAfter(LAST_COMMIT_MS);
  const micros = await lastTransactionTime(wal, wal.end.lsn, () => deadline.hasPassed());
  return micros === null ? null : formatMicros(micros);
}

export async function reportNode(context: NodeContext, readWal: () => Promise<LocalWal>): Promise<NodeReport> {
  const { node, environment, core, log } = context;
  const { dataDir } = environment;
  const control = !node.witness && (await hasData(dataDir)) ? await readControlData(dataDir) : null;
  const unreadable = (err: unknown) => {
    log.logger.warn({ err }, "could not find the end of this node's WAL");
    return null;
  };
  const wal = node.witness || control !== null ? await readWal().catch(unreadable) : null;
  const { state } = core.loop;
  const { durable, volatile } = state;
  const { walDamage, known } = volatile.postgres;
  const isDamaged =
    control === null ||
    (walDamage !== null && walDamage.promoted === undefined) ||
    (await isRewindIncomplete(dataDir)) ||
    (await findMissingDisk(dataDir)) !== null ||
    ((await checkpointDamage(dataDir)) ?? (await recoveryRangeDamage(dataDir))) !== null;
  const promises = Object.values(volatile.peers).map(({ status }) => status?.promise);
  const terms = [durable.promise.term, known.committed?.timeline, wal?.end.timeline, ...promises];
  return {
    kind: "report",
    node: node.id,
    is_witness: node.witness,
    is_voter: durable.hadData && hasVote(state) && !volatile.notMember && !volatile.stopping,
    is_removed: isRemoved(state),
    system_identifier: node.witness ? durable.systemIdentifier : control && String(control.systemIdentifier),
    is_intact: !isDamaged,
    highest_term: Math.max(...terms.map((term = 0n) => (term > TERM_REAL_MAX ? 0 : Number(term)))),
    members: [...knownMembers(state)],
    obstacle: findObstacle(state),
    wal: wal && {
      ancestors: wal.history.ancestors.map(({ timeline, end }) => ({
        timeline: Number(timeline),
        end: formatLsn(end),
      })),
      end: { timeline: Number(wal.end.timeline), lsn: formatLsn(wal.end.lsn) },
      last_commit: await lastCommitOf(wal),
    },
  };
}

export async function readOwnPiece(node: NodeConfig, wal: LocalWal, number: bigint, offset: number): Promise<Buffer> {
  if (node.tls === null && !(isLoopback(node.host) && process.platform === "linux"))
    throw new Failure("not_authenticated", "WAL is not sent to a node that cannot be authenticated", {
      hint: "enable TLS",
    });
  const segment = await openSegment(wal, number);
  if (segment === null) return Buffer.alloc(0);
  const { handle } = segment;
  const { buffer, bytesRead } = await handle
    .read(Buffer.alloc(READ_BYTES), 0, READ_BYTES, offset)
    .finally(() => handle.close());
  return buffer.subarray(0, bytesRead);
}

export function askPeer<Kind extends LastCopyResponse["kind"]>(
  { config, certificates }: NodeContext,
  peer: NodeConfig,
  request: LastCopyRequest,
  expected: Kind,
) {
  const cluster = { config, tls: certificates?.current() ?? null };
  return sendJsonRequest(cluster, peer, LAST_COPY_RPC, request, { expected, deadlineMs: REQUEST_MS });
}

/** Returns null if the node does not have this segment of its history. */
export async function readPeerSegment(context: NodeContext, peer: NodeConfig, number: bigint): Promise<Buffer | null> {
  const pieces: Buffer[] = [];
  for (let offset = 0; ;) {
    const { base64 } = await askPeer(context, peer, { kind: "read", segment: Number(number), offset }, "bytes");
    const piece = Buffer.from(base64, "base64");
    if (piece.length === 0) return offset === 0 ? null : Buffer.concat(pieces);
    pieces.push(piece);
    offset += piece.length;
  }
}
