import type { Lsn } from "../../core/log/lsn.js";
import type { Position } from "../../core/log/position.js";
import type { KeeperReport } from "../../core/messages/postgres.js";
import { realHistoriesAbove } from "../data_directory/history_file.js";
import { newestTimeline } from "../data_directory/normalize.js";
import { hasPartialRecord, type LogEnd } from "../data_directory/partial_record.js";
import type { Instance } from "../server/instance.js";
import type { Identifier } from "./connection.js";
import { controlOf, identifierOf } from "./connections.js";
import { finalPosition, type RevocationOptions, revoke } from "./revoke.js";
import { unreplayedPosition } from "./unreplayed.js";

export interface StandStillOptions extends Pick<RevocationOptions, "alongside" | "deadlineMs"> {
  readonly instance: Instance;
  /** Allows returning the position without waiting for replay that lags far behind. */
  readonly acceptsUnreplayed?: boolean;
}

export interface StoodStill {
  readonly position: Position;
  /** Set if replay has not reached the position. */
  readonly replayLsn?: Lsn;
  /** `synchronous_standby_names` as shown by a connection opened after `alongside` was loaded. */
  readonly names: string | null;
}

/** WAL past the position from which PostgreSQL would resume streaming. */
export type Beyond = Pick<Extract<KeeperReport, { kind: "revoked" | "caught_up" }>, "partialRecord" | "emptyTimelines">;

/**
 * Stops replication and returns the final position. This needs a new connection, whose fork takes as long as all other
 * steps together, so it is opened at the earliest safe moment.
 */
export async function standStill(options: StandStillOptions): Promise<StoodStill> {
  const { instance, alongside, deadlineMs, acceptsUnreplayed } = options;
  const { session } = instance;
  const { dataDir } = instance.start;
  let opened: Promise<Identifier> | null = null;
  const open = () => {
    opened ??= identifierOf(instance);
    return opened;
  };
  let names: string | null = null;
  const control = {
    ...controlOf(instance),
    identify: async () => {
      const identity = await (await open()).identify();
      names = identity.names;
      return identity;
    },
  };
  try {
    // `identify` reports a connection failure.
    const reloaded = () => void open().catch(() => undefined);
    await revoke({ session, control, alongside: alongside ?? {}, deadlineMs, reloaded });
    const asked = { session, control, dataDir, deadlineMs };
    const unreplayed = acceptsUnreplayed === true ? await unreplayedPosition(asked) : null;
    const end = unreplayed ?? { position: await finalPosition(asked) };
    return { ...end, names };
  } finally {
    void close(opened);
  }
}

export interface LookedBeyond {
  readonly beyond: Beyond;
  /**
   * A newer timeline has an unreplayed record, so the position is not final. Older minor releases can wait for a page
   * of the previous timeline instead of reading it. A restart replays the record.
   */
  readonly isUnread: boolean;
}

export async function lookBeyond(end: LogEnd): Promise<LookedBeyond> {
  const { timeline } = end.position;
  const [partialRecord, emptyTimelines] = await Promise.all([
    hasPartialRecord(end),
    realHistoriesAbove(end.dataDir, timeline),
  ]);
  const part = partialRecord ? { partialRecord } : {};
  if (emptyTimelines.length === 0) return { beyond: part, isUnread: false };
  return { beyond: { ...part, emptyTimelines }, isUnread: (await newestTimeline(end.dataDir, timeline)) > timeline };
}

/** Closes the connection in the background, so that it does not delay the result. */
async function close(opened: Promise<Identifier> | null): Promise<void> {
  await opened?.then((identifier) => identifier.close()).catch(() => undefined);
}
