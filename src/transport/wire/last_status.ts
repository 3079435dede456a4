import { BinaryReader } from "@bufbuild/protobuf/wire";
import type { NodeStatus } from "../../core/messages/nodes.js";
import * as pb from "../gen/quorate/v1/cluster.js";
import { boundedReader } from "./bounded_reader.js";
import { decoding } from "./malformed.js";
import { leaseAsk, leaseGrant } from "./memory.js";
import { ASK, GRANT, STATUS } from "./renewals.js";

type LeaseParts = Pick<NodeStatus, "leaseAsk" | "leaseGrant">;

/**
 * Remembers the last status of a peer, and reads one that repeats it or only renews a lease. `renewals.ts` writes the lease
 * last. Earlier versions write it elsewhere, and their renewals are read in full.
 */
export class LastStatus {
  private last: { readonly bytes: Buffer; readonly status: NodeStatus } | null = null;
  /** Where the lease begins in messages like the last one; null: not at their end; undefined: not known yet. */
  private leaseAt: number | null | undefined;

  keep(bytes: Buffer, status: NodeStatus): void {
    this.last = { bytes, status };
    this.leaseAt = undefined;
  }

  forget(): void {
    this.last = null;
  }

  /** The very same object for a heartbeat. Null: the message has to be read in full. */
  read(bytes: Buffer): NodeStatus | null {
    const { last } = this;
    if (last === null || bytes.length !== last.bytes.length) return null;
    if (bytes.equals(last.bytes)) return last.status;
    if (this.leaseAt === undefined) this.leaseAt = leaseAt(last.bytes);
    const at = this.leaseAt;
    if (at === null || bytes.compare(last.bytes, 0, at, 0, at) !== 0) return null;
    const lease = readLease(bytes.subarray(at));
    if (lease === null) return null;
    const status = { ...last.status, ...lease };
    this.last = { bytes, status };
    return status;
  }
}

function leaseAt(bytes: Uint8Array): number | null {
  const reader = new BinaryReader(bytes);
  let at: number | null = null;
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    at = null;
    if (field !== STATUS) {
      reader.skip(type, field);
      continue;
    }
    const end = reader.uint32() + reader.pos;
    while (reader.pos < end) {
      const from = reader.pos;
      const [part, partType] = reader.tag();
      reader.skip(partType, part);
      at = part === ASK || part === GRANT ? (at ?? from) : null;
    }
  }
  return at;
}

/** Null: these bytes are something else, or wrong. Reading the whole message tells what. */
function readLease(bytes: Uint8Array): LeaseParts | null {
  const read = decoding("lease", () => {
    const reader = boundedReader(bytes);
    const nested = <W>(type: pb.MessageFns<W>) => type.decode(reader, reader.uint32());
    let lease: LeaseParts = { leaseAsk: null, leaseGrant: null };
    while (reader.pos < reader.len) {
      const [field] = reader.tag();
      if (field === ASK) lease = { ...lease, leaseAsk: leaseAsk.read(nested(pb.LeaseAsk)) };
      else if (field === GRANT) lease = { ...lease, leaseGrant: leaseGrant.read(nested(pb.LeaseGrant)) };
      else return null;
    }
    return lease;
  });
  return read.ok ? read.value : null;
}
