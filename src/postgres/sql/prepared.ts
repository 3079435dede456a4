import { IN_RECOVERY } from "./in_recovery.js";
import { OBSERVE_LEADER } from "./observe_leader.js";
import { OBSERVE_STANDBY } from "./observe_standby.js";
import { REVOCATION_STATE } from "./revocation_state.js";
import { ROLE_FACTS } from "./role_facts.js";
import { SCHEMA_STATE } from "./ruleset_schema.js";
import { SETTINGS_LOAD } from "./settings_load.js";
import { SLOTS_OURS } from "./slots.js";
import { WALSENDERS_COUNTED } from "./walsenders_counted.js";

/**
 * The names of statements that a session asks again and again, some every millisecond while a failover waits. Postgres then
 * keeps their plans: to plan the views of statistics takes longer than to read them. None reads a table that may change its
 * columns, since a kept plan would fail then.
 */
export const PREPARED: ReadonlyMap<string, string> = new Map([
  [IN_RECOVERY, "in_recovery"],
  [OBSERVE_LEADER, "observe_leader"],
  [OBSERVE_STANDBY, "observe_standby"],
  [REVOCATION_STATE, "revocation_state"],
  [ROLE_FACTS, "role_facts"],
  [SCHEMA_STATE, "schema_state"],
  [SETTINGS_LOAD, "settings_load"],
  [SLOTS_OURS, "slots_ours"],
  [WALSENDERS_COUNTED, "walsenders_counted"],
]);
