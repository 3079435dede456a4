/**
 * Finds the sessions of clients in the process table. A connection that has not sent its startup packet yet is in no
 * view of Postgres, and would be let in later: docs/development/postgres.md#trap-20
 */
import type { ProcessId } from "../../platform/proc_table.js";
import { HAS_PROC, listChildren, title } from "../../platform/proc_table.js";
import type { Session } from "../session/session.js";

/**
 * The titles of auxiliary processes, after the prefix and cluster_name. pg_stat_activity does not list them in their
 * first moments, and to end one of them ends Postgres.
 */
const AUXILIARY =
  /^(?:\S+: )?(?:archiver|autovacuum launcher|autovacuum worker(?: \S+)?|background writer|checkpointer|io worker(?: \d+)?|logger|logical replication launcher|slotsync worker|startup(?: (?:recovering|waiting for) \S+)?|walreceiver(?: streaming \S+)?|walsummarizer|walwriter)\s*$/;

const WALSENDER = /^(?:\S+: )?walsender (\S+)/;

/** A child that shows no title so many times in a row is a client: an auxiliary process sets its title at once. */
const UNTITLED_SIGHTINGS = 3;

export interface ClientsOptions {
  readonly session: Session;
  readonly postmasterPid: number;
  readonly spare?: readonly number[];
  /** `ours`: only connections of these roles go on. */
  readonly walsenders: "keep" | "end" | "ours";
  readonly ours: ReadonlySet<string>;
  /** How often each child was seen without a title. The caller keeps this map from one look to the next. */
  readonly sightings: Map<string, number>;
}

export interface Clients {
  readonly sessions: readonly ProcessId[];
  /** Children too young to tell; the caller looks again. */
  readonly undecided: readonly ProcessId[];
}

type Kind = "ours" | "client" | "undecided";

/** Every child of the postmaster that is neither an auxiliary process nor the sidecar's own session. */
export async function listClients(options: ClientsOptions): Promise<Clients> {
  // Read the process table before the view: an auxiliary process in the table then had time to appear in the view.
  const children = listChildren(options.postmasterPid);
  const rows = await options.session.query<{ pid: number; backend_type: string; usename: string | null }>(
    "SELECT pid, backend_type, usename FROM pg_stat_activity",
  );
  const listed = new Map(rows.map((row) => [row.pid, row]));
  const spared = new Set([options.session.backendPid, ...(options.spare ?? [])]);
  const candidates = HAS_PROC ? children : rows.map(({ pid }) => ({ pid, startTicks: null }));
  const sessions: ProcessId[] = [];
  const undecided: ProcessId[] = [];
  for (const child of candidates) {
    if (spared.has(child.pid)) continue;
    const row = listed.get(child.pid);
    const kind =
      row === undefined ? kindOfUnlisted(child, options) : kindOfListed(row.backend_type, row.usename ?? "", options);
    if (kind === "client") sessions.push(child);
    if (kind === "undecided") undecided.push(child);
  }
  return { sessions, undecided };
}

/** The background worker of an extension is not ended: Postgres would only start it again. */
function kindOfListed(backendType: string, role: string, options: ClientsOptions): Kind {
  if (backendType === "walsender") return kindOfWalsender(role, options);
  if (backendType === "client backend" || backendType === "parallel worker") return "client";
  const applies = backendType.startsWith("logical replication ") && backendType !== "logical replication launcher";
  return applies ? "client" : "ours";
}

function kindOfWalsender(role: string, { walsenders, ours }: ClientsOptions): Kind {
  return walsenders === "keep" || (walsenders === "ours" && ours.has(role)) ? "ours" : "client";
}

/** A child that is in no view: before its startup packet, in authentication, or just born. */
function kindOfUnlisted(child: ProcessId, options: ClientsOptions): Kind {
  const shown = title(child.pid);
  if (shown === null || shown === "") return "ours";
  if (shown.startsWith("postgres: ")) {
    const role = shown.slice("postgres: ".length);
    if (AUXILIARY.test(role)) return "ours";
    const user = WALSENDER.exec(role)?.[1];
    return user === undefined ? "client" : kindOfWalsender(user, options);
  }
  const key = `${child.pid}@${child.startTicks}`;
  const seen = (options.sightings.get(key) ?? 0) + 1;
  options.sightings.set(key, seen);
  return seen >= UNTITLED_SIGHTINGS ? "client" : "undecided";
}
