/**
 * Reads how this side of a `quorate move` stands, for the poolers that listen to this node: they lead clients to the side that
 * serves, and hold them while the sides change. The command asks for that by a row, since it has no other way to an old side.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { MoveNotes } from "../../core/messages/move_notes.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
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
import { troublesOfMove, untrustedMoveDatabase } from "./move_troubles.js";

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
