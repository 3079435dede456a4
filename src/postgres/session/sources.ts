import { Failure } from "../../core/failure.js";
import type { Credentials } from "../../core/ports.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { Term } from "../../core/wal/position.js";
import type { ServerAddress } from "./server_address.js";

/** Another node's server, as the source of a clone or a rewind. */
export interface Source {
  readonly address: ServerAddress;
  readonly credentials: Credentials;
  readonly replicationUser: string;
  /** The application name. */
  readonly name: string;
}

export interface SourcesOptions {
  readonly self: NodeId;
  readonly replicationUser: string;
  readonly addressOf: (node: NodeId) => ServerAddress | null;
  readonly credentials: () => Credentials | null;
}

/** The source defaults to the leader. */
interface CopyRequest {
  readonly leader: NodeId;
  readonly source?: NodeId;
  readonly term: Term;
}

/** Looks up the address and credentials of another node's server. */
export class Sources {
  constructor(private readonly options: SourcesOptions) {}

  /**
   * The application name differs from a follower's, so the connection never counts toward a quorum. @throws if the
   * address or password is unknown.
   */
  of({ leader, source = leader, term }: CopyRequest, purpose: "clone" | "rewind"): Source {
    const { self, replicationUser } = this.options;
    const credentials = this.credentials();
    return { address: this.address(source), credentials, replicationUser, name: `${self}-${purpose}@${term}` };
  }

  address(node: NodeId): ServerAddress {
    const address = this.options.addressOf(node);
    if (address === null)
      throw new Failure("UNKNOWN_ADDRESS", `no address is known for node ${node}`, {
        hint: "add the node to the configuration",
      });
    return address;
  }

  credentials(): Credentials {
    const credentials = this.options.credentials();
    if (credentials === null)
      throw new Error("this node has not yet received the replication password from the leader");
    return credentials;
  }
}
