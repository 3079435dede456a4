/**
 * Polls this cluster's migration state for the poolers subscribed to this node. They route clients to the active
 * cluster and pause them during a cutover. `quorate move` requests the pause through a table row, since it has only SQL
 * access to the source.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { MoveNotes, Trouble } from "../../core/messages/postgres_facts.js";
import type { Instance } from "../server/instance.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import {
  MOVE_DATABASE,
  MOVE_LOG_LASTS,
  MOVE_NOTES,
  MOVE_OWNER,
  MOVE_TRUST,
  type MoveNotesRow,
  type MoveOwnerRow,
  type MoveTrustRow,
  SAY_OF_CLIENTS,
} from "../sql/move_notes.js";

interface MoveWatchOptions {
  readonly moving?: (notes: MoveNotes | null) => string | null;
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
  readonly ending: AbortSignal;
}

/** Poll interval during a cutover, when clients are waiting. */
const NEAR_MS = 10;
const LEADER_MS = 250;
/** A follower needs the state only once it becomes leader. */
const FOLLOWER_MS = 2_000;
/** Refresh interval of the text in `quorate status`. */
const TELL_EVERY_MS = 60_000;
const NOT_TOLD = { of: "", atMs: Number.NEGATIVE_INFINITY };
const TRUSTED: MoveTrustRow = { untrusted: null, ready: true };

export class MoveWatch {
  private as: "leader" | "follower" = "follower";
  private watching = false;
  /** The session is lost whenever client access is closed, and when the migration ends. */
  private failures = 0;
  /** The state last reported for `quorate status`, and when. */
  private told = NOT_TOLD;

  constructor(private readonly options: MoveWatchOptions) {}

  /** Starts polling in the background, for as long as this cluster takes part in a migration. */
  look(instance: Instance, as: "leader" | "follower"): void {
    const { moving, warn, ending } = this.options;
    this.as = as;
    if (this.watching || moving === undefined || ending.aborted) return;
    this.watching = true;
    this.watch(instance, moving)
      .catch((error: unknown) => {
        this.failures += 1;
        if (this.failures === 3 && !ending.aborted) warn("could not read the migration state", error);
      })
      .finally(() => {
        this.watching = false;
      });
  }

  private async watch(instance: Instance, tell: (notes: MoveNotes | null) => string | null): Promise<void> {
    const { ending: signal } = this.options;
    const ignore = (reason: string | null) => {
      this.told = NOT_TOLD;
      this.options.troubles("move", reason === null || this.as === "follower" ? [] : [untrustedMoveDatabase(reason)]);
      tell(null);
    };
    const [found] = await instance.observer.query<MoveOwnerRow>(MOVE_OWNER);
    if (found === undefined) return ignore(null);
    const { owner, superuser, replication } = found;
    // A role that cannot replicate cannot have started a migration.
    if (!superuser && !replication)
      return ignore(`its owner ${JSON.stringify(owner)} is neither a superuser nor a replication role`);
    // The owner can redefine the tables at any time, so the session must have no privileges that the owner lacks.
    const how = { database: MOVE_DATABASE, synchronousCommit: "local" } as const;
    const session = await (superuser ? instance.entrance.open(how) : instance.entrance.openUnprivileged(owner, how));
    try {
      let near = false;
      while (!signal.aborted) {
        // Skip the check during a cutover, when clients are waiting.
        const trust: MoveTrustRow = near ? TRUSTED : await oneRow<MoveTrustRow>(session, MOVE_TRUST);
        if (trust.untrusted !== null) return ignore(trust.untrusted);
        near = trust.ready && (await this.read(session, tell));
        this.failures = 0;
        await delay(near ? NEAR_MS : this.as === "leader" ? LEADER_MS : FOLLOWER_MS, undefined, { signal });
      }
    } finally {
      await session.close();
    }
  }

  /** @returns whether a cutover is imminent. */
  private async read(session: Session, tell: (notes: MoveNotes | null) => string | null): Promise<boolean> {
    const [row] = await session.query<MoveNotesRow>(MOVE_NOTES);
    if (row === undefined) return false;
    const { state, turn, attempt: wish, said, near } = row;
    const notes = { state, turn, wish, near };
    const answer = tell(notes);
    if (answer !== null && answer !== said && this.as === "leader") await session.query(SAY_OF_CLIENTS, [answer, wish]);
    if (!near) await this.tellPeople(session, notes);
    return near;
  }

  private async tellPeople(session: Session, notes: MoveNotes): Promise<void> {
    const of = `${this.as} ${notes.state} ${notes.turn}`;
    const nowMs = performance.now();
    if (of === this.told.of && nowMs - this.told.atMs < TELL_EVERY_MS) return;
    this.told = { of, atMs: nowMs };
    if (this.as === "follower") return this.options.troubles("move", []);
    const [log] = await session.query<{ seconds: number | null }>(MOVE_LOG_LASTS);
    this.options.troubles("move", troublesOfMove(notes, log?.seconds ?? null));
  }
}

/**
 * Migration notices for `quorate status`. A cluster that is replicating is reported through its subscriptions instead.
 */

/** @param lastsS the subscriber outage in seconds that the retained WAL covers, or null if unlimited. */
export function troublesOfMove({ state, turn }: MoveNotes, lastsS: number | null): readonly Trouble[] {
  if (state === "left")
    return [
      {
        code: "moved_away",
        text: "this cluster's databases were migrated to another cluster, and quorate move end has detached this one",
        next: "stop this cluster once no client needs its data",
      },
    ];
  if (state === "follows") return [];
  const lasts =
    lastsS === null
      ? ""
      : `. At the average write rate, the retained WAL covers a subscriber outage of ${roughly(lastsS)}`;
  // Each cutover increments `turn` on both clusters, and the source is active first.
  const [text, next] =
    turn % 2 === 0
      ? [
          "databases are being migrated from this cluster to another one",
          "run quorate move status on the target cluster to see the progress",
        ]
      : [
          "databases have been migrated to this cluster, and a rollback to the source is still possible",
          "run quorate move back to roll back, or quorate move end to detach the source cluster",
        ];
  return [{ code: "move_under_way", text: `${text}${lasts}`, next }];
}

function untrustedMoveDatabase(reason: string): Trouble {
  return {
    code: "move_database_untrusted",
    text: `ignoring database quorate_move: ${reason}`,
    next: "rename or drop the database; the name is reserved for quorate move",
  };
}

const MINUTE_S = 60;
const HOUR_S = 60 * MINUTE_S;
const DAY_S = 24 * HOUR_S;

/** Rounds down coarsely so that the text rarely changes, since every change is sent to all nodes. */
function roughly(seconds: number): string {
  if (seconds >= 60 * DAY_S) return "months";
  if (seconds >= 2 * DAY_S) return `${Math.floor(seconds / DAY_S)} days`;
  if (seconds >= 2 * HOUR_S) return `${Math.floor(seconds / HOUR_S)} hours`;
  const minutes = Math.floor(seconds / (10 * MINUTE_S)) * 10;
  return minutes === 0 ? "less than 10 minutes" : `${minutes} minutes`;
}
