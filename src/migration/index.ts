/** The operations behind `quorate move`. */

import { cutover } from "./cutover/cutover.js";
import { cutoverWithoutSource } from "./cutover/source_lost.js";
import { MigrationRefused } from "./error.js";
import { finish } from "./finish.js";
import { check } from "./preflight/check.js";
import { clearExcludedNodes, excludedNodes, recordExcludedNodes } from "./replication/leader_tracking.js";
import { start } from "./start.js";
import { migrationProgress } from "./status.js";
import { guardedSourceAddress } from "./upgrade.js";
import { lastVerified } from "./verify/history.js";
import { verify, verifyBeforeCutover } from "./verify/verify.js";
import { WaitReporter } from "./waits.js";

export const migration = {
  check,
  start,
  cutover,
  cutoverWithoutSource,
  finish,
  progressOf: migrationProgress,
  verify,
  verifyBeforeCutover,
  lastVerified,
  recordedSourceAddress: guardedSourceAddress,
  excludedNodes,
  recordExcludedNodes,
  clearExcludedNodes,
  MigrationRefused,
  WaitReporter,
};
