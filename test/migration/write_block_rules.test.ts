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
 * Model checks the write block: explores every interleaving of cutover commands, the guard in PostgreSQL and an
 * application. A command can crash at any point, which is modeled by taking no further step.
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
  /** The write block state of `from` when the command first read it. */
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
  /** @param other the write block state of the cluster that is to take over, read later. */
  readonly turnToEnter: (left: Access, other: Access) => number;
}

const RULES: Rules = { take, turnToEnter };

const ROWS_MAX = 3;
const other = (side: SideName): SideName => (side === "old" ? "new" : "old");

function withDoor(world: World, side: SideName, door: Access): World {
  return { ...world, [side]: { ...world[side], door } };
}

/** Executes one step of a command, in the same order as the cutover in src/migration. */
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
  // Other steps can interleave between the reads of the two clusters.
  if (command.at === "finishes" && seen !== null)
    return at({ at: "enters", knows: { ...knows, turn: rules.turnToEnter(seen, world[to].door) } });
  if (command.at === "shuts") return tries(from, "shut", knows, "brings");
  // Rows written later are not replicated, because replication ends with the decision.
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
    // An administrator ends the migration prematurely.
    const ended = rules.take(door, "end", { turn: door.turn, attempt: "end" });
    if (ended !== null) next.push(withDoor(world, side, ended));
    const back = rules.take(door, "takeBack", { turn: door.turn, attempt: door.attempt ?? "" });
    if (back !== null) next.push(withDoor(world, side, back));
  }
  return next;
}

const serves = ({ state }: Access) => state === "open" || state === "ended";

function wrongIn({ old, new: fresh, written }: World): string | null {
  if (serves(old.door) && serves(fresh.door)) return "both clusters accept writes";
  const all = (1 << written) - 1;
  for (const { door, rows } of [old, fresh])
    if (serves(door) && rows !== all) return "a cluster accepts writes but is missing an acknowledged row";
  return null;
}

/** @param enough a violation at which the search stops. @returns all violations found, and the number of states. */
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
  "at most one cluster accepts writes and no row is lost, with cutovers from $directions",
  ({ directions }) => {
    const { wrong, worlds } = explore(directions, RULES);
    expect(wrong).toEqual([]);
    expect(worlds).toBeGreaterThan(150);
  },
);

const [LOST, TWO] = ["a cluster accepts writes but is missing an acknowledged row", "both clusters accept writes"];

/** @param blind alters the actual state or the command's attempt so that the precondition of the step holds. */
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
    "the leave step ignores which attempt blocked writes",
    careless("leave", (door, knows) => [{ ...door, attempt: knows.attempt }, knows]),
    LOST,
  ],
  ["the leave step ignores that writes were unblocked", anyState("leave"), LOST],
  ["the rollback step ignores that the cluster has already left", anyState("takeBack"), TWO],
  ["the end step ignores that the cluster has already left", anyState("end"), TWO],
  [
    "the enter step ignores the cutover number",
    careless("enter", (door, knows) => [door, { ...knows, turn: door.turn }]),
    TWO,
  ],
  [
    "the cutover number is read from the cluster that takes over",
    { ...RULES, turnToEnter: (_, other) => other.turn },
    TWO,
  ],
];

test.each(BROKEN)("the model detects a violation if %s", (_, rules, harm) => {
  expect(explore(["old", "new", "old"], rules, harm).wrong).toContain(harm);
});
