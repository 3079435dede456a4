import type { Lsn } from "../core/log/lsn.js";
import type { PostgresReport } from "../core/messages/postgres.js";
import type { Trouble } from "../core/messages/postgres_facts.js";
import type { Incarnation, NodeId } from "../core/ruleset/ruleset.js";
import type { OsUser } from "../platform/os_user.js";
import type { Place } from "../postgres/session/place.js";

export interface WitnessOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  /** Where it keeps its log. */
  readonly dir: string;
  readonly user: OsUser;
  /** Where candidates connect. */
  readonly listen: { readonly host: string; readonly port: number };
  readonly replicationUser: string;
  /** Null: it is not known yet. */
  readonly password: () => string | null;
  readonly placeOf: (node: NodeId) => Place | null;
  /** Where the data node stands that is furthest behind; null: not known. */
  readonly lowestCopy: () => Lsn | null;
  /** Where those stand that get WAL now. */
  readonly streamingCopies: () => readonly Lsn[];
  /** Beyond so much WAL nothing is kept for a node that is away, unless there is ample room. */
  readonly keepBytes: number;
  /** Holds room for the state file while there is some. */
  readonly holdRoom: () => Promise<void>;
  readonly report: (report: PostgresReport) => void;
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}
