/** Reports connections, prepared transactions, WAL senders and replication slots that are running out. */
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import { identifier } from "../../core/sql_hint.js";
import type { Capacity } from "../../core/status/readings.js";
import type { SqlRunner } from "../session/runner.js";

/** As in the alert QuorateCapacityLow. */
const LOW_RATIO = 0.9;
/** A peak of connections must not be reported. */
const LOW_MS = 60_000;
/** Nor must a connection test or a membership change. */
const EXCEEDED_MS = 10_000;

interface Usage extends Capacity {
  /** The role, or the slot, that uses most apart from the members. */
  readonly user: string | null;
}

/** $1 is the number of other members. Each needs a WAL sender and a slot once this node is the leader. */
const USAGE = `
  with users(parameter, name, is_member) as (
    select 'max_connections', usename::text, false from pg_stat_activity where backend_type = 'client backend'
    union all select 'max_prepared_transactions', owner, false from pg_prepared_xacts
    union all select 'max_wal_senders', usename, application_name ~ '@[0-9]+r?$' from pg_stat_replication
    union all select 'max_replication_slots', slot_name, slot_name ~ '^quorate_.+_[0-9a-f]+$' from pg_replication_slots)
  select parameter, current_setting(parameter)::int - reserved as limit,
         (count(*) filter (where not is_member) + greatest(count(*) filter (where is_member), members))::int as used,
         mode() within group (order by name) filter (where not is_member and name !~ '^quorate_') as user
    from (values ('max_connections', 0, current_setting('superuser_reserved_connections')::int
                                        + coalesce(current_setting('reserved_connections', true)::int, 0)),
                 ('max_prepared_transactions', 0, 0),
                 ('max_wal_senders', $1::int, 0),
                 ('max_replication_slots', $1::int, 0)) as limits(parameter, members, reserved)
    left join users using (parameter)
   group by parameter, members, reserved order by parameter`;

const RESOURCES = {
  max_connections: { user: "role", remedy: "close idle sessions in pg_stat_activity", membersNeedIt: false },
  max_prepared_transactions: {
    user: "role",
    remedy: "finish old transactions in pg_prepared_xacts",
    membersNeedIt: false,
  },
  max_wal_senders: {
    user: "role",
    remedy: "stop other replication clients in pg_stat_replication",
    membersNeedIt: true,
  },
  max_replication_slots: { user: "slot", remedy: "drop unused slots in pg_replication_slots", membersNeedIt: true },
} as const;

export async function readCapacities(session: SqlRunner, otherMembers: number): Promise<readonly Usage[]> {
  return (await session.query<{ [K in keyof Usage]: Usage[K] }>(USAGE, [otherMembers])).filter(
    ({ limit }) => limit > 0,
  );
}

export class CapacityMonitor {
  /** When each current shortage began. */
  private sinceMs = new Map<string, number>();

  /** Null while a shortage for the members is too new to judge, so that the last report stays in effect. */
  problems(usages: readonly Usage[], nowMs: number): Problem[] | null {
    const before = this.sinceMs;
    this.sinceMs = new Map();
    const durationMs = (key: string) => {
      const sinceMs = before.get(key) ?? nowMs;
      this.sinceMs.set(key, sinceMs);
      return nowMs - sinceMs;
    };
    const exceeded = usages.filter(({ parameter, used, limit }) => RESOURCES[parameter].membersNeedIt && used > limit);
    const lasting = exceeded.filter(({ parameter }) => durationMs(`${parameter} exceeded`) >= EXCEEDED_MS);
    const low = usages.filter(
      ({ parameter, used, limit }) => used / limit >= LOW_RATIO && durationMs(parameter) >= LOW_MS,
    );
    if (exceeded.length > 0 && lasting.length === 0) return null;
    return [
      ...lasting.map((usage) =>
        describe("replication_capacity_exceeded", usage, "leaves too few for all members to stream from this node"),
      ),
      ...low
        .filter((usage) => !lasting.includes(usage))
        .map((usage) => describe("capacity_low", usage, "is at least 90% used")),
    ];
  }
}

/** Omits the current number, because each change of the text is sent to all nodes. */
function describe(code: ProblemCode, { parameter, user }: Usage, finding: string): Problem {
  const resource = RESOURCES[parameter];
  const users = user === null ? "" : `; its users include ${resource.user} ${identifier(user).sql}`;
  return {
    code,
    text: `${parameter} ${finding}${users}`,
    next: `${resource.remedy} on this node, or raise ${parameter} and restart PostgreSQL`,
  };
}
