/** The leader and two connections to it: one for streaming, one for durability probes and health checks. */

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

/** The cluster identity that a leader must match after a reconnect. */
export interface Known {
  readonly system: string;
  /** A primary on an older timeline is a former leader, even if it has not detected that yet. */
  readonly timeline: number;
}

/** Hints for permanent errors, by SQLSTATE. */
const LASTING: ReadonlyMap<string, string> = new Map([
  [WRONG_PASSWORD, "check the role name and its password in PGPASSWORD, ~/.pgpass or the connection URI"],
  ["3D000", "specify an existing database"],
  ["42501", "grant the role the REPLICATION attribute and the CONNECT privilege on the database"],
]);

const WHO = `
  select pg_catalog.pg_postmaster_start_time()::text as started, pg_catalog.pg_is_in_recovery()::text as follows,
         pg_catalog.current_setting('server_version_num') as version`;
type Who = { started: string; follows: string; version: string };

/**
 * Tries all nodes in parallel and returns the first leader to respond. @throws Error listing the failure of each node.
 */
export async function findLeader(addresses: readonly Address[], slot: string, known: Known | null): Promise<Leader> {
  let found = false;
  const tries = addresses.map(async (address) => {
    const leader = await ifLeader(address, slot, known);
    if (!found) {
      found = true;
      return leader;
    }
    leave(leader);
    throw new Error("another node responded first");
  });
  try {
    return await Promise.any(tries);
  } catch (error) {
    const reasons = error instanceof AggregateError ? error.errors : [error];
    const text = reasons.map((reason, i) => `${placeOf(addresses[i]?.uri ?? "")}: ${messageOf(reason)}`).join("; ");
    // After the first connection, the same errors may come from a follower that has not yet replayed a new role or
    // database.
    const lasting = known === null ? reasons.find((reason) => LASTING.has(codeOf(reason))) : undefined;
    if (lasting !== undefined)
      throw new FeedError("refused", `${messageOf(lasting)}. Hint: ${LASTING.get(codeOf(lasting))}.`);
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
    if (id === null || who === null) throw new Error("server did not identify itself");
    if (who.follows === "true") throw new Error("server is a standby");
    const timeline = Number(id.timeline);
    if (known !== null && id.systemid !== known.system) throw new Error("server belongs to another cluster");
    if (known !== null && timeline < known.timeline) throw new Error("server is a former leader on an older timeline");
    session = await connected(address, slot, "sql");
    // Behind a load balancer, the two connections may reach different nodes.
    if ((await firstRow<Who>(session, WHO))?.started !== who.started)
      throw new Error("leader changed while connecting");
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
