/**
 * Names what a migration command waits for. It observes both clusters from outside, so it covers every statement and
 * every step.
 */

import type { Client } from "pg";
import { connectionErrorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import type { Endpoint } from "../schema.js";
import { connectPrimary, type Row, rowsOf, withSession } from "./session.js";

/** The `application_name` of the sessions by which a verification holds the apply worker on purpose. */
export const VERIFY_LOCK_HOLDER = "quorate_move_verify";

/**
 * The sessions of a command, of its pg_dump and pg_restore, and of the subscriptions on both ends. Only the leading
 * keywords of a statement are shown, since the rest may hold a password. A prepared transaction blocks as pid 0.
 */
const WAITS = `
  select a.datname as database, a.backend_type as type, a.wait_event as event, b.pid::text, b.usename as role,
         b.application_name as application, b.backend_type as blocker_type, b.state,
         lower(substring(a.query from '(?i)^(?:\\s*set local[^;]*;)?\\s*((?:create|alter|drop|refresh)(?: or replace| materialized)? \\w+|\\w+)')) as statement,
         floor(extract(epoch from pg_catalog.now() - b.xact_start))::text as age,
         case when blocker = 0 then (
           select string_agg(format('%L (role %s, age %s s)', gid, owner, floor(extract(epoch from pg_catalog.now() - prepared))), ', ')
             from pg_catalog.pg_prepared_xacts) end as prepared
    from pg_catalog.pg_stat_activity a
    left join lateral pg_catalog.unnest(case when a.wait_event_type = 'Lock' then pg_catalog.pg_blocking_pids(a.pid) end) as blocker on true
    left join pg_catalog.pg_stat_activity b on b.pid = blocker
   where (a.application_name ~ '^(quorate_move(_[0-9]+)?|pg_[0-9]+_sync_[0-9_]+)$'
          or a.pid in (select pid from pg_catalog.pg_stat_subscription where subname ~ '^quorate_move_[0-9]+$'))
     and (blocker is not null or a.wait_event = 'SyncRep' and a.query_start < pg_catalog.now() - interval '1 s')
     and b.application_name is distinct from '${VERIFY_LOCK_HOLDER}'
   order by b.xact_start`;

function waiterOf({ type, statement }: Row): string {
  if (type === "walsender") return "the creation of a replication slot";
  return type === "client backend" ? (statement ?? "a statement").toUpperCase() : "a subscription worker";
}

function blockerOf({ event, pid, role, application, blocker_type: type, state, age, prepared }: Row): string {
  if (event === "SyncRep") return "synchronous standbys to confirm a commit";
  if (prepared != null) return `a prepared transaction: ${prepared}`;
  const what = event === "transactionid" || event === "virtualxid" ? "the transaction of" : "a lock held by";
  // Without pg_read_all_stats, the state and the age of another role's session are null.
  const details = [
    role ? `role ${role}` : type,
    application && `application "${application}"`,
    state,
    age && `transaction age ${age} s`,
  ];
  return `${what} pid ${pid} (${details.filter(Boolean).join(", ")})`;
}

async function waitsIn(client: Client, { name }: Endpoint): Promise<readonly string[]> {
  const rows = (await rowsOf(client, WAITS)).filter(
    ({ event, pid, prepared }) => event === "SyncRep" || (pid ?? prepared) != null,
  );
  return [...new Set(rows.map((row) => `${row.database} on ${name}: ${waiterOf(row)} waits for ${blockerOf(row)}`))];
}

/** What blocks the sessions and workers of a migration at this moment. */
export function waitsOn(endpoint: Endpoint): Promise<readonly string[]> {
  return withSession(endpoint, "template1", (client) => waitsIn(client, endpoint));
}

async function waitsUntilAborted(endpoint: Endpoint, signal: AbortSignal): Promise<readonly string[]> {
  // No migration blocks this database. The session is short, because CREATE DATABASE waits for it.
  const client = await connectPrimary(endpoint, "template1");
  const close = () => destroyClient(client);
  signal.addEventListener("abort", close);
  try {
    return signal.aborted ? [] : await waitsIn(client, endpoint);
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

const SILENCE_MS = 2_000;
const CHECK_EVERY_MS = 500;
const REPEAT_MS = 10_000;
const MAX_LINES = 5;

/**
 * Reports whenever a command has printed nothing for two seconds: the blocking sessions if there are any, otherwise the
 * step.
 */
export class WaitReporter {
  private readonly endpoints = new Map<Endpoint["kind"], Endpoint>();
  private readonly checking = new Set<Endpoint["kind"]>();
  private readonly reportedMs = new Map<string, number>();
  private readonly stopped = new AbortController();
  private readonly timer = new Periodic(() => this.check(), { intervalMs: CHECK_EVERY_MS }).start();
  private stepMs = performance.now();

  constructor(
    private readonly report: (line: string) => void,
    private step: string,
  ) {}

  watch(...endpoints: readonly Endpoint[]): void {
    for (const endpoint of endpoints) this.endpoints.set(endpoint.kind, endpoint);
  }

  /** The command has printed this line of progress. */
  beginStep(line: string): void {
    [this.step, this.stepMs] = [line || this.step, performance.now()];
    this.reportedMs.delete("step");
  }

  stop(): void {
    void this.timer.stop();
    this.stopped.abort();
  }

  private check(): void {
    const stalledMs = performance.now() - this.stepMs;
    if (stalledMs < SILENCE_MS) return;
    this.reportOnce("step", `still running after ${Math.floor(stalledMs / 1000)} s: ${this.step}`);
    for (const [kind, endpoint] of this.endpoints) {
      if (this.checking.has(kind)) continue;
      this.checking.add(kind);
      void this.checkEndpoint(endpoint).finally(() => this.checking.delete(kind));
    }
  }

  private async checkEndpoint(endpoint: Endpoint): Promise<void> {
    const { kind, name } = endpoint;
    const late = setTimeout(() => this.reportOnce(kind, `waiting for ${name} to respond`), SILENCE_MS).unref();
    try {
      const lines = await waitsUntilAborted(endpoint, this.stopped.signal);
      for (const line of lines.slice(0, MAX_LINES)) this.reportOnce(line.replaceAll(/age \d+ s/g, ""), line);
    } catch (error) {
      this.reportOnce(kind, `could not check what the command waits for: ${connectionErrorMessage(error)}`);
    } finally {
      clearTimeout(late);
    }
  }

  private reportOnce(key: string, line: string): void {
    const nowMs = performance.now();
    if (this.stopped.signal.aborted || nowMs - (this.reportedMs.get(key) ?? -REPEAT_MS) < REPEAT_MS) return;
    this.reportedMs.set(key, nowMs);
    this.report(line);
  }
}
