import type { Term } from "../../core/log/position.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { Credentials } from "../../runtime/ports.js";
import type { Place } from "./place.js";

/** Another node's Postgres, as the source of a clone or a rewind. */
export interface Source {
  readonly place: Place;
  readonly credentials: Credentials;
  readonly replicationUser: string;
  /** The application name. */
  readonly name: string;
}

export interface SourcesOptions {
  readonly self: NodeId;
  readonly replicationUser: string;
  readonly placeOf: (node: NodeId) => Place | null;
  readonly credentials: () => Credentials | null;
}

/** Without a source the leader is copied. */
interface CopyOrder {
  readonly leader: NodeId;
  readonly source?: NodeId;
  readonly term: Term;
}

/** Looks up where another node's Postgres is, and how to log in there. */
export class Sources {
  constructor(private readonly options: SourcesOptions) {}

  /** The name is no follower's, so no commit counts the connection. @throws while address or password are unknown. */
  of({ leader, source = leader, term }: CopyOrder, what: "clone" | "rewind"): Source {
    const { self, replicationUser } = this.options;
    const credentials = this.credentials();
    return { place: this.place(source), credentials, replicationUser, name: `${self}-${what}@${term}` };
  }

  place(node: NodeId): Place {
    const place = this.options.placeOf(node);
    if (place === null) throw new Error(`no address is known for ${node}; add it to the configuration`);
    return place;
  }

  credentials(): Credentials {
    const credentials = this.options.credentials();
    if (credentials === null)
      throw new Error("the replication password is not known here yet; it comes with the leader's next Follow");
    return credentials;
  }
}
