/** The status of a node. */
import {
  type Blocked,
  NEVER_PAUSED,
  type NodeStatus,
  type Pause,
  type PostgresState,
  type WitnessLog,
} from "../../core/messages/nodes.js";
import type { Room } from "../../core/messages/room.js";
import { isPlainName } from "../../core/ruleset/node_names.js";
import { EDGE_LIMITS } from "./edge_limits.js";
import { change, enforced, facts, heldSettings, pendingSettings, troubles, unadopted } from "./facts.js";
import {
  bytes,
  checked,
  count,
  enumOf,
  exact,
  flag,
  large,
  lsn,
  ms,
  name,
  nodeId,
  position,
  systemIdentifier,
  term,
  text,
  token,
} from "./kinds.js";
import { leaseAsk, leaseGrant, move, namesOf, promises, seenOf } from "./memory.js";
import { records } from "./rules.js";
import { arranged, at, listOf, message, orAbsent, orEmpty, orNull, unlessZero } from "./table.js";

const role = enumOf<NodeStatus["role"]>({ leader: 1, follower: 2, none: 3 });

const postgres = enumOf<PostgresState>({
  running: 1,
  starting: 2,
  stopped: 3,
  cloning: 4,
  rewinding: 5,
  failed: 6,
});

const blocked = message<Blocked>({
  code: at(1, name),
  reason: at(2, text),
  missing: namesOf(3, true),
  "+missing": namesOf(5, false),
  nextStep: at(4, text),
});

const room = message<Room>({ freeBytes: at(1, bytes), lacking: at(2, flag) });

const changes = checked(large, (value) =>
  value <= BigInt(Number.MAX_SAFE_INTEGER) ? undefined : `${value} counts no changes`,
);

/** Nobody, before the first order. */
const somebody = { ...nodeId, absent: () => "" };

/** The name of who took the order stands in `more_by` if earlier versions would refuse it. */
export const pause = arranged(
  message<{ readonly paused: boolean; readonly number: bigint; readonly by: string; readonly moreBy: string }>({
    paused: at(1, flag),
    number: at(2, changes),
    by: at(3, somebody),
    moreBy: at(4, somebody, "by"),
  }),
  ({ paused, number, by }: Pause) => {
    const plain = by === "" || isPlainName(by);
    return { paused, number: BigInt(number), by: plain ? by : "", moreBy: plain ? "" : by };
  },
  ({ paused, number, by, moreBy }) => ({ paused, number: Number(number), by: by === "" ? moreBy : by }),
);

/** `WatchUpdate.status`, and the fields of the leases in it: `last_status.ts` looks for them. */
export const STATUS = 2;
export const ASK = 26;
export const GRANT = 27;

export const status = message<NodeStatus>({
  node: at(1, nodeId),
  incarnation: at(2, token),
  sidecarStart: at(3, token, "boot"),
  systemIdentifier: orNull(4, systemIdentifier),
  initial: at(5, exact(EDGE_LIMITS.initialChars)),
  promise: at(6, term),
  role: at(7, role),
  term: at(8, term),
  leader: orNull(9, nodeId),
  established: at(10, flag),
  streaming: at(11, flag),
  position: at(12, position),
  rulesets: records(13),
  voter: at(14, flag),
  whyNot: orNull(15, text),
  postgres: at(16, postgres),
  suspects: at(17, term),
  electing: at(18, term),
  flushLsn: orNull(19, lsn),
  replayLsn: orNull(20, lsn),
  quorumLsn: orNull(21, lsn),
  blocked: orNull(22, blocked),
  facts: at(23, facts),
  ledUntil: at(24, term),
  fencedUntil: at(25, term),
  leaseAsk: orNull(ASK, leaseAsk),
  leaseGrant: orNull(GRANT, leaseGrant),
  promises: promises(28),
  seen: seenOf(29, true),
  backWithinMs: at(30, ms, "away_ms"),
  // Versions without these orders send none.
  pause: { ...at(31, pause), absent: () => NEVER_PAUSED },
  awaitsMs: at(34, ms),
  change: orNull(40, change),
  enforced: orNull(41, enforced),
  checkpointed: at(33, flag),
  settings: pendingSettings(50),
  "+settings": heldSettings(51),
  troubles: troubles(52),
  unloggedTables: at(53, count),
  room: orAbsent(54, room),
  unreached: orEmpty(listOf(55, nodeId, EDGE_LIMITS.members)),
  "+seen": seenOf(60, false),
  moved: orAbsent(72, move),
  leftWhy: orAbsent(73, text),
  takesAnyName: unlessZero(61, flag),
  takesAnyRules: unlessZero(62, flag),
  knowsGivenUp: unlessZero(63, flag),
  knowsWitnesses: unlessZero(65, flag),
  witness: orAbsent(74, message<WitnessLog>({ from: orNull(1, lsn) })),
  receiverBusy: unlessZero(64, flag),
  cannotConnect: unlessZero(66, flag),
  cannotFlush: unlessZero(67, flag),
  unadopted: orAbsent(70, unadopted),
});
