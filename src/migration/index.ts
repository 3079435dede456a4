/** The operations behind `quorate move`. */

import { cutover } from "./cutover/cutover.js";
import { MigrationRefused } from "./error.js";
import { finish } from "./finish.js";
import { check } from "./preflight/check.js";
import { clearExcludedNodes, excludedNodes, recordExcludedNodes } from "./replication/leader_tracking.js";
import { recordedSourceAddress } from "./source_address.js";
import { start } from "./start.js";
import { progressOf } from "./status.js";

export const migration = {
  check,
  start,
  cutover,
  finish,
  progressOf,
  recordedSourceAddress,
  excludedNodes,
  recordExcludedNodes,
  clearExcludedNodes,
  MigrationRefused,
};
