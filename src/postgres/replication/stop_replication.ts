import type { ServerReport } from "../../core/messages/postgres.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { realHistoriesAbove } from "../data_directory/history_file.js";
import { newestTimeline } from "../data_directory/normalize.js";
import { hasPartialRecord, type WalEnd } from "../data_directory/partial_record.js";
import type { Instance } from "../server/instance.js";
import type { IdentifyConnection } from "./connection.js";
import { createPostgresControl, openLocalIdentifyConnection } from "./local_control.js";
import { finalPosition, type RevocationOptions, revoke } from "./revoke.js";
import { unreplayedPosition } from "./unreplayed.js";

export interface StopReplicationOptions extends Pick<RevocationOptions, "extraSettings" | "deadlineMs"> {
  readonly instance: Instance;
  /** Allows returning the position without waiting for replay that lags far behind. */
  readonly acceptsUnreplayed?: boolean;
}

export interface StoppedReplication {
  readonly position: Position;
  /** Set if replay has not reached the position. */
  readonly replayLsn?: Lsn;
  /** `synchronous_standby_names` as shown by a connection opened after `extraSettings` was loaded. */
  readonly names: string | null;
}

/** WAL past the position from which PostgreSQL would resume streaming. */
export type TrailingWal = Pick<
  Extract<ServerReport, { kind: "revoked" | "caught_up" }>,
  "partialRecord" | "emptyTimelines"
>;

/**
 * Stops replication and returns the final position. This needs a new connection, whose fork takes as long as all other
 * steps together, so it is opened at the earliest safe moment.
 */
export async function stopReplication(options: StopReplicationOptions): Promise<StoppedReplication> {
  const { instance, extraSettings, deadlineMs, acceptsUnreplayed } = options;
  const { session } = instance;
  const { dataDir } = instance.start;
  let opened: Promise<IdentifyConnection> | null = null;
  const open = () => {
    opened ??= openLocalIdentifyConnection(instance);
    return opened;
  };
  let names: string | null = null;
  const control = {
    ...createPostgresControl(instance),
    identify: async () => {
      const identity = await (await open()).identify();
      names = identity.names;
      return identity;
    },
  };
  try {
    // `identify` reports a connection failure.
    const reloaded = () => void open().catch(() => undefined);
    await revoke({ session, control, extraSettings: extraSettings ?? {}, deadlineMs, reloaded });
    const positionOptions = { session, control, dataDir, deadlineMs };
    const unreplayed = acceptsUnreplayed === true ? await unreplayedPosition(positionOptions) : null;
    const end = unreplayed ?? { position: await finalPosition(positionOptions) };
    return { ...end, names };
  } finally {
    void close(opened);
  }
}

export interface TrailingWalInspection {
  readonly beyond: TrailingWal;
  /**
   * A newer timeline has an unreplayed record, so the position is not final. Older minor releases can wait for a page
   * of the previous timeline instead of reading it. A restart replays the record.
   */
  readonly isUnread: boolean;
}

export async function inspectTrailingWal(end: WalEnd): Promise<TrailingWalInspection> {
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
async function close(opened: Promise<IdentifyConnection> | null): Promise<void> {
  await opened?.then((identifier) => identifier.close()).catch(() => undefined);
}
