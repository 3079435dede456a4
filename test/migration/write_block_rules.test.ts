import { expect, test } from "vitest";
import {
  type Access,
  type Attempt,
  STEPS,
  type StepName,
  take,
  turnToEnter,
} from "../../src/migration/cutover/write_block_rules.js";

/**
 * All that two commands, the guard in Postgres and an application can do in any order, with a command that dies at any point: it
 * merely takes no further step.
 */

type SideName = "old" | "new";

interface Side {
  readonly door: Access;
  /** One bit for each acknowledged row. */
  readonly rows: number;
}

interface Command {
  readonly from: SideName;
  readonly at: "reads" | "finishes" | "shuts" | "brings" | "leaves" | "enters" | "ended";
  readonly knows: Attempt;
  /** The door of `from`, at its first look. */
  readonly seen: Access | null;
}

interface World {
  readonly old: Side;
  readonly new: Side;
  readonly commands: readonly Command[];
  readonly written: number;
}

interface Rules {
  readonly take: typeof take;
  /** @param other the door of the side that is to enter, at a later look. */
  readonly turnToEnter: (left: Access, other: Access) => number;
}

const RULES: Rules = { take, turnToEnter };

const ROWS_MAX = 3;
const other = (side: SideName): SideName => (side === "old" ? "new" : "old");

function withDoor(world: World, side: SideName, door: Access): World {
  return { ...world, [side]: { ...world[side], door } };
}

/** One step of a command, as src/move/turn.ts takes them. */
function goOn(world: World, i: number, rules: Rules): World {
  const command = world.commands[i];
  if (command === undefined || command.at === "ended") return world;
  const { from, knows, seen } = command;
  const to = other(from);
  const at = (next: Partial<Command>, changed = world): World => ({
    ...changed,
    commands: changed.commands.map((one, j) => (j === i ? { ...one, ...next } : one)),
  });
  const tries = (side: SideName, name: StepName, what: Attempt, next: Command["at"]): World => {
    const door = rules.take(world[side].door, name, what);
    return door === null ? at({ at: "ended" }) : at({ at: next }, withDoor(world, side, door));
  };
  if (command.at === "reads") {
    const left = world[from].door;
    if (left.state === "shut") {
      const door = rules.take(left, "takeBack", { turn: left.turn, attempt: left.attempt ?? "" });
      return door === null ? world : withDoor(world, from, door);
    }
    const decided = left.state === "follows" && left.turn > 0;
    const next = left.state === "open" ? "shuts" : decided ? "finishes" : "ended";
    return at({ at: next, knows: { turn: left.turn, attempt: `${i}` }, seen: left });
  }
  // Anything may happen between the looks at the two sides.
  if (command.at === "finishes" && seen !== null)
    return at({ at: "enters", knows: { ...knows, turn: rules.turnToEnter(seen, world[to].door) } });
  if (command.at === "shuts") return tries(from, "shut", knows, "brings");
  // Rows that come later are not brought: the replication ends with the decision.
  if (command.at === "brings")
    return at({ at: "leaves" }, { ...world, [to]: { ...world[to], rows: world[to].rows | world[from].rows } });
  if (command.at === "leaves") return tries(from, "leave", knows, "enters");
  return tries(to, "enter", knows, "ended");
}

function nextOf(world: World, rules: Rules): readonly World[] {
  const next = world.commands.map((_, i) => goOn(world, i, rules));
  for (const side of ["old", "new"] as const) {
    const { door, rows } = world[side];
    if (serves(door) && world.written < ROWS_MAX)
      next.push({
        ...world,
        [side]: { door, rows: rows | (1 << world.written) },
        written: world.written + 1,
      });
    // An administrator who is in a hurry forgets the move.
    const ended = rules.take(door, "end", { turn: door.turn, attempt: "end" });
    if (ended !== null) next.push(withDoor(world, side, ended));
    const back = rules.take(door, "takeBack", { turn: door.turn, attempt: door.attempt ?? "" });
    if (back !== null) next.push(withDoor(world, side, back));
  }
  return next;
}

const serves = ({ state }: Access) => state === "open" || state === "ended";

function wrongIn({ old, new: fresh, written }: World): string | null {
  if (serves(old.door) && serves(fresh.door)) return "both sides take writes";
  const all = (1 << written) - 1;
  for (const { door, rows } of [old, fresh])
    if (serves(door) && rows !== all) return "a side serves, and lacks an acknowledged row";
  return null;
}

/** @param enough a harm at which it stops. @returns what went wrong anywhere, and how many worlds there are. */
function explore(directions: readonly SideName[], rules: Rules, enough = "") {
  const reads = { at: "reads", knows: { turn: 0, attempt: "" }, seen: null } as const;
  const first: World = {
    old: { door: { state: "open", turn: 0, attempt: null }, rows: 0 },
    new: { door: { state: "follows", turn: 0, attempt: null }, rows: 0 },
    commands: directions.map((from) => ({ from, ...reads })),
    written: 0,
  };
  const seen = new Set([JSON.stringify(first)]);
  const open = [first];
  const wrong = new Set<string>();
  for (let world = open.pop(); world !== undefined && !wrong.has(enough); world = open.pop()) {
    const found = wrongIn(world);
    if (found !== null) wrong.add(found);
    for (const next of nextOf(world, rules)) {
      const key = JSON.stringify(next);
      if (seen.has(key)) continue;
      seen.add(key);
      open.push(next);
    }
  }
  return { wrong: [...wrong], worlds: seen.size };
}

const COMMANDS: readonly (readonly SideName[])[] = [
  ["old", "old"],
  ["old", "new"],
  ["old", "new", "old"],
];

test.each(COMMANDS.map((directions) => ({ directions })))(
  "never two open doors, and no row is lost: $directions leave",
  ({ directions }) => {
    const { wrong, worlds } = explore(directions, RULES);
    expect(wrong).toEqual([]);
    expect(worlds).toBeGreaterThan(150);
  },
);

const [LOST, TWO] = ["a side serves, and lacks an acknowledged row", "both sides take writes"];

/** @param blind makes of the real door and of what is known something that fits. */
function careless(name: StepName, blind: (door: Access, knows: Attempt) => readonly [Access, Attempt]): Rules {
  const changed: Rules["take"] = (door, step, knows) => {
    const [seen, known] = step === name ? blind(door, knows) : [door, knows];
    return take(seen, step, known);
  };
  return { ...RULES, take: changed };
}
const anyState = (name: StepName) =>
  careless(name, (door, knows) => [
    { ...door, state: STEPS[name].before, attempt: door.attempt ?? knows.attempt },
    knows,
  ]);

const BROKEN: readonly (readonly [string, Rules, string])[] = [
  [
    "leaving asks not who shut the door",
    careless("leave", (door, knows) => [{ ...door, attempt: knows.attempt }, knows]),
    LOST,
  ],
  ["leaving does not see that the door is open again", anyState("leave"), LOST],
  ["taking back does not see that the side has left", anyState("takeBack"), TWO],
  ["ending does not see that the side has left", anyState("end"), TWO],
  ["entering forgets the turn", careless("enter", (door, knows) => [door, { ...knows, turn: door.turn }]), TWO],
  ["the side that enters is asked for its turn", { ...RULES, turnToEnter: (_, other) => other.turn }, TWO],
];

test.each(BROKEN)("the model notices if %s", (_, rules, harm) => {
  expect(explore(["old", "new", "old"], rules, harm).wrong).toContain(harm);
});
