import { Failure } from "../../core/failure.js";
import type { OpId, PrimaryRestarted, RunningPostgres } from "../../core/messages/postgres.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { comparePositions, formatPosition, isEmptyPosition } from "../../core/wal/position.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import type { ActionOf, LocalPostgresOptions } from "../local_options.js";
import { createPostgresControl } from "../replication/local_control.js";
import { completePromotion, promote, signalPromotion } from "../replication/promote.js";
import { restrictToFollowers } from "../replication/slots.js";
import { updateSynchronizedStandbySlots } from "../replication/synchronized_slots.js";
import { describePadded } from "../roles/password_problems.js";
import { RoleManager } from "../roles/role_manager.js";
import { diagnoseRefusal } from "../rulesets/refusal.js";
import { asReplicatedFault } from "../rulesets/replicated_fault.js";
import { writeRecord } from "../rulesets/write_record.js";
import { restorePartialSegments } from "../server/archive_status.js";
import { beginArchiving } from "../server/archiving.js";
import { bootstrapDataDir } from "../server/bootstrap.js";
import { STOP_DEADLINE_MS } from "../server/instance.js";
import { chooseLocale, LOCALE_UNCONFIRMED } from "../server/locale.js";
import { LEADER_TIMEOUTS } from "../server/timeouts.js";
import { writeWalRecord } from "../session/wal_record.js";
import type { ClientAccessManager } from "./client_access.js";
import type { Following } from "./following.js";
import { UNTIL_HUNG_MS } from "./hang_detector.js";
import type { ServerLifecycle } from "./lifecycle.js";
import { checkPreparedTransactions, readFlushLsn } from "./primary_restart.js";
import type { StartingServer } from "./starting_server.js";
import type { SyncStandbyNames } from "./sync_standby_names.js";

const PREPARE_DEADLINE_MS = 10_000;
const FOLLOWERS_DEADLINE_MS = 5_000;

/** Promotes PostgreSQL and performs the operations that only a leader needs. */
export class Leading {
  private servedFollowers: readonly SlotOwner[] = [];
  /** The history of the timeline that this node leads, or null if it is not the leader. */
  private history: History | null = null;
  /** The removal of standby parameters from postgresql.auto.conf, started at promotion. */
  private droppingStandbySettings: Promise<void> | null = null;
  /** Never rejects. */
  private restoringSegments: Promise<void> | null = null;
  private readonly roles: RoleManager;
  /**
   * True while the bootstrap record, which creates the roles, is being written. Until then there are no roles to
   * maintain.
   */
  private isBootstrapping = false;
  /** A read of the ruleset table is outdated if this count has changed since it began. */
  recordsWritten = 0;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly clientAccess: ClientAccessManager,
    private readonly names: SyncStandbyNames,
    private readonly following: Following,
  ) {
    lifecycle.on("over", () => {
      this.history = null;
      this.isBootstrapping = false;
    });
    this.roles = new RoleManager({
      ...options,
      leading: () => (lifecycle.maybePrimary && !this.isBootstrapping ? lifecycle.instance : null),
      lockout: () => lifecycle.lockout,
      established: () => clientAccess.state === "open",
      names: options.start.hba,
      passwords: options.credentials,
      shutdownSignal: lifecycle.closing.signal,
    });
  }

  /** The followers that get a slot while this node is the leader. */
  get followers(): readonly SlotOwner[] {
    return this.servedFollowers;
  }

  /** The history of the timeline that this node leads, or null unless it is an established leader. */
  get leads(): History | null {
    return this.clientAccess.state === "open" ? this.history : null;
  }

  reattach({ as, history }: RunningPostgres, followers: readonly SlotOwner[]): void {
    this.servedFollowers = followers;
    this.history = as.kind === "primary" ? history : null;
  }

  /** @param permitted resolves once the start of this promotion is recorded in the state file. */
  async promote(
    action: ActionOf<"promote">,
    permitted: Promise<void>,
  ): Promise<{ history: History; systemIdentifier: string }> {
    const { lifecycle, following } = this;
    let position = action.position;
    if (action.bootstrapping && isEmptyPosition(position)) position = await this.initCluster();
    const starting = following.withoutSql.isActive ? await following.withoutSql.forPromotion(position) : null;
    // The promotion verifies that this has not changed the position.
    if (starting === null && (following.withoutSql.isActive || !lifecycle.requireInstance().hasListener))
      await following.revoke();
    let outcome = await this.tryPromote(action, position, permitted, starting);
    if (outcome.kind === "refused" && outcome.code === "history_above") {
      // A safe start removes the history files of timelines that this node never reached:
      // design/postgres.md#trap-4
      await lifecycle.fence();
      const { position: restartedPosition } = await following.revoke();
      if (comparePositions(restartedPosition, position) !== 0)
        throw new Error(
          `could not promote: the WAL position after a restart is ${formatPosition(restartedPosition)}, expected ` +
            `${formatPosition(position)}. This node stays a standby, and the election is repeated.`,
        );
      outcome = await this.tryPromote(action, position, permitted);
    }
    if (outcome.kind !== "promoted") throw new Error(outcome.reason);
    this.onPromoted(action.syncStandbyNames, outcome.history);
    // No commit waits for this, unless it needs a follower that is two timelines behind.
    const { start, warn } = this.options;
    this.restoringSegments = restorePartialSegments(start.dataDir, start.user).catch((error: unknown) =>
      warn("could not rename a partial WAL segment; a follower on an older timeline may be unable to stream", error),
    );
    this.options.timed("promote: synchronous standbys applied and client access closed", outcome.namesMs);
    this.options.timed("promote: recovery ended", outcome.recoveryMs);
    return { history: outcome.history, systemIdentifier: await lifecycle.requireInstance().systemIdentifier() };
  }

  private async tryPromote(
    { term, syncStandbyNames, followers }: ActionOf<"promote">,
    position: Position,
    permitted: Promise<void>,
    starting: StartingServer | null = null,
  ) {
    const { lifecycle, clientAccess, names, following } = this;
    const withoutSql =
      starting ?? (following.withoutSql.isActive ? await following.withoutSql.forPromotion(position) : null);
    if (withoutSql !== null) await this.promoteBySignal(withoutSql, { term, position }, permitted);
    const instance = lifecycle.forPromotion();
    this.servedFollowers = followers;
    return (withoutSql === null ? promote : completePromotion)({
      session: instance.session,
      slotSession: instance.observer,
      control: createPostgresControl(instance),
      dataDir: this.options.start.dataDir,
      user: instance.user,
      term,
      position,
      names: syncStandbyNames,
      namesConfirmed: names.confirmed === syncStandbyNames,
      followers,
      keepPids: instance.backendPids,
      closeClientAccess: async () => {
        const startedMs = performance.now();
        if (clientAccess.state === "open") await clientAccess.close("ours");
        this.options.timed("promote: client access closed", performance.now() - startedMs);
      },
      permitted,
      deadlineMs: this.lifecycle.hangs.stepLimitMs(PREPARE_DEADLINE_MS),
      stallMs: UNTIL_HUNG_MS,
    });
  }

  /** Resolves once the server accepts SQL. Until it is prepared, it rejects clients, and no standby satisfies a commit. */
  private async promoteBySignal(
    server: StartingServer,
    target: Pick<ActionOf<"promote">, "term" | "position">,
    permitted: Promise<void>,
  ): Promise<void> {
    const { dataDir, user } = this.options.start;
    await permitted;
    await this.lifecycle.promoteStarting(server, () => signalPromotion({ ...target, dataDir, user }));
  }

  /**
   * Creates a new cluster. The core requests this only if every node is empty, and never after data was adopted. An
   * existing directory therefore comes from an earlier bootstrap attempt by this node, and contains no ruleset:
   * design/bootstrap.md#bootstrap
   */
  private async initCluster(): Promise<Position> {
    const { start, walSegmentSizeMb, localeRequirement, reportProblems, warn } = this.options;
    const { locale, problems } = chooseLocale(start.binaries.major, localeRequirement?.() ?? LOCALE_UNCONFIRMED);
    await this.lifecycle.fence();
    const movedTo = await bootstrapDataDir(start, {
      locale,
      ...(walSegmentSizeMb === undefined ? {} : { walSegmentSizeMb }),
    });
    reportProblems("locale", problems);
    for (const { text } of problems) warn(text, null);
    if (movedTo !== null)
      warn(
        `bootstrap moved an existing data directory that this node did not create to ${movedTo}; its data is not ` +
          "part of the new cluster",
        null,
      );
    return (await this.following.revoke()).position;
  }

  /** Called after a promotion or a restart of the primary, with this `synchronous_standby_names` in effect. */
  private onPromoted(syncStandbyNames: string, history: History): void {
    const { lifecycle, names } = this;
    names.setVerified(syncStandbyNames);
    names.selfAck.update(lifecycle.instance, syncStandbyNames);
    this.history = history;
    // Start writing now: the reload that opens client access also loads this file, and clients are waiting for it.
    this.droppingStandbySettings = this.dropStandbySettings();
    // Opening client access awaits this promise and reports its failure.
    this.droppingStandbySettings.catch(() => undefined);
  }

  async restartPrimary(
    op: OpId,
    { syncStandbyNames, deadlineMs }: ActionOf<"restart_primary">,
  ): Promise<PrimaryRestarted> {
    const { lifecycle, clientAccess, history } = this;
    if (history === null) throw new Error("PostgreSQL is not a primary");
    const check = () => checkPreparedTransactions(lifecycle.requireInstance().session, this.options.start.userSettings);
    // A client may prepare another transaction until its session is terminated.
    const declined = (await check()) ?? (await clientAccess.drain(deadlineMs).then(check));
    if (declined === null) {
      await lifecycle.restartPrimary(syncStandbyNames, deadlineMs);
      this.onPromoted(syncStandbyNames, history);
    }
    const flushLsn = await readFlushLsn(lifecycle.requireInstance().session);
    return { kind: "primary_restarted", op, flushLsn, declined, clientAccess: clientAccess.state };
  }

  /** A fast shutdown would expose commits that wait for a quorum, so the clients are drained first. */
  async shutDown(): Promise<void> {
    await this.clientAccess.drain(STOP_DEADLINE_MS);
    await this.lifecycle.stopPrimary();
  }

  private standbySettingsDropped(): Promise<void> {
    const dropping = this.droppingStandbySettings ?? this.dropStandbySettings();
    // After a failure, the next attempt writes the file again.
    this.droppingStandbySettings = null;
    return dropping;
  }

  private dropStandbySettings(): Promise<void> {
    const { dataDir, user } = this.options.start;
    return writeAutoConf(dataDir, { ...LEADER_TIMEOUTS, recovery_end_command: null }, user);
  }

  async writeRecord(action: ActionOf<"write_record">): Promise<Lsn> {
    const { start, credentials } = this.options;
    const [padded] = action.bootstrapping && !action.adopted ? credentials.padded().map(describePadded) : [];
    if (padded !== undefined) throw new Failure("PROMOTION_FAILED", padded.text, { hint: padded.next, layout: "open" });
    const credentialsToCreate = action.bootstrapping ? await credentials.ensure(action.adopted) : null;
    const { session } = this.lifecycle.requireInstance();
    this.isBootstrapping = credentialsToCreate !== null;
    const written = session.exclusively((own) => writeRecord(own, action, start.hba, credentialsToCreate));
    const lsn = await written.catch(async (cause: unknown) => {
      if (credentialsToCreate === null) throw await asReplicatedFault(session, cause, this.options.self);
      const { reason, nextStep } = await diagnoseRefusal(session, cause, this.options.self);
      throw new Failure("PROMOTION_FAILED", reason, { hint: nextStep, layout: "open", cause });
    });
    this.isBootstrapping = false;
    this.recordsWritten++;
    this.roles.checkSoon();
    return lsn;
  }

  /** Also used on a follower, which accepts read-only clients. */
  async openClientAccess(): Promise<void> {
    const { lifecycle, clientAccess } = this;
    const { start, timed } = this.options;
    const instance = lifecycle.requireInstance();
    const leads = this.history !== null;
    const [userLines] = await Promise.all([
      clientAccess.userLines(instance),
      leads ? this.standbySettingsDropped() : null,
    ]);
    await clientAccess.open(instance, userLines, async () => {
      if (leads) await updateSynchronizedStandbySlots(instance.session, start);
    });
    await this.restoringSegments;
    // `ArchiveForkCheck` first inspects a repository, for which no operation may wait.
    if (this.history !== null && start.repository === undefined)
      await beginArchiving(start, instance, this.history, timed);
  }

  async setFollowers(followers: readonly SlotOwner[]): Promise<void> {
    this.servedFollowers = followers;
    const limitMs = this.lifecycle.hangs.stepLimitMs(FOLLOWERS_DEADLINE_MS);
    await restrictToFollowers(this.lifecycle.requireInstance().session, followers, limitMs);
  }

  /** Uses a permanent session, because a new connection would cost a fork in the middle of a failover. */
  async writeWalHeartbeat(): Promise<void> {
    const { background, lockout } = this.lifecycle.requireInstance();
    if (lockout === null) await writeWalRecord(background);
  }
}
