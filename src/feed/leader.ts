/** Finds the node that leads, and connects to it twice: one connection streams, the other one proves and looks. */

import type { Client } from "pg";
import { messageOf } from "../platform/errors.js";
import { FeedError } from "./feed_error.js";
import type { Address } from "./login.js";
import { connected, firstRow, hangUp, placeOf, WRONG_PASSWORD } from "./sessions.js";

export interface Leader {
  /** Host and port. */
  readonly place: string;
  readonly address: Address;
  readonly walsender: Client;
  readonly session: Client;
  readonly major: number;
  readonly system: string;
  readonly timeline: number;
}

/** What must not change while a feed runs. */
export interface Known {
  readonly system: string;
  /** A node on an older timeline does not lead any more, even if it has not noticed. */
  readonly timeline: number;
}

/** These do not pass by themselves, and what to do next. */
const LASTING: ReadonlyMap<string, string> = new Map([
  [WRONG_PASSWORD, "check the role, and its password in PGPASSWORD, ~/.pgpass or the address"],
  ["3D000", "name a database that exists"],
  ["42501", "give the role the attribute REPLICATION, and the right to connect to the database"],
]);

const WHO = `
  select pg_catalog.pg_postmaster_start_time()::text as started, pg_catalog.pg_is_in_recovery()::text as follows,
         pg_catalog.current_setting('server_version_num') as version`;
type Who = { started: string; follows: string; version: string };

/** The first leader that answers; silent nodes delay nothing. @throws Error that says what each node answered. */
export async function findLeader(addresses: readonly Address[], slot: string, known: Known | null): Promise<Leader> {
  let found = false;
  const tries = addresses.map(async (address) => {
    const leader = await ifLeader(address, slot, known);
    if (!found) {
      found = true;
      return leader;
    }
    leave(leader);
    throw new Error("another one was faster");
  });
  try {
    return await Promise.any(tries);
  } catch (error) {
    const reasons = error instanceof AggregateError ? error.errors : [error];
    const text = reasons.map((reason, i) => `${placeOf(addresses[i]?.uri ?? "")}: ${messageOf(reason)}`).join("; ");
    // Later the same may come from a follower that has not replayed a new role or database.
    const lasting = known === null ? reasons.find((reason) => LASTING.has(codeOf(reason))) : undefined;
    if (lasting !== undefined)
      throw new FeedError("refused", `${messageOf(lasting)}; next: ${LASTING.get(codeOf(lasting))}`);
    throw new Error(text);
  }
}

export function leave({ walsender, session }: Pick<Leader, "walsender" | "session">): void {
  hangUp(walsender);
  hangUp(session);
}

async function ifLeader(address: Address, slot: string, known: Known | null): Promise<Leader> {
  const walsender = await connected(address, slot, "walsender");
  let session: Client | null = null;
  try {
    const id = await firstRow<{ systemid: string; timeline: string }>(walsender, "IDENTIFY_SYSTEM");
    const who = await firstRow<Who>(walsender, WHO);
    if (id === null || who === null) throw new Error("it says nothing of itself");
    if (who.follows === "true") throw new Error("it follows");
    const timeline = Number(id.timeline);
    if (known !== null && id.systemid !== known.system) throw new Error("it belongs to another cluster");
    if (known !== null && timeline < known.timeline) throw new Error("it led before, and does not any more");
    session = await connected(address, slot, "sql");
    // Behind a load balancer two connections may lead to two nodes.
    if ((await firstRow<Who>(session, WHO))?.started !== who.started) throw new Error("the leader changes");
    const major = Math.floor(Number(who.version) / 10_000);
    return { place: placeOf(address.uri), address, walsender, session, major, system: id.systemid, timeline };
  } catch (error) {
    hangUp(walsender);
    if (session !== null) hangUp(session);
    throw error;
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
