import { expect, test } from "vitest";
import {
  type Access,
  type Attempt,
  STEPS,
  type StepName,
  turnToEnter,
} from "../../../../../src/features/migration/decide.js";
import { applyStep } from "../../../../support/migration_steps.js";

/**
 * Model checks the write block: explores every interleaving of cutover commands, the guard in PostgreSQL and an
 * application. A command can crash at any point, which is modeled by taking no further step.
 */

type ClusterName = "old" | "new";

interface ClusterState {
  readonly writeBlock: Access;
  /** One bit for each acknowledged row. */
  readonly rows: number;
}

interface Command {
  readonly from: ClusterName;
  readonly at: "reads" | "finishes" | "blocks" | "brings" | "leaves" | "enters" | "ended";
  readonly knows: Attempt;
  /** The write block state of `from` when the command first read it. */
  readonly seen: Access | null;
}

interface ModelState {
  readonly old: ClusterState;
  readonly new: ClusterState;
  readonly commands: readonly Command[];
  readonly written: number;
}

interface Rules {
  readonly take: typeof applyStep;
  /** @param other the write block state of the cluster that is to take over, read later. */
  readonly turnToEnter: (left: Access, other: Access) => number;
}

const RULES: Rules = { take: applyStep, turnToEnter };

const ROWS_MAX = 3;
const other = (clusterName: ClusterName): ClusterName => (clusterName === "old" ? "new" : "old");

function withWriteBlock(model: ModelState, clusterName: ClusterName, writeBlock: Access): ModelState {
  return { ...model, [clusterName]: { ...model[clusterName], writeBlock } };
}

/** Executes one step of a command, in the same order as the cutover in src/features/migration. */
function stepCommand(model: ModelState, i: number, rules: Rules): ModelState {
  const command = model.commands[i];
  if (command === undefined || command.at === "ended") return model;
  const { from, knows, seen } = command;
  const to = other(from);
  const at = (next: Partial<Command>, changed = model): ModelState => ({
    ...changed,
    commands: changed.commands.map((one, j) => (j === i ? { ...one, ...next } : one)),
  });
  const tryStep = (clusterName: ClusterName, name: StepName, what: Attempt, next: Command["at"]): ModelState => {
    const writeBlock = rules.take(model[clusterName].writeBlock, name, what);
    return writeBlock === null ? at({ at: "ended" }) : at({ at: next }, withWriteBlock(model, clusterName, writeBlock));
  };
  if (command.at === "reads") {
    const left = model[from].writeBlock;
    if (left.state === "shut") {
      const writeBlock = rules.take(left, "unblock", { turn: left.turn, attempt: left.attempt ?? "" });
      return writeBlock === null ? model : withWriteBlock(model, from, writeBlock);
    }
    const decided = left.state === "follows" && left.turn > 0;
    const next = left.state === "open" ? "blocks" : decided ? "finishes" : "ended";
    return at({ at: next, knows: { turn: left.turn, attempt: `${i}` }, seen: left });
  }
  // Other steps can interleave between the reads of the two clusters.
  if (command.at === "finishes" && seen !== null)
    return at({ at: "enters", knows: { ...knows, turn: rules.turnToEnter(seen, model[to].writeBlock) } });
  if (command.at === "blocks") return tryStep(from, "block", knows, "brings");
  // Rows written later are not replicated, because replication ends with the decision.
  if (command.at === "brings")
    return at({ at: "leaves" }, { ...model, [to]: { ...model[to], rows: model[to].rows | model[from].rows } });
  if (command.at === "leaves") return tryStep(from, "leave", knows, "enters");
  return tryStep(to, "enter", knows, "ended");
}

function successors(model: ModelState, rules: Rules): readonly ModelState[] {
  const next = model.commands.map((_, i) => stepCommand(model, i, rules));
  for (const clusterName of ["old", "new"] as const) {
    const { writeBlock, rows } = model[clusterName];
    if (serves(writeBlock) && model.written < ROWS_MAX)
      next.push({
        ...model,
        [clusterName]: { writeBlock, rows: rows | (1 << model.written) },
        written: model.written + 1,
      });
    // An administrator ends the migration prematurely.
    const ended = rules.take(writeBlock, "end", { turn: writeBlock.turn, attempt: "end" });
    if (ended !== null) next.push(withWriteBlock(model, clusterName, ended));
    const back = rules.take(writeBlock, "unblock", { turn: writeBlock.turn, attempt: writeBlock.attempt ?? "" });
    if (back !== null) next.push(withWriteBlock(model, clusterName, back));
  }
  return next;
}

const serves = ({ state }: Access) => state === "open" || state === "ended";

function findViolation({ old, new: fresh, written }: ModelState): string | null {
  if (serves(old.writeBlock) && serves(fresh.writeBlock)) return "both clusters accept writes";
  const all = (1 << written) - 1;
  for (const { writeBlock, rows } of [old, fresh])
    if (serves(writeBlock) && rows !== all) return "a cluster accepts writes but is missing an acknowledged row";
  return null;
}

/** @param stopAt a violation at which the search stops. @returns all violations found, and the number of states. */
function explore(directions: readonly ClusterName[], rules: Rules, stopAt = "") {
  const reads = { at: "reads", knows: { turn: 0, attempt: "" }, seen: null } as const;
  const first: ModelState = {
    old: { writeBlock: { state: "open", turn: 0, attempt: null }, rows: 0 },
    new: { writeBlock: { state: "follows", turn: 0, attempt: null }, rows: 0 },
    commands: directions.map((from) => ({ from, ...reads })),
    written: 0,
  };
  const visited = new Set([JSON.stringify(first)]);
  const open = [first];
  const violations = new Set<string>();
  for (let model = open.pop(); model !== undefined && !violations.has(stopAt); model = open.pop()) {
    const violation = findViolation(model);
    if (violation !== null) violations.add(violation);
    for (const next of successors(model, rules)) {
      const key = JSON.stringify(next);
      if (visited.has(key)) continue;
      visited.add(key);
      open.push(next);
    }
  }
  return { violations: [...violations], stateCount: visited.size };
}

const COMMANDS: readonly (readonly ClusterName[])[] = [
  ["old", "old"],
  ["old", "new"],
  ["old", "new", "old"],
];

test.each(COMMANDS.map((directions) => ({ directions })))(
  "at most one cluster accepts writes and no row is lost, with cutovers from $directions",
  ({ directions }) => {
    const { violations, stateCount } = explore(directions, RULES);
    expect(violations).toEqual([]);
    expect(stateCount).toBeGreaterThan(150);
  },
);

const [DATA_LOSS, SPLIT_BRAIN] = [
  "a cluster accepts writes but is missing an acknowledged row",
  "both clusters accept writes",
];

/** @param bypass alters the actual state or the command's attempt so that the precondition of the step holds. */
function withFaultyStep(
  name: StepName,
  bypass: (writeBlock: Access, knows: Attempt) => readonly [Access, Attempt],
): Rules {
  const changed: Rules["take"] = (writeBlock, step, knows) => {
    const [seen, known] = step === name ? bypass(writeBlock, knows) : [writeBlock, knows];
    return applyStep(seen, step, known);
  };
  return { ...RULES, take: changed };
}
const anyState = (name: StepName) =>
  withFaultyStep(name, (writeBlock, knows) => [
    { ...writeBlock, state: STEPS[name].before, attempt: writeBlock.attempt ?? knows.attempt },
    knows,
  ]);

const MUTANTS: readonly (readonly [string, Rules, string])[] = [
  [
    "the leave step ignores which attempt blocked writes",
    withFaultyStep("leave", (writeBlock, knows) => [{ ...writeBlock, attempt: knows.attempt }, knows]),
    DATA_LOSS,
  ],
  ["the leave step ignores that writes were unblocked", anyState("leave"), DATA_LOSS],
  ["the rollback step ignores that the cluster has already left", anyState("unblock"), SPLIT_BRAIN],
  ["the end step ignores that the cluster has already left", anyState("end"), SPLIT_BRAIN],
  [
    "the enter step ignores the cutover number",
    withFaultyStep("enter", (writeBlock, knows) => [writeBlock, { ...knows, turn: writeBlock.turn }]),
    SPLIT_BRAIN,
  ],
  [
    "the cutover number is read from the cluster that takes over",
    { ...RULES, turnToEnter: (_, other) => other.turn },
    SPLIT_BRAIN,
  ],
];

test.each(MUTANTS)("the model detects a violation if %s", (_, rules, expectedViolation) => {
  expect(explore(["old", "new", "old"], rules, expectedViolation).violations).toContain(expectedViolation);
});
