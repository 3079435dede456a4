import { isDeepStrictEqual } from "node:util";
import { REWIND_FROM_BYTES } from "../../core/limits.js";
import type { Lsn } from "../../core/log/lsn.js";
import type { Term } from "../../core/log/position.js";
import type { FoundPostgres } from "../../core/messages/postgres.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { Credentials } from "../../runtime/ports.js";
import { RejoinCheck } from "../clone/rejoin_check.js";
import { makeFirstSegment } from "../data_directory/first_segment.js";
import { cutPartialRecord } from "../data_directory/partial_record.js";
import type { ActionOf, LocalPostgresOptions, RevokedFacts } from "../local_options.js";
import { catchUp } from "../replication/catch_up.js";
import { controlOf } from "../replication/connections.js";
import { observeStandby } from "../replication/observe.js";
import { despiteReplay } from "../replication/revoke.js";
import { ensureSlots, slotName } from "../replication/slots.js";
import { lookBeyond, type StoodStill, standStill } from "../replication/stand_still.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { walsenderOptions } from "../server/timeouts.js";
import { conninfo, NOTICED_WHEN_GONE } from "../session/conninfo.js";
import { libpqTarget, type Place } from "../session/place.js";
import { scramOnly } from "../session/scram_client.js";
import type { Sources } from "../session/sources.js";
import type { Door } from "./door.js";
import type { Lifetime } from "./lifetime.js";
import type { Names } from "./names.js";
import type { ReplayBacklog } from "./replay_backlog.js";

/** Replay can take long, and a failover waits for it. This deadline only guards against hangs. */
export const REVOKE_DEADLINE_MS = 600_000;

type Upstream = Omit<ActionOf<"follow">, "kind" | "interimFrom">;
type Revocation = Omit<ActionOf<"revoke">, "kind">;
const STAND_STILL: Revocation = { syncStandbyNames: null, followers: [] };

interface Still extends Omit<StoodStill, "names"> {
  readonly instance: Instance;
}

/** Starts and stops streaming replication from a leader. */
export class Following {
  readonly rejoinCheck: RejoinCheck;
  /** The leader that this node streams from, or null. */
  followed: Upstream | null = null;
  /** The leader address last written to `primary_conninfo`. Null if an earlier sidecar wrote it. */
  private told: Place | null = null;
  /** The last server on which stopping replication failed. */
  private restless: Instance | null = null;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifetime: Lifetime,
    private readonly door: Door,
    private readonly names: Names,
    private readonly sources: Sources,
    private readonly backlog: ReplayBacklog,
  ) {
    this.rejoinCheck = new RejoinCheck(options.start, options.rewindFromBytes ?? REWIND_FROM_BYTES);
    lifetime.on("over", () => {
      this.followed = null;
    });
  }

  adopt(as: FoundPostgres["as"]): void {
    this.told = null;
    this.followed = as.kind === "standby" ? { ...as, begins: null } : null;
  }

  async follow({ leader, term, begins, interimFrom: from }: Omit<ActionOf<"follow">, "kind">): Promise<void> {
    await this.backlog.stop();
    const startWalreceiver = () => this.startWalreceiver({ leader, term, begins });
    if (from === undefined) return startWalreceiver();
    await this.backlog.receive({ instance: this.lifetime.present(), leader, term, from }, startWalreceiver);
    this.followed = { leader, term, begins: null };
    this.told = null;
  }

  private async startWalreceiver(
    { leader, term, begins }: Upstream,
    place = this.sources.place(leader),
  ): Promise<void> {
    // The interim receiver looks up the address and password for each connection.
    if (this.backlog.receives) return;
    const { lifetime, sources } = this;
    const credentials = sources.credentials();
    const control = controlOf(lifetime.present());
    await Promise.all([
      control.setAutoConf(upstream(this.options, term, place, credentials)),
      begins === null ? null : this.makeFirstSegment(term, begins),
    ]);
    await control.reload();
    this.followed = { leader, term, begins: null };
    this.told = place;
  }

  /** A failure only makes the first commits wait slightly longer. */
  private async makeFirstSegment(timeline: Term, begins: Lsn): Promise<void> {
    const { dataDir, user } = this.options.start;
    await makeFirstSegment({ dataDir, timeline, begins, user }).catch((error: unknown) =>
      this.options.warn(`could not precreate the first WAL segment of timeline ${timeline}`, error),
    );
  }

  /**
   * Applies a changed password for the next connection to the leader. Never rejects, because the leader repeats the
   * request.
   */
  async logInAgain(): Promise<void> {
    if (this.followed === null) return;
    await this.startWalreceiver(this.followed).catch((error: unknown) =>
      this.options.warn("could not update the replication password in primary_conninfo", error),
    );
  }

  /**
   * Updates `primary_conninfo` if the followed node's address has changed. Never rejects, because `UpstreamWatch`
   * retries.
   */
  async redirect(node: NodeId, known: Place | null = null): Promise<void> {
    const { followed } = this;
    if (followed?.leader !== node) return;
    try {
      const place = known ?? this.sources.place(node);
      if (!isDeepStrictEqual(place, this.told)) await this.startWalreceiver(followed, place);
    } catch (error) {
      this.options.warn(`could not update the address of ${node} in primary_conninfo`, error);
    }
  }

  /** Returns the position reached. After a cancellation it may be short of the target, so the caller must compare. */
  async catchUp({ source, term, position }: ActionOf<"catch_up">, signal: AbortSignal): Promise<RevokedFacts> {
    const { lifetime, sources } = this;
    const [place, credentials] = [sources.place(source), sources.credentials()];
    await catchUp({
      instance: lifetime.present(),
      place,
      credentials,
      position,
      signal,
      replicationUser: this.options.start.hba.replicationUser,
      name: `${this.options.self}-catchup@${term}`,
    });
    return this.revoke();
  }

  /** Restarts PostgreSQL at most once, since a second restart would not fix what the first did not. */
  async revoke(revocation: Revocation = STAND_STILL): Promise<RevokedFacts> {
    const { lifetime, backlog } = this;
    const { dataDir } = this.options.start;
    const afresh = revocation.afresh === true;
    const still = await this.standStill(revocation);
    const { facts, goesOn, isUnread } = await this.factsOf(still);
    if (still.replayLsn !== undefined) {
      backlog.awaitReplay(still.instance, still.position.lsn);
      return facts;
    }
    backlog.distrustsFiles = false;
    if (!(isUnread || (afresh && goesOn)) || !(await lifetime.couldStart())) return facts;
    await lifetime.fence();
    if (afresh) await cutPartialRecord({ dataDir, position: still.position });
    const { syncStandbyNames, followers } = revocation;
    return (await this.factsOf(await this.standStill({ syncStandbyNames, followers }))).facts;
  }

  private async factsOf({ instance, ...end }: Still) {
    const { position } = end;
    const [{ beyond, isUnread }, rulesets, rejoinOptions, { receiveLsn }] = await Promise.all([
      lookBeyond({ dataDir: this.options.start.dataDir, position }),
      despiteReplay(() => listRulesets(instance.session)),
      this.rejoinCheck.at(position),
      despiteReplay(() => observeStandby(instance.observer)),
    ]);
    const systemIdentifier = await instance.systemIdentifier();
    const door = this.door.now;
    const more = receiveLsn !== null && receiveLsn > position.lsn ? ({ receivedMore: true } as const) : {};
    const facts: RevokedFacts = { ...end, ...beyond, ...more, rulesets, systemIdentifier, door, rejoinOptions };
    return { facts, goesOn: Object.keys(beyond).length > 0, isUnread };
  }

  /** The same reload applies the `synchronous_standby_names` that a promotion in the new term would need. */
  private async standStill({ syncStandbyNames: wanted, followers, ...revocation }: Revocation): Promise<Still> {
    const { lifetime, names, backlog } = this;
    // A restart syncs any WAL that the interim receiver could not.
    if (!(await backlog.stop())) this.restless = lifetime.instance;
    // PostgreSQL may be running even though the sidecar has no session on it, so fence before starting. A server on
    // which stopping replication failed would fail again, for example because its socket was removed.
    if (lifetime.maybePrimary || lifetime.instance === null || lifetime.instance === this.restless)
      await lifetime.fence();
    const instance = lifetime.instance ?? (await lifetime.start());
    names.prove(null);
    this.followed = null;
    const alongside = wanted === null ? {} : { synchronous_standby_names: wanted };
    const acceptsUnreplayed = revocation.acceptsUnreplayed === true && !backlog.distrustsFiles;
    const stood = standStill({ instance, alongside, acceptsUnreplayed, deadlineMs: REVOKE_DEADLINE_MS }).catch(
      (error: unknown) => {
        this.restless = instance;
        throw error;
      },
    );
    const [{ names: shown, ...end }] = await Promise.all([stood, this.makeSlots(instance, followers)]);
    names.prove(shown);
    return { instance, ...end };
  }

  /** A follower that connects during the promotion and finds no slot retries later. */
  private async makeSlots({ observer }: Instance, followers: readonly NodeIdentity[]): Promise<void> {
    if (followers.length === 0) return;
    await ensureSlots(observer, followers).catch((error: unknown) =>
      this.options.warn("could not create replication slots for the followers", error),
    );
  }
}

/**
 * Returns the settings with which a standby streams from the leader of a term. The application name includes the term,
 * so a leader of another term never counts it. The standby has its own slot, so it cannot be counted twice.
 */
export function upstream(
  { self, incarnation, start }: LocalPostgresOptions,
  term: Term,
  place: Place,
  { replicationPassword }: Credentials,
): Record<"primary_conninfo" | "primary_slot_name", string> {
  return {
    primary_conninfo: conninfo({
      ...libpqTarget(place),
      user: start.hba.replicationUser,
      password: replicationPassword,
      application_name: followerName(self, term),
      connect_timeout: "3",
      // Not needed for streaming. From version 17 on, PostgreSQL uses it to synchronize the leader's logical slots.
      ...(start.binaries.major >= 17 ? { dbname: "postgres" } : {}),
      options: walsenderOptions(start.userSettings),
      ...NOTICED_WHEN_GONE,
      ...scramOnly(start.binaries.major),
    }),
    primary_slot_name: slotName({ id: self, incarnation }),
  };
}
