/**
 * A leader's lease is renewed several times a second, and mostly nothing else in a status has changed. So the parts that
 * tell of the lease are written last, and both ends take the rest from the status before (`last_status.ts`). Earlier
 * versions read such a message like any other.
 */
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { NodeStatus } from "../../core/messages/nodes.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { sameItems } from "../../core/same_items.js";
import type { Envelope } from "../envelope.js";
import * as pb from "../gen/quorate/v1/cluster.js";
import { WatchUpdate } from "../gen/quorate/v1/consensus.js";
import { envelope } from "./codec.js";
import { leaseAsk, leaseGrant } from "./memory.js";
import { others, type Told } from "./nodes.js";
import { status } from "./status.js";

/** The field numbers of `WatchUpdate.status` and of the two lease fields in it. A test compares them with proto/. */
export const STATUS = 2;
export const ASK = 26;
export const GRANT = 27;

export interface Written {
  readonly bytes: Buffer;
  /** The only node that this status has news for: nothing but the lease changed that it was granted. Null: all nodes. */
  readonly newsFor: NodeId | null;
}

/** Writes the statuses of this node, one after another. */
export class StatusWriter {
  private last: { readonly told: Told; readonly head: Uint8Array; readonly rest: Uint8Array } | null = null;

  write(sent: () => Envelope, told: Told): Written {
    const { last } = this;
    const renewed = last !== null && isRenewal(last.told, told);
    const { head, rest } = renewed ? last : parts(sent(), told);
    this.last = { told, head, rest };
    const { status: of } = told;
    const writer = new BinaryWriter().raw(head);
    const nested = (field: number) => writer.tag(field, WireType.LengthDelimited).fork();
    nested(STATUS).raw(rest);
    if (of.leaseAsk !== null) pb.LeaseAsk.encode(leaseAsk.write(of.leaseAsk), nested(ASK)).join();
    if (of.leaseGrant !== null) pb.LeaseGrant.encode(leaseGrant.write(of.leaseGrant), nested(GRANT)).join();
    const granted = renewed && of.leaseAsk === null && last.told.status.leaseAsk === null;
    return { bytes: Buffer.from(writer.join().finish()), newsFor: granted ? (of.leaseGrant?.leader ?? null) : null };
  }
}

/** All of the message but the status, and all of the status but the lease. */
function parts(sent: Envelope, told: Told) {
  const head = { envelope: envelope.write(sent), status: undefined, others: others.write(told.others) };
  const rest = status.write({ ...told.status, leaseAsk: null, leaseGrant: null });
  return { head: WatchUpdate.encode(head).finish(), rest: pb.NodeStatus.encode(rest).finish() };
}

/** The core keeps the very same objects for what has not changed. */
function isRenewal(before: Told, now: Told): boolean {
  const [was, is] = [before.status, now.status];
  const names = Object.keys(is) as (keyof NodeStatus)[];
  return (
    names.length === Object.keys(was).length &&
    names.every((name) => was[name] === is[name] || name === "leaseAsk" || name === "leaseGrant") &&
    was.leaseGrant?.leader === is.leaseGrant?.leader &&
    sameItems(before.others, now.others)
  );
}
