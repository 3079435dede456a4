/** The sidecar's part of `quorate adopt --from`: design/bootstrap.md#adoption-from-other-hosts */

import { isDeepStrictEqual } from "node:util";
import { membersOf } from "../../config/cluster_config.js";
import { errorCodeOf, Failure } from "../../core/failure.js";
import type { AdoptionBlocker } from "../../core/messages/unmanaged.js";
import { findClusterBlockers, primaryCannotLead } from "../../core/operations/adopt.js";
import type { Durable } from "../../core/state/durable.js";
import { unmanagedNodes, unmanagedPostgresOf } from "../../core/view/adoption.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import { Periodic } from "../../platform/periodic.js";
import { type Deadline, deadlineAfter, pollUntil } from "../../platform/polling.js";
import { hasData } from "../../postgres/data_directory/data_dir.js";
import { keptPath } from "../../postgres/data_replacement/kept_data.js";
import { setDataAside } from "../../postgres/data_replacement/set_aside.js";
import { killPrivateServer } from "../../postgres/private_server/launch.js";
import type { ShutdownMode } from "../../sidecar/node/local_node.js";
import { type DataNodeContext, handleRpc, type Service } from "../../sidecar/node/service.js";
import { type CopyJson, SOURCE_RPC, type Source, type SourceRequest } from "./schema.js";
import type { CopyRole } from "./service/session.js";
import { findPrimary } from "./service/source/connection.js";
import { type CopyProgress, type CopyRecord, hasOwnData, inPhase, SourceCopy } from "./service/source/copy.js";
import { checkSourceServers, findWalBlockers } from "./service/source/cutover_checks.js";
import { findClonedBlockers, findSourceBlockers } from "./service/source/preflight.js";
import { releaseWal } from "./service/source/wal_slot.js";
import { adoptionOptions } from "./service.js";
import { describeCopy } from "./text.js";

const POLL_MS = 1_000;
/** A clone that fails near its end must not load the source continuously. */
const CLONE_RETRY_MS_MAX = 1_800_000;
/** A node that keeps failing stops retaining the source's WAL after this time. */
const RETENTION_MS = 600_000;
/** How long a check of the source's servers permits the adoption. */
const NOMINATION_MS = 30_000;
const PEER_STATUS_MS = 10_000;

interface Outcome {
  readonly blockers?: readonly AdoptionBlocker[];
  readonly kept?: string;
}

const refuse = (code: string, reason: string, nextStep: string): Outcome => ({
  blockers: [{ code, reason, nextStep }],
});

export class SourceService implements Service {
  readonly rpcs = [
    handleRpc(SOURCE_RPC, async (request) => ({ kind: "copy" as const, copy: await this.respond(request) })),
  ];
  private readonly passes = new Periodic(() => this.pass(), { pauseMs: () => this.pauseMs() });
  private readonly stopped = new AbortController();
  private work = new AbortController();
  private readonly requests = new Mutex();
  private progress = inPhase("starting");
  private failure: { readonly error: CopyJson["error"]; readonly count: number; readonly retention: Deadline } | null =
    null;
  private nomination = deadlineAfter(0);
  /** The core reads the data directory only when the sidecar starts. */
  private needsRestart = false;

  private constructor(
    private readonly context: DataNodeContext,
    private readonly copy: SourceCopy,
    private readonly sidecar: { readonly restart: () => void; readonly inspect: () => Promise<void> },
  ) {}

  static async open(context: DataNodeContext, sidecar: SourceService["sidecar"]): Promise<SourceService> {
    const copy = new SourceCopy(context);
    await copy.load();
    return new SourceService(context, copy, sidecar);
  }

  start(): void {
    void this.passes.start().run();
  }

  async stop(mode: ShutdownMode): Promise<void> {
    this.stopped.abort();
    await this.interrupt().catch((err: unknown) =>
      this.context.log.logger.warn({ err }, "could not stop the copy of the source"),
    );
    await this.requests.idle();
    if (mode !== "reload") await releaseWal();
  }

  readonly role = (): CopyRole => {
    const { record } = this.copy;
    if (record === null) return null;
    if (!record.sealed) return "following";
    return this.durable.adopting != null || !this.nomination.hasPassed() ? "nominated" : "sealed";
  };

  private get durable(): Durable {
    return this.context.core.state?.durable ?? this.context.environment.durable;
  }

  private get isAdopted(): boolean {
    return hasOwnData(this.durable) || this.durable.adopting != null;
  }

  private pauseMs(): number | null {
    if (this.copy.record === null && !this.needsRestart && this.failure === null) return null;
    return this.progress.phase === "cloning"
      ? Math.min(POLL_MS * 2 ** (this.failure?.count ?? 0), CLONE_RETRY_MS_MAX)
      : POLL_MS;
  }

  private async pass(): Promise<void> {
    const { signal } = this.work;
    try {
      await this.advance(signal);
      this.failure = null;
    } catch (cause) {
      if (signal.aborted) return;
      const error = { code: errorCodeOf(cause, "copy_failed"), message: errorMessage(cause) };
      const { count = 0, retention = deadlineAfter(RETENTION_MS) } = this.failure ?? {};
      this.failure = { error, count: count + 1, retention };
      if (this.progress.phase === "cloning" || retention.hasPassed()) await releaseWal();
    }
    this.report(this.progress);
    if (this.needsRestart) this.sidecar.restart();
  }

  private async advance(signal: AbortSignal): Promise<void> {
    const { copy } = this;
    if (hasOwnData(this.durable)) return copy.forget();
    if (copy.record === null || copy.record.sealed || this.needsRestart) return;
    if (await hasData(this.context.environment.dataDir)) {
      this.progress = await copy.follow(copy.record, signal, this.failure?.retention.hasPassed() !== true);
      return;
    }
    this.failure &&= { ...this.failure, error: null };
    this.report(inPhase("cloning"));
    if (!(await copy.isCloned())) await copy.clone(copy.record, signal, (progress) => this.report(progress));
    this.needsRestart = true;
  }

  private report(progress: CopyProgress): void {
    this.progress = progress;
    const text = `quorate adopt --from: ${describeCopy({ ...this.toJson({}), lag_bytes: null })}`;
    const code = this.toJson({}).error === null ? "adopting_source" : "source_copy_failed";
    const next = "repeat that command to check all nodes, then run quorate adopt --cutover or --cancel";
    this.context.problems.report("adopt_source", this.copy.record === null ? [] : [{ code, text, next }]);
  }

  private toJson({ blockers = [], kept }: Outcome): CopyJson {
    const { record } = this.copy;
    const settled = this.isAdopted ? "adopted" : record === null ? "empty" : record.sealed ? "sealed" : null;
    return {
      id: this.context.node.id,
      ...(this.needsRestart ? inPhase("starting") : settled === null ? this.progress : inPhase(settled)),
      may_lead: this.context.core.read(primaryCannotLead)?.length === 0,
      error: settled === null ? (this.failure?.error ?? null) : null,
      blockers: blockers.map(({ code, reason, nextStep }) => ({ code, reason, next_step: nextStep })),
      kept: kept ?? null,
    };
  }

  private async respond(request: SourceRequest): Promise<CopyJson> {
    if (request.kind === "status") return this.toJson({});
    const result = await this.requests.run(() =>
      this.execute(request)
        .catch((error) =>
          refuse(errorCodeOf(error, "check_failed"), errorMessage(error), "fix the error, and repeat the command"),
        )
        .finally(() => this.stopped.signal.aborted || this.passes.start()),
    );
    // The command repeats a request that gets no response.
    if (this.stopped.signal.aborted) throw new Error("the sidecar is restarting");
    return this.toJson(result);
  }

  private async execute(request: SourceRequest): Promise<Outcome> {
    this.stopped.signal.throwIfAborted();
    if (this.isAdopted)
      return refuse(
        "cluster_exists",
        "the node already has the data of a cluster",
        "check quorate status; a new cluster must first start with adopt: true",
      );
    if (request.kind === "check") return this.check(request.source, request.trial);
    if ("checkpoint" in request) return this.cutOver(request);
    this.nomination = deadlineAfter(0);
    return request.kind === "follow" ? this.follow(request.source) : this.cancel();
  }

  private async check(source: Source, trial: boolean): Promise<Outcome> {
    const { config } = this.context;
    const { record } = this.copy;
    if (config.kubernetes !== undefined)
      return refuse("not_in_kubernetes", "pods cannot adopt a server", "use quorate migrate");
    if (config.adopt !== true)
      return refuse(
        "not_configured",
        "the node would bootstrap an empty cluster",
        "set adopt: true on every host, and run quorate reload --all",
      );
    const primary = await this.findPrimary(source);
    const options = adoptionOptions(this.context);
    const nodes = membersOf(config.nodes).filter(({ witness }) => !witness).length;
    const blockers = [
      ...(await findSourceBlockers({
        options,
        source,
        primary,
        nodes,
        trial,
        needsSpace: record === null,
        signal: this.stopped.signal,
      })),
      ...(this.toJson({}).phase === "following" ? await findClonedBlockers(options.start) : []),
    ];
    return { blockers: [...(await this.clusterBlockers()), ...blockers] };
  }

  /** Waits for the status of a sidecar that is restarting. */
  private async clusterBlockers(): Promise<readonly AdoptionBlocker[]> {
    const find = () => findClusterBlockers(this.context.core.loop.state);
    await pollUntil(deadlineAfter(PEER_STATUS_MS), 50, () => find().length === 0, this.stopped.signal);
    return find();
  }

  /** @throws unless this node can hold a copy of that primary. */
  private async findPrimary(source: Source) {
    const { dataDir, programs } = this.context.environment;
    if (this.copy.record === null && (await hasData(dataDir)))
      throw new Failure("data_dir_not_empty", `${dataDir} contains other data, which must be moved aside`);
    const primary = await findPrimary(source, this.copy.record?.system);
    await programs.select(primary.major);
    return primary;
  }

  private async follow(source: Source): Promise<Outcome> {
    const { system, major } = await this.findPrimary(source);
    const record = { source, system, major, sealed: false };
    const error = this.failure?.error;
    if (isDeepStrictEqual(record, this.copy.record) && error == null) return {};
    const outcome = error?.code === "wal_removed" ? await this.cancel() : {};
    await this.interrupt();
    await this.unseal(record);
    return outcome;
  }

  /** Once the core has seen that the copy follows the source, no election can take it over. */
  private async unseal(record: CopyRecord): Promise<void> {
    const before = this.copy.record;
    await this.copy.store({ ...record, sealed: false });
    await this.sidecar.inspect();
    if (!this.isAdopted) return;
    if (before !== null) await this.copy.store(before);
    throw new Failure("cluster_exists", "the cutover has already begun");
  }

  /** The copy is kept, since the source may have been lost in the meantime. */
  private async cancel(): Promise<Outcome> {
    const { dataDir, user } = this.context.environment;
    if (this.copy.record === null) return {};
    await this.interrupt();
    await releaseWal();
    if (this.copy.record.sealed) await this.unseal(this.copy.record);
    const time = String(Date.now());
    const kept = (await hasData(dataDir)) ? keptPath(dataDir, "unused", time) : null;
    if (kept !== null) {
      await killPrivateServer(dataDir);
      await setDataAside(dataDir, time, user, kept);
      this.needsRestart = true;
    }
    await this.copy.forget();
    this.report(this.progress);
    return kept === null ? {} : { kept };
  }

  private async cutOver({
    kind,
    checkpoint,
    assumeStopped,
  }: Extract<SourceRequest, { checkpoint: unknown }>): Promise<Outcome> {
    const {
      core,
      environment: { dataDir },
    } = this.context;
    const { record } = this.copy;
    if (record === null || !(await hasData(dataDir)))
      return refuse(
        "not_cloned",
        "the node has no copy of the source",
        "run quorate adopt --from while the source is running",
      );
    const servers = await checkSourceServers(record.source, assumeStopped);
    const blockers = [
      ...servers.blockers,
      ...(await findWalBlockers(dataDir, checkpoint, this.copy.sourceLsn, servers.standbys)),
      ...(await this.clusterBlockers()),
      ...(await findClonedBlockers(adoptionOptions(this.context).start)),
    ];
    if (kind === "verify" || blockers.length > 0) return { blockers };
    if (!record.sealed) {
      await this.passes.stop();
      await this.copy.stopAt(record, this.work.signal, parseLsn(checkpoint.lsn));
      const late = await findWalBlockers(dataDir, checkpoint);
      if (late.length > 0) return { blockers: late };
      await this.copy.store({ ...record, sealed: true });
    }
    if (kind === "nominate") {
      this.nomination = deadlineAfter(NOMINATION_MS);
      // The adoption names any node whose new status is still missing after that.
      const isSealed = (id: string) => unmanagedPostgresOf(core.loop.state, id)?.objections.length === 0;
      await pollUntil(deadlineAfter(PEER_STATUS_MS), 10, () => unmanagedNodes(core.loop.state).every(isSealed));
    }
    await this.sidecar.inspect();
    return {};
  }

  /** Ends the clone or the standby. The passes resume after the current request. */
  private async interrupt(): Promise<void> {
    this.work.abort();
    await this.passes.stop();
    await this.copy.killServer();
    if (!this.stopped.signal.aborted) this.work = new AbortController();
    this.failure = null;
    this.progress = inPhase("starting");
  }
}
