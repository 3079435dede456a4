/** The operations behind `quorate migrate`. */

import type { Endpoint } from "./schema.js";
import { cutover } from "./service/cutover/cutover.js";
import { cutoverWithoutSource } from "./service/cutover/source_lost.js";
import { finish } from "./service/finish.js";
import { check } from "./service/preflight/check.js";
import { clearExcludedNodes, excludedNodes, recordExcludedNodes } from "./service/replication/leader_tracking.js";
import { reusingSessions } from "./service/session_reuse.js";
import { start } from "./service/start.js";
import { migrationProgress } from "./service/status.js";
import { guardedSourceAddress } from "./service/upgrade.js";
import { lastVerified } from "./service/verify/history.js";
import { verify, verifyBeforeCutover } from "./service/verify/verify.js";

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
};
