import { expect, it } from "vitest";
import { TroubleBoard } from "../../src/runtime/trouble_board.js";

const OLD = { code: "old", text: "a password expired", next: "set a new one" };
const FULL = { code: "full", text: "the archive lacks 3 files", next: "look at archive_command" };

it("publishes the problems of all sources, only when they change", () => {
  const told: unknown[] = [];
  const board = new TroubleBoard();
  board.tell("roles", [OLD]);
  board.connect(({ troubles }) => told.push(troubles));
  board.tell("archive", [FULL]);
  board.tell("archive", [FULL]);
  board.tell("slots", []);
  board.tell("roles", []);
  board.tell("archive", []);
  expect(told).toEqual([[OLD], [FULL, OLD], [FULL], []]);
});

it("publishes nothing while there are no problems", () => {
  const told: unknown[] = [];
  const board = new TroubleBoard();
  board.connect(({ troubles }) => told.push(troubles));
  expect(told).toEqual([]);
});
