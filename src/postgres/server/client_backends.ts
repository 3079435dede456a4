/**
 * Finds client backends in the process table. A connection that has not yet sent its startup packet appears in no
 * system view, and would be admitted later: design/postgres.md#trap-20
 */
import type { ProcessId } from "../../platform/process/proc_table.js";
import { HAS_PROC, listChildren } from "../../platform/process/proc_table.js";
import { readTitle } from "../../platform/process/titles.js";
import type { Session } from "../session/session.js";
import { NOTHING_HIDDEN } from "../sql/replication.js";

/**
 * Process titles of auxiliary processes, after the prefix and cluster_name. They are briefly missing from
 * pg_stat_activity after they start, and terminating one would shut down the server.
 */
const AUXILIARY =
  /^(?:\S+: )?(?:archiver|autovacuum launcher|autovacuum worker(?: \S+)?|background writer|checkpointer|io worker(?: \d+)?|logger|logical replication launcher|slotsync worker|startup(?: (?:recovering|waiting for) \S+)?|walreceiver(?: streaming \S+)?|walsummarizer|walwriter)\s*$/;

const WALSENDER = /^(?:\S+: )?walsender (\S+)/;

/**
 * A child that has no title in this many consecutive polls is a client, since auxiliary processes set theirs
 * immediately.
 */
const UNTITLED_POLLS_MAX = 3;

export interface ClientsOptions {
  readonly session: Session;
  readonly postmasterPid: number;
  readonly spare?: readonly number[];
  /** `ours` keeps only the walsenders of the roles in `ours`. */
  readonly walsenders: "keep" | "end" | "ours";
  readonly ours: ReadonlySet<string>;
  /** How often each child was observed without a title. The caller keeps this map between polls. */
  readonly untitledCounts: Map<string, number>;
}

export interface Clients {
  readonly sessions: readonly ProcessId[];
  /** Children that are too new to classify. The caller polls again. */
  readonly undecided: readonly ProcessId[];
}

type Kind = "ours" | "client" | "undecided";

/** Lists the postmaster's children that are neither auxiliary processes nor sidecar sessions. */
export async function listClients(options: ClientsOptions): Promise<Clients> {
  // Read the process table first, so that an auxiliary process in it has had time to appear in the view.
  const children = listChildren(options.postmasterPid);
  const rows = await options.session.query<{ pid: number; backend_type: string; usename: string | null }>(
    `SELECT pid, backend_type, usename FROM pg_stat_activity WHERE ${NOTHING_HIDDEN}`,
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
      row === undefined
        ? await classifyUnlisted(child, options)
        : classifyListed(row.backend_type, row.usename ?? "", options);
    if (kind === "client") sessions.push(child);
    if (kind === "undecided") undecided.push(child);
  }
  return { sessions, undecided };
}

/** An extension's background worker is spared, since PostgreSQL would only restart it. */
function classifyListed(backendType: string, role: string, options: ClientsOptions): Kind {
  if (backendType === "walsender") return classifyWalsender(role, options);
  if (backendType === "client backend" || backendType === "parallel worker") return "client";
  const isApplyWorker =
    backendType.startsWith("logical replication ") && backendType !== "logical replication launcher";
  return isApplyWorker ? "client" : "ours";
}

function classifyWalsender(role: string, { walsenders, ours }: ClientsOptions): Kind {
  return walsenders === "keep" || (walsenders === "ours" && ours.has(role)) ? "ours" : "client";
}

/**
 * Classifies a child that is not in pg_stat_activity: it was just forked, awaits its startup packet or is
 * authenticating.
 */
async function classifyUnlisted(child: ProcessId, options: ClientsOptions): Promise<Kind> {
  const processTitle = await readTitle(child.pid);
  if (processTitle === null || processTitle === "") return "ours";
  if (processTitle.startsWith("postgres: ")) {
    const role = processTitle.slice("postgres: ".length);
    if (AUXILIARY.test(role)) return "ours";
    const user = WALSENDER.exec(role)?.[1];
    return user === undefined ? "client" : classifyWalsender(user, options);
  }
  const key = `${child.pid}@${child.startTicks}`;
  const count = (options.untitledCounts.get(key) ?? 0) + 1;
  options.untitledCounts.set(key, count);
  return count >= UNTITLED_POLLS_MAX ? "client" : "undecided";
}
