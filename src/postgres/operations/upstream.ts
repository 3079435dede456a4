import type { Term } from "../../core/log/position.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import type { Credentials } from "../../runtime/ports.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { slotName } from "../replication/slots.js";
import { walsenderOptions } from "../server/timeouts.js";
import { conninfo, NOTICED_WHEN_GONE } from "../session/conninfo.js";
import { libpqTarget, type Place } from "../session/place.js";
import { scramOnly } from "../session/scram_client.js";

/**
 * The settings by which a standby streams from the leader of a term. Its application name carries the term, so a leader
 * of another term never counts it. The slot is its own, so no second connection counts either.
 */
export function upstream(
  { self, incarnation, start }: LocalPostgresOptions,
  term: Term,
  place: Place,
  { replicationPassword }: Credentials,
): Record<"primary_conninfo" | "primary_slot_name", string> {
  return {
    primary_conninfo: conninfo({
      ...libpqTarget(place),
      user: start.hba.replicationUser,
      password: replicationPassword,
      application_name: followerName(self, term),
      connect_timeout: "3",
      // Streaming needs none: Postgres reads the leader's logical slots there, from version 17 on.
      ...(start.binaries.major >= 17 ? { dbname: "postgres" } : {}),
      options: walsenderOptions(start.userSettings),
      ...NOTICED_WHEN_GONE,
      ...scramOnly(start.binaries.major),
    }),
    primary_slot_name: slotName({ id: self, incarnation }),
  };
}
