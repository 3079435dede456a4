/** What `quorate status` says of a move, on the side that serves or has left. One that follows has subscriptions, which tell. */
import type { MoveNotes } from "../../core/messages/move_notes.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";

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

export function untrustedMoveDatabase(reason: string): Trouble {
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
