import type { NodeId } from "../core/ruleset/ruleset.js";
import { identityOf, notNode } from "../tls/identity.js";
import type { TransportLog } from "./peers.js";
import { distrustOfPeer } from "./plain_listener.js";

/** The part of a gRPC call that identifies the client. */
export interface Caller {
  getPeer(): string;
  getAuthContext(): { readonly sslPeerCertificate?: { readonly subjectaltname?: string } };
}

/** Determines what a node's certificate is authorized for. `none` is an observer, or a removed or unknown node. */
export type Membership = "member" | "witness" | "none";

export interface CallersOptions {
  readonly self: NodeId;
  readonly cluster: string;
  /** How clients are authenticated: by certificate, by operating system user on loopback, or not at all. */
  readonly known: "by_certificate" | "by_user" | "not";
  readonly refusals: Refusals;
  readonly membership: (node: NodeId) => Membership;
}

/** The client has disconnected and never sees this message. */
export const GONE = "connection was closed";

/** Pooler certificates are deployed on application hosts, so they have minimal privileges. */
const ONLY_ROUTE =
  "permission denied: a pooler certificate can only be used to request routing information. Hint: use a member " +
  "or administrator certificate.";

export function notMember(node: NodeId): string {
  return (
    `permission denied: the certificate was issued to ${node}, which is not a member. Hint: use a member or ` +
    "administrator certificate."
  );
}

/**
 * Authorizes calls. A call whose client cannot be identified is rejected, because the client may have disconnected to
 * evade the check.
 */
export class Callers {
  constructor(private readonly options: CallersOptions) {}

  /** Returns an error if the client is not the sender named in its message. */
  impostor(call: Caller, sender: NodeId): string | undefined {
    const { cluster, known, refusals } = this.options;
    if (known !== "by_certificate") return this.foreigner(call);
    const names = namesOf(call);
    if (names === undefined) return GONE;
    const other = notNode(names, cluster, sender);
    if (other === undefined) return undefined;
    const reason = `message claims to be from ${sender}, but the client certificate ${other}`;
    refusals.tell(`a call on behalf of ${sender}`, reason);
    return reason;
  }

  /**
   * Returns an error if the client may not run administrative commands.
   * @param scope `sidecar` if the request affects only this process, in which case a witness may send it to itself.
   */
  bystander(call: Caller, scope: "cluster" | "sidecar" = "cluster"): string | undefined {
    const { self, cluster, known, refusals, membership } = this.options;
    if (known !== "by_certificate") return this.foreigner(call);
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    if (identity.kind === "admin") return undefined;
    if (identity.kind === "pooler") return ONLY_ROUTE;
    const role = membership(identity.node);
    if (role === "member" || (role === "witness" && scope === "sidecar" && identity.node === self)) return undefined;
    const reason =
      role === "witness"
        ? `permission denied: the certificate was issued to ${identity.node}, a witness, which cannot run ` +
          "administrative commands. Hint: run the command on a data node, or use an administrator certificate."
        : notMember(identity.node);
    refusals.tell(`an administrative request from ${identity.node}`, reason);
    return reason;
  }

  /** Returns an error if the client may not register as a pooler. A switchover waits for registered poolers. */
  notPooler(call: Caller): string | undefined {
    const { cluster, known, refusals, membership } = this.options;
    if (known !== "by_certificate") return this.foreigner(call);
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    if (identity.kind === "admin" || identity.kind === "pooler" || membership(identity.node) !== "none")
      return undefined;
    const reason =
      `permission denied: the certificate was issued to ${identity.node}, which is not a member. Hint: create a ` +
      "pooler certificate with quorate tls init --pooler.";
    refusals.tell(`a pooler on ${identity.node}`, reason);
    return reason;
  }

  /** Returns an error if the client may not read the cluster's state. */
  outsider(call: Caller): string | undefined {
    const { cluster, known } = this.options;
    if (known !== "by_certificate") return undefined;
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    return identity.kind === "pooler" ? ONLY_ROUTE : undefined;
  }

  private foreigner(call: Caller): string | undefined {
    if (this.options.known === "not") return undefined;
    const reason = distrustOfPeer(shown(() => call.getPeer()));
    if (reason !== undefined) this.options.refusals.tell("a local process", reason);
    return reason;
  }
}

/** The subject alternative names of the client certificate. */
function namesOf(call: Caller): string | undefined {
  return shown(() => call.getAuthContext().sslPeerCertificate?.subjectaltname);
}

/** Reading from a session throws if its connection has just been closed. */
function shown(read: () => string | undefined): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Enough for all hosts of a cluster. Beyond this, the oldest entry is evicted. */
const REMEMBERED_MAX = 128;
/** A recurring rejection is logged again after this interval. */
const AGAIN_MS = 3_600_000;

/** Logs rejected connections and suppresses repetitions. */
export class Refusals {
  private readonly toldMs = new Map<string, number>();

  constructor(private readonly log: TransportLog) {}

  tell(who: string, reason: string): void {
    const key = `${who} ${reason}`;
    const nowMs = performance.now();
    const told = this.toldMs.get(key);
    if (told !== undefined && nowMs - told < AGAIN_MS) return;
    this.toldMs.delete(key);
    this.toldMs.set(key, nowMs);
    const [oldest] = this.toldMs.keys();
    if (this.toldMs.size > REMEMBERED_MAX && oldest !== undefined) this.toldMs.delete(oldest);
    this.log.warn({ mark: "connection_refused", from: who, reason }, `rejected ${who}: ${reason}`);
  }
}
