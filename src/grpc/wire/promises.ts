/** Codecs for promises, observed promises of other nodes, and leases. */
import { PROMISES_KEPT } from "../../core/limits.js";
import type {
  LeaseGrant,
  LeaseRequest,
  PeerRecord,
  PromiseRecord,
  Relocation,
  RemainingLease,
} from "../../core/messages/nodes.js";
import { isPortableName } from "../../core/ruleset/node_names.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type * as pb from "../gen/quorate/v1/cluster.js";
import { count, leaderTerm, lsn, ms, nodeId, term, token, trueOrAbsent } from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { within } from "./malformed.js";
import { arranged, type Field, type Kind, listOf, message, named, orAbsent, orNull } from "./table.js";

const promise = message<PromiseRecord, pb.PromiseMade>({ term, sidecarStart: named("boot", token) });

export const promises = listOf(promise, PROMISES_KEPT);

const catchUpEnd = message<NonNullable<PeerRecord["end"]>, pb.CatchUpEnd>({ sidecarStart: named("boot", token), lsn });

export const move = arranged(
  message<Pick<Relocation, "number" | "location" | "hasOwnSlot"> & { readonly promise: PromiseRecord }, pb.Move>({
    number: count,
    location: named("place", token),
    hasOwnSlot: trueOrAbsent,
    promise,
  }),
  (value: Relocation) => ({
    number: value.number,
    location: value.location,
    hasOwnSlot: value.hasOwnSlot,
    promise: value,
  }),
  ({ promise: made, ...where }) => ({ ...where, ...made }),
);

export const seen = arranged(
  message<Pick<PeerRecord, "node" | "incarnation" | "end" | "moved"> & { readonly promise: PromiseRecord }, pb.Seen>({
    node: nodeId,
    incarnation: token,
    promise,
    end: orNull(catchUpEnd),
    moved: orAbsent(move),
  }),
  ({ term: of, sidecarStart, ...rest }: PeerRecord) => ({ ...rest, promise: { term: of, sidecarStart } }),
  ({ promise: made, ...rest }) => ({ ...rest, ...made }),
);

/** 0.8.0 sends the entries whose node name is not portable only in `more`, so both fields must be read. */
function byName<T, V>(kind: Kind<T, V>, nameOf: (value: T) => NodeId) {
  const list = listOf(kind, WIRE_LIMITS.members);
  return <K extends string>(plain: K, more: K): Field<readonly T[], Record<K, V[]>> => ({
    set: (wire, values) => {
      wire[plain] = list.write(values.filter((value) => isPortableName(nameOf(value))));
      wire[more] = list.write(values.filter((value) => !isPortableName(nameOf(value))));
    },
    get: (wire) => within(plain, list.read, [...wire[plain], ...wire[more]]),
  });
}

export const allSeen = byName(seen, ({ node }) => node)("seen", "moreSeen");
export const missingNodes = byName(nodeId, (id) => id)("missing", "moreMissing");

export const leaseAsk = message<LeaseRequest, pb.LeaseAsk>({ stampMs: ms, leaseMs: ms, replicationMs: orAbsent(ms) });

export const leaseGrant = message<LeaseGrant, pb.LeaseGrant>({
  leader: nodeId,
  term: leaderTerm,
  stampMs: ms,
  leaseMs: ms,
  replicationMs: orAbsent(ms),
});

const leaseLeft = message<RemainingLease, pb.LeaseLeft>({ leader: orNull(nodeId), term, ms });

/** One entry per possible leader, plus one for an unknown leader. */
export const leases = listOf(leaseLeft, WIRE_LIMITS.members + 1);
