import type { NodeId } from "../core/ruleset/ruleset.js";
import { identityOf, notNode } from "../tls/identity.js";
import type { TransportLog } from "./peers.js";
import { distrustOfPeer } from "./plain_listener.js";

/** The part of a call that shows who is at the other end. */
export interface Caller {
  getPeer(): string;
  getAuthContext(): { readonly sslPeerCertificate?: { readonly subjectaltname?: string } };
}

/** What the certificate of a node may do. `none`: an observer, or a removed or unknown node. */
export type Membership = "member" | "witness" | "none";

export interface CallersOptions {
  readonly self: NodeId;
  readonly cluster: string;
  /** What tells who calls: the certificate, on loopback the user of the operating system, or nothing. */
  readonly known: "by_certificate" | "by_user" | "not";
  readonly refusals: Refusals;
  readonly membership: (node: NodeId) => Membership;
}

/** No client is left to read it. */
export const GONE = "the connection is gone";

/** It lies on hosts of applications. */
const ONLY_ROUTE =
  "the certificate is a pooler's, which only tells where clients may go; use that of a member, or an administrator's";

export function notMember(node: NodeId): string {
  return `the certificate is that of ${node}, which is no member; use that of a member, or an administrator's`;
}

/** Judges who calls. A call that does not show it is refused: its client may have hung up for that. */
export class Callers {
  constructor(private readonly options: CallersOptions) {}

  /** Why the other end is not the node that its message names as the sender; undefined: it is. */
  impostor(call: Caller, sender: NodeId): string | undefined {
    const { cluster, known, refusals } = this.options;
    if (known !== "by_certificate") return this.foreigner(call);
    const names = namesOf(call);
    if (names === undefined) return GONE;
    const other = notNode(names, cluster, sender);
    if (other === undefined) return undefined;
    const reason = `the message says that it is from ${sender}, and the certificate ${other}`;
    refusals.tell(`a call for ${sender}`, reason);
    return reason;
  }

  /**
   * Why the caller may not run administrative commands; undefined: it may.
   * @param scope `sidecar`: the request concerns only this process, so a witness may send it to itself.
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
        ? `the certificate is that of ${identity.node}, a witness, which cannot run administrative commands; run the command on a data node, or use an administrator's certificate`
        : notMember(identity.node);
    refusals.tell(`an order of ${identity.node}`, reason);
    return reason;
  }

  /** Why the caller may not register as a pooler, for which a switchover waits; undefined: it may. */
  notPooler(call: Caller): string | undefined {
    const { cluster, known, refusals, membership } = this.options;
    if (known !== "by_certificate") return this.foreigner(call);
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    if (identity.kind === "admin" || identity.kind === "pooler" || membership(identity.node) !== "none")
      return undefined;
    const reason = `the certificate is that of ${identity.node}, which is no member; use the one that quorate tls init --pooler creates`;
    refusals.tell(`a pooler on ${identity.node}`, reason);
    return reason;
  }

  /** Why the other end may not ask what the cluster is like; undefined: it may. */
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
    if (reason !== undefined) this.options.refusals.tell("a process of this machine", reason);
    return reason;
  }
}

/** The names in the certificate at the other end. */
function namesOf(call: Caller): string | undefined {
  return shown(() => call.getAuthContext().sslPeerCertificate?.subjectaltname);
}

/** The session of a connection that was just cut throws. */
function shown(read: () => string | undefined): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Enough for every host of a cluster; beyond it the oldest is forgotten. */
const REMEMBERED_MAX = 128;
/** A refusal that lasts is logged again after this long. */
const AGAIN_MS = 3_600_000;

/** Logs refused connections: one that comes again every second is logged once. */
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
    this.log.warn({ mark: "connection_refused", from: who, reason }, `${who} was refused: ${reason}`);
  }
}
