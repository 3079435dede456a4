/** The operations behind `quorate move`. */

import type { Endpoint } from "./api.js";
import { cutover } from "./cutover/cutover.js";
import { cutoverWithoutSource } from "./cutover/source_lost.js";
import { MigrationRefused } from "./error.js";
import { finish } from "./finish.js";
import { check } from "./preflight/check.js";
import { clearExcludedNodes, excludedNodes, recordExcludedNodes } from "./replication/leader_tracking.js";
import { reusingSessions } from "./session_reuse.js";
import { start } from "./start.js";
import { migrationProgress } from "./status.js";
import { guardedSourceAddress } from "./upgrade.js";
import { lastVerified } from "./verify/history.js";
import { verify, verifyBeforeCutover } from "./verify/verify.js";
import { WaitReporter } from "./waits.js";

/** Makes the operation reuse its sessions on the endpoints that its arguments name. */
function command<Args extends unknown[], T>(
  operation: (...args: Args) => Promise<T>,
  endpointsOf: (...args: NoInfer<Args>) => readonly (Endpoint | null)[],
): (...args: Args) => Promise<T> {
  return (...args) => reusingSessions(endpointsOf(...args), () => operation(...args));
}

export const migration = {
  check: command(check, ({ source, target }) => [source, target]),
  start: command(start, ({ source, target }) => [source, target]),
  cutover: command(cutover, ({ from, to }) => [from, to]),
  cutoverWithoutSource: command(cutoverWithoutSource, ({ target }) => [target]),
  finish: command(finish, (serving, subscriber) => [serving, subscriber]),
  progressOf: command(migrationProgress, (source, target) => [source, target]),
  verify: command(verify, (source, target, _options) => [source, target]),
  // It runs within a cutover.
  verifyBeforeCutover,
  lastVerified,
  recordedSourceAddress: command(guardedSourceAddress, (target) => [target]),
  excludedNodes: command(excludedNodes, (target) => [target]),
  recordExcludedNodes,
  clearExcludedNodes,
  MigrationRefused,
  WaitReporter,
};
