import type { PostgresAction } from "../../../src/core/messages/postgres.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Machine } from "../world/machine.js";
import type { Postgres } from "../world/postgres.js";
import type { Branch, Tip } from "../world/wal.js";
import { commonAncestor, formatTip, holds, restoresIn, rulesetsOf } from "../world/wal.js";
import type { World } from "../world/world.js";
import { hasQuorum, rulesetsInEffect } from "./oracle.js";

interface Standby {
  /** The leader that it follows, or the source of its catch-up. */
  upstream: Machine | undefined;
  /** The replay position when replication last stopped. */
  stoppedAt: Tip | null;
  /** The end of the WAL to which the invariant applies. */
  covered: Tip | null;
}

/**
 * Checks I15: whatever a standby can show while it forms a quorum with its leader is in the history of every later
 * established leader. No client has to ask: replayed WAL counts as shown whenever client access is open.
 */
export class StandbyReads {
  private readonly standbys = new Map<Postgres, Standby>();
  /** The furthest position shown on each timeline. */
  private readonly shown = new Map<Branch, { readonly tip: Tip; readonly by: string }>();
  private readonly firstRecords: Tip[] = [];

  constructor(private readonly world: World) {}

  private of(postgres: Postgres): Standby {
    const standby = this.standbys.get(postgres) ?? { upstream: undefined, stoppedAt: null, covered: null };
    this.standbys.set(postgres, standby);
    return standby;
  }

  /** Exempts everything that was shown so far. */
  reset(): void {
    this.shown.clear();
  }

  operationBegins(postgres: Postgres, action: PostgresAction): void {
    const standby = this.of(postgres);
    if (action.kind === "revoke") standby.stoppedAt = postgres.replayed;
    if (action.kind === "follow") standby.upstream = this.world.machineById(action.leader);
    if (action.kind === "catch_up") standby.upstream = this.world.machineById(action.source);
    const { id, loop } = postgres.machine;
    if (action.kind === "follow" && action.interimFrom !== undefined && loop?.state.volatile.postgres.durableReads)
      this.world.violate("I15", `standby ${id} reports durable reads while its interim receiver starts`);
  }

  /** Called when a standby receives WAL. */
  received(postgres: Postgres): void {
    if (this.isCovered(postgres)) this.of(postgres).covered = postgres.pending;
  }

  opened(postgres: Postgres): void {
    this.of(postgres).covered = this.isCovered(postgres) ? postgres.pending : null;
    this.replayed(postgres);
  }

  /** Called when replay advances. */
  replayed(postgres: Postgres): void {
    const { replayed, primary, clientAccess, machine } = postgres;
    const { covered } = this.of(postgres);
    if (clientAccess === "closed" || primary !== null || replayed === null || covered === null) return;
    const tip = commonAncestor(replayed, covered);
    if (tip === null || holds(this.shown.get(tip.branch)?.tip ?? null, tip)) return;
    this.world.mark("durable_read_on_a_standby");
    this.shown.set(tip.branch, { tip, by: machine.id });
    for (const first of this.firstRecords) this.require(first, tip, machine.id);
  }

  established(firstRecord: Tip): void {
    this.firstRecords.push(firstRecord);
    for (const { tip, by } of this.shown.values()) this.require(firstRecord, tip, by);
  }

  private require(firstRecord: Tip, shown: Tip, by: string): void {
    const { timeline } = firstRecord.branch;
    if (timeline <= shown.branch.timeline || holds(firstRecord, shown)) return;
    // Restores and forced removals discard commits on purpose.
    const common = discontinuities(commonAncestor(firstRecord, shown));
    if ([...discontinuities(firstRecord), ...discontinuities(shown)].some((term) => !common.includes(term))) return;
    this.world.violate("I15", `standby ${by} exposed ${formatTip(shown)}, which is missing from term ${timeline}`);
  }

  /** Whether the standby and its upstream satisfy every ruleset that was in effect since it connected. */
  private isCovered(postgres: Postgres): boolean {
    const { upstream, stoppedAt } = this.of(postgres);
    const { machine, pending } = postgres;
    if (upstream?.disk == null || machine.disk === null || machine.disk.nonVoter) return false;
    const leader = { id: upstream.id, incarnation: upstream.disk.incarnation };
    const isInPair = (id: string, incarnation: string) =>
      [machine, upstream].some((m) => m.id === id && m.disk?.incarnation === incarnation);
    const before = rulesetsOf(stoppedAt);
    const proposedSince = rulesetsOf(pending).filter((record) => !before.includes(record));
    const rulesets: Ruleset[] = [...rulesetsInEffect(before), ...proposedSince.flatMap((r) => r.ruleset ?? [])];
    return rulesets.length > 0 && rulesets.every((ruleset) => hasQuorum(ruleset, leader, isInPair));
  }
}

/** The terms of the restores and forced removals in a WAL. */
function discontinuities(tip: Tip | null): bigint[] {
  const removals = rulesetsOf(tip).filter(({ forceRemoved }) => forceRemoved !== undefined);
  return [...restoresIn(tip).map(({ timeline }) => timeline), ...removals.map(({ number }) => number.term)];
}
