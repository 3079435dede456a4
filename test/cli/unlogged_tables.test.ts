/** @module-tag wording */
import { expect, it } from "vitest";
import { tellOfUnlogged } from "../../src/cli/unlogged_tables.js";

it("says what a leader loses that stops leading, and is silent if that is nothing", () => {
  const said: string[] = [];
  const context = { stderr: { write: (text: string) => said.push(text) } } as never;
  const status = (tables: number | null) => ({ leader: "n1", nodes: [{ id: "n1", unlogged_tables: tables }] }) as never;
  for (const tables of [null, 0, 1, 7]) tellOfUnlogged(context, status(tables));
  expect(said).toEqual([
    "n1 has 1 unlogged table with rows, which will be gone: no other node has them\n",
    "n1 has 7 unlogged tables with rows, which will be gone: no other node has them\n",
  ]);
});
