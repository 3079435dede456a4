import type { Act } from "./act.js";
import { ACCESS } from "./acts/access.js";
import { HOSTS } from "./acts/hosts.js";
import { MISTAKES } from "./acts/mistakes.js";
import { NODES } from "./acts/nodes.js";
import { OTHERS } from "./acts/others.js";
import { PASSING } from "./acts/passing.js";
import { ROLES } from "./acts/roles.js";
import { SCHEMA } from "./acts/schema.js";
import { SETTINGS } from "./acts/settings.js";
import { SLOTS_OF_OTHERS } from "./acts/slots.js";
import { WORDS } from "./acts/words.js";

/** All scenarios. */
export const CALENDAR: readonly Act[] = [
  SETTINGS,
  MISTAKES,
  ROLES,
  ACCESS,
  NODES,
  HOSTS,
  PASSING,
  SCHEMA,
  OTHERS,
  SLOTS_OF_OTHERS,
  WORDS,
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
