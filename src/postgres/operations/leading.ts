import type { History } from "../../core/log/history.js";
import type { Lsn } from "../../core/log/lsn.js";
import type { Position } from "../../core/log/position.js";
import { comparePositions, formatPosition, isEmptyPosition } from "../../core/log/position.js";
import type { FoundPostgres } from "../../core/messages/postgres.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import type { ActionOf, LocalPostgresOptions } from "../local_options.js";
import { controlOf } from "../replication/connections.js";
import { promote } from "../replication/promote.js";
import { serveOnly } from "../replication/slots.js";
import { holdSubscribersBack } from "../replication/synchronized_slots.js";
import { RolesKeeper } from "../roles/roles_keeper.js";
import { refusalOf } from "../rulesets/refusal.js";
import { writeRecord } from "../rulesets/write_record.js";
import { beginArchiving } from "../server/archiving.js";
import { replaceByNewCluster } from "../server/founding.js";
import { NOT_ASKED, newLocale } from "../server/letters.js";
import { LEADER_TIMEOUTS } from "../server/timeouts.js";
import { WAL_MARK } from "../sql/replication.js";
import type { Door } from "./door.js";
import type { Following } from "./following.js";
import type { Lifetime } from "./lifetime.js";
import type { Names } from "./names.js";

const PROMOTE_DEADLINE_MS = 10_000;
const FOLLOWERS_DEADLINE_MS = 5_000;

/** Promotes PostgreSQL and performs the operations that only a leader needs. */
export class Leading {
  private served: readonly NodeIdentity[] = [];
  /** The history of the timeline that this node leads, or null if it is not the leader. */
  private history: History | null = null;
  /** The removal of standby parameters from postgresql.auto.conf, started at promotion. */
  private droppingStandbySettings: Promise<void> | null = null;
  private readonly roles: RolesKeeper;
  /**
   * True while the bootstrap record, which creates the roles, is being written. Until then there are no roles to
   * maintain.
   */
  private founding = false;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifetime: Lifetime,
    private readonly door: Door,
    private readonly names: Names,
    private readonly following: Following,
  ) {
    lifetime.on("over", () => {
      this.history = null;
      this.founding = false;
    });
    this.roles = new RolesKeeper({
      ...options,
      leading: () => (lifetime.maybePrimary && !this.founding ? lifetime.instance : null),
      established: () => door.now === "open",
      names: options.start.hba,
      passwords: options.credentials,
      ending: lifetime.closing.signal,
    });
  }

  /** The followers that get a slot while this node is the leader. */
  get followers(): readonly NodeIdentity[] {
    return this.served;
  }

  /** The history of the timeline that this node leads, or null unless it is an established leader. */
  get leads(): History | null {
    return this.door.now === "open" ? this.history : null;
  }

  adopt({ as, history }: FoundPostgres, followers: readonly NodeIdentity[]): void {
    this.served = followers;
    this.history = as.kind === "primary" ? history : null;
  }

  /** @param permitted resolves once the start of this promotion is recorded in the state file. */
  async promote(
    action: ActionOf<"promote">,
    permitted: Promise<void>,
  ): Promise<{ history: History; systemIdentifier: string }> {
    const { lifetime, following } = this;
    let position = action.position;
    if (action.founding && isEmptyPosition(position)) position = await this.initCluster();
    let outcome = await this.tryPromote(action, position, permitted);
    if (outcome.kind === "refused" && outcome.code === "history_above") {
      // A safe start removes the history files of timelines that this node never reached:
      // docs/development/postgres.md#trap-4
      await lifetime.fence();
      const { position: again } = await following.revoke();
      if (comparePositions(again, position) !== 0)
        throw new Error(
          `could not promote: the WAL position after a restart is ${formatPosition(again)}, expected ` +
            `${formatPosition(position)}`,
        );
      outcome = await this.tryPromote(action, position, permitted);
    }
    if (outcome.kind !== "promoted") throw new Error(outcome.reason);
    this.nowLeads(action.syncStandbyNames, outcome.history);
    this.options.timed("promote: synchronous standbys applied and client access closed", outcome.namesMs);
    this.options.timed("promote: recovery ended", outcome.recoveryMs);
    return { history: outcome.history, systemIdentifier: await lifetime.present().systemIdentifier() };
  }

  private async tryPromote(
    { term, syncStandbyNames, followers }: ActionOf<"promote">,
    position: Position,
    permitted: Promise<void>,
  ) {
    const { lifetime, door, names } = this;
    const instance = lifetime.forPromotion();
    this.served = followers;
    return promote({
      session: instance.session,
      slotSession: instance.observer,
      control: controlOf(instance),
      dataDir: this.options.start.dataDir,
      user: instance.user,
      term,
      position,
      names: syncStandbyNames,
      namesProven: names.proven === syncStandbyNames,
      followers,
      keepPids: [instance.session.backendPid, instance.observer.backendPid],
      shutDoor: async () => {
        const fromMs = performance.now();
        if (door.now === "open") await door.shut("ours");
        this.options.timed("promote: client access closed", performance.now() - fromMs);
      },
      permitted,
      deadlineMs: PROMOTE_DEADLINE_MS,
    });
  }

  /**
   * Creates a new cluster. The core requests this only if every node is empty, and never after data was adopted. An
   * existing directory therefore comes from an earlier bootstrap attempt by this node, and contains no ruleset:
   * docs/development/protocol.md#bootstrap
   */
  private async initCluster(): Promise<Position> {
    const { start, walSegmentSizeMb, localeWanted, troubles, warn } = this.options;
    const { locale, told } = newLocale(start.binaries.major, localeWanted?.() ?? NOT_ASKED);
    await this.lifetime.fence();
    const aside = await replaceByNewCluster(start, {
      locale,
      ...(walSegmentSizeMb === undefined ? {} : { walSegmentSizeMb }),
    });
    troubles("letters", told);
    for (const { text } of told) warn(text, null);
    if (aside !== null) warn(`moved a data directory that this node did not create to ${aside}`, null);
    return (await this.following.revoke()).position;
  }

  /** Called after a promotion, with this `synchronous_standby_names` in effect. */
  private nowLeads(syncStandbyNames: string, history: History): void {
    const { lifetime, names } = this;
    names.prove(syncStandbyNames);
    names.ownCopy.keep(lifetime.instance, syncStandbyNames);
    this.history = history;
    // Start writing now: the reload that opens client access also loads this file, and clients are waiting for it.
    this.droppingStandbySettings = this.dropStandbySettings();
    // Opening client access awaits this promise and reports its failure.
    this.droppingStandbySettings.catch(() => undefined);
  }

  private standbySettingsDropped(): Promise<void> {
    const dropping = this.droppingStandbySettings ?? this.dropStandbySettings();
    // After a failure, the next attempt writes the file again.
    this.droppingStandbySettings = null;
    return dropping;
  }

  private dropStandbySettings(): Promise<void> {
    return writeAutoConf(this.options.start.dataDir, LEADER_TIMEOUTS, this.options.start.user);
  }

  async writeRecord(action: ActionOf<"write_record">): Promise<Lsn> {
    const { start, credentials } = this.options;
    const made = action.founding ? await credentials.ensure(action.adopted) : null;
    const { session } = this.lifetime.present();
    this.founding = made !== null;
    const lsn = await writeRecord(session, action, start.hba, made).catch(async (cause: unknown) => {
      if (made === null) throw cause;
      const { reason, nextStep } = await refusalOf(session, cause);
      throw new Error(`${reason}. Hint: ${nextStep}`, { cause });
    });
    this.founding = false;
    this.roles.lookSoon();
    return lsn;
  }

  /** Also used on a follower, which accepts read-only clients. */
  async openDoor(): Promise<void> {
    const { lifetime, door } = this;
    const { start, timed } = this.options;
    const instance = lifetime.present();
    const leads = this.history !== null;
    const [userLines] = await Promise.all([door.userLines(instance), leads ? this.standbySettingsDropped() : null]);
    await door.open(instance, userLines, async () => {
      if (leads) await holdSubscribersBack(instance.session, start);
    });
    if (this.history !== null) await beginArchiving(start, instance, this.history, timed);
  }

  async setFollowers(followers: readonly NodeIdentity[]): Promise<void> {
    this.served = followers;
    await serveOnly(this.lifetime.present().session, followers, FOLLOWERS_DEADLINE_MS);
  }

  /** Uses the observer's session, because a new connection would cost a fork in the middle of a failover. */
  async writeWalHeartbeat(): Promise<void> {
    await this.lifetime.present().observer.query(WAL_MARK);
  }
}
