import type { Scenario } from "./act.js";
import { ACCESS } from "./acts/access.js";
import { HOSTS } from "./acts/hosts.js";
import { MISTAKES } from "./acts/mistakes.js";
import { NODES } from "./acts/nodes.js";
import { WORKLOADS } from "./acts/others.js";
import { TRANSIENT_FAULTS } from "./acts/passing.js";
import { ROLES } from "./acts/roles.js";
import { SCHEMA } from "./acts/schema.js";
import { SETTINGS } from "./acts/settings.js";
import { USER_SLOTS } from "./acts/slots.js";
import { MANUAL_INPUT } from "./acts/words.js";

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
  "access-shut",
  "everybody-out",
  "upgrade",
  "disk-lost",
  "migration",
  "reports",
]);
