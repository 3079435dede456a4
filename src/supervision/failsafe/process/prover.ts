/** Checks the condition of a plan on the running server: design/leases.md#replication-lease */

import { setTimeout as delay } from "node:timers/promises";
import type { FailsafePlan, FailsafeProof, PrimaryPlan, StandbyPlan } from "../../../core/messages/failsafe.js";
import { followerName } from "../../../core/quorum/sync_standby_names.js";
import type { SlotOwner } from "../../../core/ruleset/slot_owner.js";
import { proveLease, type StampedRecord } from "../../../core/term/failsafe_proof.js";
import type { Lsn } from "../../../core/wal/lsn.js";
import { ForeignStandbys } from "../../../postgres/replication/foreign_standbys.js";
import {
  type LeaderView,
  observeLeader,
  observeStandby,
  type StandbyView,
} from "../../../postgres/replication/observe.js";
import { slotName } from "../../../postgres/replication/slots.js";
import type { SqlRunner } from "../../../postgres/session/runner.js";
import { writeWalRecord } from "../../../postgres/session/wal_record.js";

const POLL_MIN_MS = 2;
const POLL_MAX_MS = 20;

export interface ProverOptions {
  readonly plan: FailsafePlan;
  readonly replicationUser: string;
  readonly nowMs: () => number;
  readonly onProof: (proof: FailsafeProof) => void;
  readonly warn: (text: string) => void;
}

export class Prover {
  /** The last observation of a standby. */
  standby: { readonly view: StandbyView; readonly atMs: number } | null = null;
  /** The records that too few followers have flushed, oldest first. A round trip can take longer than the interval. */
  private records: StampedRecord[] = [];
  private session: SqlRunner | null = null;
  private readonly closing = new AbortController();
  private readonly foreignStandbys: ForeignStandbys;

  constructor(private readonly options: ProverOptions) {
    const { plan, replicationUser, nowMs, warn } = options;
    this.foreignStandbys = new ForeignStandbys({
      replicationUser,
      followers: () => (plan.role === "primary" ? plan.followers : []),
      session: () => this.session,
      // The warning is the only report without a sidecar.
      reportProblems: () => undefined,
      warn,
      nowMs,
      shutdownSignal: this.closing.signal,
    });
  }

  /** Makes one attempt, which lasts at most the plan's interval unless a query hangs. */
  attempt(session: SqlRunner): Promise<void> {
    const { plan } = this.options;
    this.session = session;
    return plan.role === "primary" ? this.proveQuorum(plan, session) : this.proveStreaming(plan, session);
  }

  close(): void {
    this.closing.abort();
  }

  private async proveStreaming({ key, term, allowanceMs }: StandbyPlan, session: SqlRunner): Promise<void> {
    const { nowMs, onProof } = this.options;
    const stampMs = nowMs();
    const view = await observeStandby(session);
    this.standby = { view, atMs: stampMs };
    if (view.walreceiver?.status === "streaming" && view.walreceiver.receivedTimeline === term)
      onProof({ key, term, stampMs, untilMs: stampMs + allowanceMs, leaseMs: 0, followers: [] });
  }

  private async proveQuorum(plan: PrimaryPlan, session: SqlRunner): Promise<void> {
    const { nowMs, onProof } = this.options;
    const stampMs = nowMs();
    const lsn = await writeWalRecord(session);
    if (lsn === null) throw new Error("the server returned no LSN for a WAL record");
    this.records = [...this.records.filter((each) => each.stampMs + plan.allowanceMs > stampMs), { stampMs, lsn }];
    for (let pauseMs = POLL_MIN_MS; this.records.length > 0; pauseMs = Math.min(2 * pauseMs, POLL_MAX_MS)) {
      await delay(pauseMs);
      const view = await observeLeader(session);
      // Nothing restores the setting while the sidecar is down, and commits might no longer wait for a quorum.
      if (view.names !== plan.syncStandbyNames) throw new Error(`synchronous_standby_names is now '${view.names}'`);
      void this.foreignStandbys.observe(view);
      const proofs = this.records.map((record) => proveLease(plan, record, (id) => flushLsnOf(id, plan, view)));
      const newest = proofs.findLastIndex((proof) => proof !== null);
      this.records = this.records.slice(newest + 1);
      const proof = proofs[newest];
      if (proof != null) onProof(proof);
      if (nowMs() >= stampMs + plan.intervalMs) return;
    }
  }
}

/** The name shows that the member follows this term, and the slot that it is the same incarnation. */
function flushLsnOf(follower: SlotOwner, { term }: PrimaryPlan, { walsenders }: LeaderView): Lsn | null {
  const [name, slot] = [followerName(follower.id, term), slotName(follower)];
  return walsenders.find((each) => each.applicationName === name && each.slot === slot)?.flushLsn ?? null;
}
