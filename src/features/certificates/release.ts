/** Decides whether this node releases the key of a holder's next certificate. */
import type { Membership } from "../../grpc/authorizer.js";
import { type Identity, uriOf } from "../../platform/tls/identity.js";
import { type ReleaseRequest, type Renewals, releaseKeyFor } from "../../platform/tls/renewals.js";
import type { RefusalCode, RenewalResponse } from "./schema.js";

export interface Releaser {
  readonly cluster: string;
  readonly self: string;
  readonly renewals: Renewals | undefined;
  /** By the rulesets, or null while this node has none: a configuration file may list a removed node. */
  readonly membership: ((node: string) => Membership) | null;
  /** The nodes with `observer: true` in this node's configuration. */
  readonly observers: readonly string[];
  readonly nowMs: number;
}

const refused = (code: RefusalCode, reason: string): RenewalResponse => ({ kind: "refused", code, reason });

/** @param holder the identity in the client's certificate. */
export function release(releaser: Releaser, holder: Identity | null, request: ReleaseRequest): RenewalResponse {
  const { cluster, self, renewals, membership, observers, nowMs } = releaser;
  if (holder?.kind !== "node" && holder?.kind !== "pooler")
    return refused("not_renewable", "only the certificate of one node or of a pooler can be renewed");
  if (membership?.(self) !== "member") return refused("releaser_not_a_member", `${self} is not a data member`);
  if (holder.kind === "node") {
    const role = membership(holder.node);
    if (role !== "member" && role !== "witness" && !observers.includes(holder.node))
      return refused("not_a_member", `${holder.node} is neither a member nor an observer`);
  }
  if (request.dueMs > nowMs) return refused("not_due", `the renewal is not due yet by the clock of ${self}`);
  const key = renewals === undefined ? null : releaseKeyFor(renewals, uriOf(cluster, holder), request);
  return key === null
    ? refused("no_secret", `the key file of ${self} has no renewal secret for this certificate`)
    : { kind: "released", key };
}
