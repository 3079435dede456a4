import type { Scenario } from "./scenario.js";
import { ACCESS } from "./scenarios/access.js";
import { HOSTS } from "./scenarios/hosts.js";
import { MANUAL_INPUT } from "./scenarios/manual_input.js";
import { MISTAKES } from "./scenarios/mistakes.js";
import { NODES } from "./scenarios/nodes.js";
import { ROLES } from "./scenarios/roles.js";
import { SCHEMA } from "./scenarios/schema.js";
import { SETTINGS } from "./scenarios/settings.js";
import { USER_SLOTS } from "./scenarios/slots.js";
import { TRANSIENT_FAULTS } from "./scenarios/transient_faults.js";
import { WORKLOADS } from "./scenarios/workloads.js";

/** All scenarios. */
export const ALL_SCENARIOS: readonly Scenario[] = [
  SETTINGS,
  MISTAKES,
  ROLES,
  ACCESS,
  NODES,
  HOSTS,
  TRANSIENT_FAULTS,
  SCHEMA,
  WORKLOADS,
  USER_SLOTS,
  MANUAL_INPUT,
].flat();

/** The scenarios of `--quick`, which cover most categories in two or three minutes. */
export const QUICK: ReadonlySet<string> = new Set([
  "work-mem",
  "superuser-password",
  "access-revoked",
  "sessions-terminated",
  "upgrade",
  "disk-lost",
  "migration",
  "reports",
]);
