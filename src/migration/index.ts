/** All that `quorate move` does, for its command. */

import { turn } from "./cutover/cutover.js";
import { MoveRefused } from "./error.js";
import { finish } from "./finish.js";
import { check } from "./preflight/check.js";
import { forgetKept, keptNodes, noteKept } from "./replication/leader_tracking.js";
import { knownOldSide } from "./source_address.js";
import { start } from "./start.js";
import { progressOf } from "./status.js";

export const moveParts = {
  check,
  start,
  turn,
  finish,
  progressOf,
  knownOldSide,
  keptNodes,
  noteKept,
  forgetKept,
  MoveRefused,
};
