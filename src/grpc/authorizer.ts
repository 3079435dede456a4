import { withHint } from "../core/failure.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { inKubernetes } from "../platform/deployment.js";
import { describeNodeMismatch, type Identity, identityOf } from "../platform/tls/identity.js";
import type { TransportLog } from "./peers.js";
import { checkPeerLabel } from "./plain_listener.js";

/** The part of a gRPC call that identifies the client. */
export interface Caller {
  getPeer(): string;
  getAuthContext(): { readonly sslPeerCertificate?: { readonly subjectaltname?: string } };
}

/**
 * Determines what a node's certificate is authorized for. `configured` is a data node in this node's file that is not a
 * member: an observer, or a new or removed node. `none` is any other node that is not a member.
 */
export type Membership = "member" | "witness" | "configured" | "none";

export interface AuthorizerOptions {
  readonly self: NodeId;
  readonly cluster: string;
  /** How clients are authenticated: by certificate, by operating system user on loopback, or not at all. */
  readonly authentication: "by_certificate" | "by_user" | "not";
  readonly rejections: RejectionLog;
  readonly membership: (node: NodeId) => Membership;
}

/** The client has disconnected and never sees this message. */
export const GONE = "connection was closed";

/** Pooler certificates are deployed on application hosts, so they have minimal privileges. */
const POOLER_ONLY = withHint(
  "permission denied: a pooler certificate can only be used to request routing information",
  "use a member or administrator certificate",
);

export function notMemberMessage(node: NodeId): string {
  return withHint(
    `permission denied: the certificate was issued to ${node}, which is not a member`,
    "use a member or administrator certificate",
  );
}

/**
 * Authorizes calls. A call whose client cannot be identified is rejected, because the client may have disconnected to
 * evade the check.
 */
export class Authorizer {
  constructor(private readonly options: AuthorizerOptions) {}

  /** Returns an error if the client is not the sender named in its message. */
  checkSender(call: Caller, sender: NodeId): string | undefined {
    const { cluster, authentication, rejections } = this.options;
    if (authentication !== "by_certificate") return this.checkLocalUser(call);
    const names = namesOf(call);
    if (names === undefined) return GONE;
    const mismatch = describeNodeMismatch(names, cluster, sender);
    if (mismatch === undefined) return undefined;
    const reason = `message claims to be from ${sender}, but the client certificate ${mismatch}`;
    rejections.record(`a call on behalf of ${sender}`, reason);
    return reason;
  }

  /**
   * Returns an error if the client may not run administrative commands.
   * @param scope `sidecar` if the request affects only this process, in which case a witness or a configured data node
   * may send it to itself.
   * @param admits whether this configured data node may send the request although it is not a member.
   */
  checkAdmin(
    call: Caller,
    scope: "cluster" | "sidecar" = "cluster",
    admits?: (node: NodeId) => boolean,
  ): string | undefined {
    const { self, cluster, authentication, rejections, membership } = this.options;
    if (authentication !== "by_certificate") return this.checkLocalUser(call);
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    // The shared certificate does not identify its holder, so membership cannot restrict it.
    if (identity.kind === "admin" || identity.kind === "nodes") return undefined;
    if (identity.kind === "pooler") return POOLER_ONLY;
    const role = membership(identity.node);
    if (role === "member" || (role !== "none" && scope === "sidecar" && identity.node === self)) return undefined;
    if (role === "configured" && admits?.(identity.node) === true) return undefined;
    const reason =
      role === "witness"
        ? withHint(
            `permission denied: the certificate was issued to ${identity.node}, a witness, which cannot run ` +
              "administrative commands",
            "run the command on a data node, or use an administrator certificate",
          )
        : notMemberMessage(identity.node);
    rejections.record(`an administrative request from ${identity.node}`, reason);
    return reason;
  }

  /** Returns an error if the client may not register as a pooler. A switchover waits for registered poolers. */
  checkPooler(call: Caller): string | undefined {
    const { cluster, authentication, rejections, membership } = this.options;
    if (authentication !== "by_certificate") return this.checkLocalUser(call);
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    if (identity.kind !== "node") return undefined;
    const role = membership(identity.node);
    if (role === "member" || role === "witness") return undefined;
    const reason = withHint(
      `permission denied: the certificate was issued to ${identity.node}, which is not a member`,
      inKubernetes() ? "mount the pooler's TLS Secret." : "create a pooler certificate with quorate tls init --pooler.",
      "open",
    );
    rejections.record(`a pooler on ${identity.node}`, reason);
    return reason;
  }

  /** Returns an error if the client may not read the cluster's state. */
  checkReader(call: Caller): string | undefined {
    const { cluster, authentication } = this.options;
    if (authentication !== "by_certificate") return undefined;
    const identity = identityOf(namesOf(call), cluster);
    if (identity === null) return GONE;
    return identity.kind === "pooler" ? POOLER_ONLY : undefined;
  }

  /** The identity in the client's certificate, or null if there is none. */
  identify(call: Caller): Identity | null {
    return identityOf(namesOf(call), this.options.cluster);
  }

  private checkLocalUser(call: Caller): string | undefined {
    if (this.options.authentication === "not") return undefined;
    const reason = checkPeerLabel(tryRead(() => call.getPeer()));
    if (reason !== undefined) this.options.rejections.record("a local process", reason);
    return reason;
  }
}

/** The subject alternative names of the client certificate. */
function namesOf(call: Caller): string | undefined {
  return tryRead(() => call.getAuthContext().sslPeerCertificate?.subjectaltname);
}

/** Reading from a session throws if its connection has just been closed. */
function tryRead(read: () => string | undefined): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Enough for all hosts of a cluster. Beyond this, the oldest entry is evicted. */
const MAX_TRACKED = 128;
/** A recurring rejection is logged again after this interval. */
const REPEAT_MS = 3_600_000;

/** Logs rejected connections and suppresses repetitions. */
export class RejectionLog {
  private readonly loggedAtMs = new Map<string, number>();

  constructor(private readonly log: TransportLog) {}

  record(client: string, reason: string): void {
    const key = `${client} ${reason}`;
    const nowMs = performance.now();
    const lastLoggedMs = this.loggedAtMs.get(key);
    if (lastLoggedMs !== undefined && nowMs - lastLoggedMs < REPEAT_MS) return;
    this.loggedAtMs.delete(key);
    this.loggedAtMs.set(key, nowMs);
    const [oldest] = this.loggedAtMs.keys();
    if (this.loggedAtMs.size > MAX_TRACKED && oldest !== undefined) this.loggedAtMs.delete(oldest);
    this.log.warn({ mark: "connection_refused", from: client, reason }, `rejected ${client}: ${reason}`);
  }
}
