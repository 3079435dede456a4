import { readFileSync, writeFileSync } from "node:fs";
import * as z from "zod";

/**
 * The kinds of kill, weakest first. `trace`: events or fields differ from the script's. `assertion`: an assertion in the
 * core or a precondition of a model failed. `invariant`: a cluster-wide check failed.
 */
export const KILLS = ["trace", "assertion", "invariant"] as const;
export type Kill = (typeof KILLS)[number];
export type Result = Kill | "survived" | "crashed" | "hung";
/** By mutant name. */
export type ExpectedKills = Readonly<Record<string, Kill>>;

const FILE = new URL("expected_kills.json", import.meta.url);

export function isKill(result: Result): result is Kill {
  return KILLS.some((kill) => kill === result);
}

export function readExpectedKills(): ExpectedKills {
  return z.record(z.string(), z.enum(KILLS)).parse(JSON.parse(readFileSync(FILE, "utf8")));
}

export function writeExpectedKills(kills: ExpectedKills): void {
  writeFileSync(FILE, `${JSON.stringify(kills, Object.keys(kills).sort(), 2)}\n`);
}

/** Records a new or stronger kill. Accepting a weaker one requires an edit by hand. */
export function withKill(kills: ExpectedKills, name: string, result: Result): ExpectedKills {
  const before = kills[name];
  if (!isKill(result) || (before !== undefined && KILLS.indexOf(before) > KILLS.indexOf(result))) return kills;
  return { ...kills, [name]: result };
}
