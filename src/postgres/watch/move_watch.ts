/**
 * Reads how this side of a `quorate move` stands, for the poolers that listen to this node: they lead clients to the side that
 * serves, and hold them while the sides change. The command asks for that by a row, since it has no other way to an old side.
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

/** Clients wait for what is read next. */
const NEAR_MS = 10;
const LEADER_MS = 250;
/** A follower only has to know it when it leads. */
const FOLLOWER_MS = 2_000;
/** People read it. */
const TELL_EVERY_MS = 60_000;
const NOT_TOLD = { of: "", atMs: Number.NEGATIVE_INFINITY };
const TRUSTED: MoveTrustRow = { untrusted: null, ready: true };

export class MoveWatch {
  private as: "leader" | "follower" = "follower";
  private watching = false;
  /** A session is lost whenever the door is shut, and when the move is over. */
  private failures = 0;
  /** What `status` was told of last, and when. */
  private told = NOT_TOLD;

  constructor(private readonly options: MoveWatchOptions) {}

  /** Returns at once, and goes on as long as a move concerns this cluster. */
  look(instance: Instance, as: "leader" | "follower"): void {
    const { moving, warn, ending } = this.options;
    this.as = as;
    if (this.watching || moving === undefined || ending.aborted) return;
    this.watching = true;
    this.watch(instance, moving)
      .catch((error: unknown) => {
        this.failures += 1;
        if (this.failures === 3 && !ending.aborted) warn("the notes of quorate move cannot be read", error);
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
        // Clients wait during a cutover, so the check is not repeated then.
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

  /** @returns whether the sides are about to change. */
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

/* What `quorate status` says of a move, on the side that serves or has left. One that follows has subscriptions, which tell. */

/** @param lastsS how long the other side may be away before it has missed too much of the log; null: for ever. */
export function troublesOfMove({ state, turn }: MoveNotes, lastsS: number | null): readonly Trouble[] {
  if (state === "left")
    return [
      {
        code: "moved_away",
        text: "the databases of this cluster have moved to another one, and quorate move end has let this one go",
        next: "stop it once no client needs its data",
      },
    ];
  if (state === "follows") return [];
  const lasts =
    lastsS === null ? "" : `. If that one is away, the log for it lasts ${roughly(lastsS)} at the usual rate`;
  // Each change adds one on both sides, and the old side has served first.
  const [text, next] =
    turn % 2 === 0
      ? ["databases move from this cluster to another one", "quorate move status, typed there, shows how far they are"]
      : [
          "databases have moved to this cluster, and can return to the one before",
          "quorate move back returns; quorate move end forgets the other cluster",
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

/** Rounded down so far that the same text stands for a while: each new one goes to all nodes. */
function roughly(seconds: number): string {
  if (seconds >= 60 * DAY_S) return "for months";
  if (seconds >= 2 * DAY_S) return `${Math.floor(seconds / DAY_S)} days`;
  if (seconds >= 2 * HOUR_S) return `${Math.floor(seconds / HOUR_S)} hours`;
  const minutes = Math.floor(seconds / (10 * MINUTE_S)) * 10;
  return minutes === 0 ? "less than 10 minutes" : `${minutes} minutes`;
}
