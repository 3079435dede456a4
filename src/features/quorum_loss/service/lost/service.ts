/** Executes the requests of `quorate lost-commits`, and the query of `quorate force-remove` for the last surviving commit. */

import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { applyDelayOf } from "../../../../config/apply_delay.js";
import { isLoopback } from "../../../../config/hosts.js";
import { errorCodeOf, Failure } from "../../../../core/failure.js";
import type { State } from "../../../../core/state/state.js";
import { formatLsn, type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import { errorMessage } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { formatBytes, formatMicros } from "../../../../platform/format.js";
import { deadlineAfter, withTimeout } from "../../../../platform/polling.js";
import { ProgressDeadline } from "../../../../platform/progress.js";
import { readRemovals } from "../../../../postgres/rulesets/force_removed_table.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { Job } from "../../../../sidecar/node/jobs.js";
import { nodeViewOf } from "../../../../sidecar/node/node_view.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { isDown, isSettled } from "../../decide/removed_node.js";
import type { LostRequest, LostResponse, SavedReport } from "../../schema/lost.js";
import { findRelations, type WithDatabase } from "../lost_wal/catalog.js";
import { type LocalWal, lastTransactionTime } from "../lost_wal/local_wal.js";
import { saveReport } from "./save_report.js";
import { saveRows } from "./save_rows.js";
import { FILES, type Progress, readReport, readReports } from "./saved_loss.js";

/** `force-remove` waits for this search. */
const LAST_COMMIT_MS = 2_000;
/** A request waits this long for the result of a save before it reports progress. */
const RESULT_WAIT_MS = 1_000;
/** A command that was waiting has received the cancellation by then, so a later request is a new attempt. */
const CANCELLED_KEPT_MS = 5_000;
const READ_BYTES = 2 ** 20;
const WAIT_POLL_MS = 100;
const REPLAY_STALL_MS = 60_000;

export interface LostParts extends Pick<NodeContext, "node" | "core" | "jobs"> {
  readonly wal: () => Promise<LocalWal>;
  readonly instance: () => Instance | null;
}

type Request<Kind> = Extract<LostRequest, { kind: Kind }>;

export class LostService {
  private saving: { readonly key: string; readonly job: Job; readonly result: Promise<LostResponse> } | null = null;
  private readonly closed = new AbortController();
  private readonly root: string;

  constructor(private readonly parts: LostParts) {
    this.root = join(parts.node.data_dir, "lost");
  }

  handle(request: LostRequest): Promise<LostResponse> {
    return this.execute(request).catch((error: unknown) => ({
      kind: "refused",
      code: errorCodeOf(error, "failed"),
      message: `${this.parts.node.id}: ${errorMessage(error)}`,
    }));
  }

  /** Null until the report and the WAL of this incarnation are durable. */
  saved(): Promise<SavedReport | null> {
    return readReport(join(this.root, this.state.durable.incarnation));
  }

  /** Resolves once a save has stopped writing files. */
  async close(): Promise<void> {
    this.closed.abort(new Failure("stopping", "the sidecar is stopping", { hint: "repeat the command" }));
    await this.saving?.job.ended;
  }

  /** Runs one save at a time. The command repeats its request until it receives the result. */
  private async poll(request: LostRequest, work: (progress: Progress) => Promise<LostResponse>): Promise<LostResponse> {
    const key = JSON.stringify(request);
    const last = this.saving?.job;
    if (last?.signal.aborted && last.endedMs !== null && performance.now() - last.endedMs > CANCELLED_KEPT_MS)
      this.saving = null;
    if (this.saving === null) {
      const job = this.parts.jobs.add(new Job({ description: "saving the lost commits" }));
      const progress = (text: string) => {
        for (const { signal } of [this.closed, job]) signal.throwIfAborted();
        job.progress(text);
      };
      this.saving = { key, job, result: job.run(() => work(progress)) };
    }
    const { saving } = this;
    const { job, result } = saving;
    await withTimeout(Promise.allSettled([result]), RESULT_WAIT_MS, () => [], { ref: false });
    if (job.hasEnded && this.saving === saving) this.saving = null;
    if (!job.hasEnded) return { kind: "working", progress: job.phase };
    return saving.key === key ? result : { kind: "working", progress: "starting" };
  }

  private get state(): State {
    const { state } = this.parts.core;
    if (state === null) throw new Failure("not_ready", "the sidecar is still starting");
    return state;
  }

  private async execute(request: LostRequest): Promise<LostResponse> {
    switch (request.kind) {
      case "last_commit":
        return this.lastCommit(request.before_term);
      case "removals":
        return this.removals();
      case "relations":
        return { kind: "relations", databases: await findRelations(this.withDatabase, request.wanted) };
      case "reports": {
        const { incarnation, forceRemoved } = this.state.durable;
        return {
          kind: "reports",
          incarnation,
          is_removed: forceRemoved === true,
          reports: await readReports(this.root),
        };
      }
      case "save":
        return this.poll(request, (progress) => this.save(request, progress));
      case "save_rows":
        return this.poll(request, (progress) => this.saveRows(request.incarnation, progress));
      case "read":
        return this.read(request);
    }
  }

  private readonly withDatabase: WithDatabase = async (database, use) => {
    const instance = this.parts.instance();
    if (instance === null) throw new Failure("postgres_not_running", "PostgreSQL is not running");
    return instance.withSession(use, { database, lockTimeoutMs: 5_000 });
  };

  private async lastCommit(beforeTerm: number | null): Promise<LostResponse> {
    const deadline = deadlineAfter(LAST_COMMIT_MS);
    const wal = await this.parts.wal();
    const isPast = beforeTerm !== null && wal.history.timeline >= beforeTerm;
    const to = isPast ? wal.history.ancestors.findLast(({ timeline }) => timeline < beforeTerm)?.end : wal.end.lsn;
    const micros = to === undefined ? null : await lastTransactionTime(wal, to, () => deadline.hasPassed());
    return { kind: "last_commit", time: micros === null ? null : formatMicros(micros) };
  }

  private async removals(): Promise<LostResponse> {
    const view = this.state.volatile.leading === null ? null : nodeViewOf(this.state);
    if (view === null) throw new Failure("not_leader", "the node is not an established leader");
    const ancestors = view.history.ancestors.map(({ timeline, end }) => ({
      timeline: Number(timeline),
      end: formatLsn(end),
    }));
    const history = { timeline: Number(view.history.timeline), ancestors };
    return { kind: "removals", history, removals: await this.withDatabase("postgres", readRemovals) };
  }

  private async save(request: Request<"save">, progress: Progress): Promise<LostResponse> {
    const { incarnation, history, relations } = request;
    const directory = join(this.root, incarnation);
    const report = await readReport(directory);
    if (report !== null) return { kind: "saved", report };
    const { wal, hasCatalog } = await this.untilFinal(incarnation, progress);
    const ancestors = history.ancestors.map(({ timeline, end }) => ({
      timeline: BigInt(timeline),
      end: parseLsn(end),
    }));
    const result = await saveReport({
      node: this.parts.node.id,
      incarnation,
      directory,
      wal,
      cluster: { timeline: BigInt(history.timeline), ancestors },
      term: BigInt(request.term),
      withDatabase: hasCatalog ? this.withDatabase : null,
      relations,
      progress,
    });
    if ("report" in result) return { kind: "saved", report: result.report };
    return { kind: "unnamed", wanted: result.wanted.map((each) => ({ ...each, numbers: [...each.numbers] })) };
  }

  private async saveRows(incarnation: string, progress: Progress): Promise<LostResponse> {
    const directory = join(this.root, incarnation);
    const report = await readReport(directory);
    if (report === null) throw new Failure("not_saved", `${directory} contains no report`);
    if (await exists(join(directory, FILES.rows))) return { kind: "saved", report };
    if (!report.has_catalog || !(await this.untilFinal(incarnation, progress)).hasCatalog)
      throw new Failure("rows_unavailable", "no PostgreSQL server has replayed its WAL, so the rows cannot be read");
    await saveRows(directory, this.withDatabase, progress);
    return { kind: "saved", report };
  }

  /** Waits until the node writes and receives no WAL, and its PostgreSQL has replayed all or cannot start. */
  private async untilFinal(incarnation: string, progress: Progress) {
    if (this.state.durable.incarnation !== incarnation)
      throw new Failure("data_replaced", "the node has rejoined, and its former data has been replaced");
    if (this.state.durable.forceRemoved !== true)
      throw new Failure("not_notified", "no member has notified the node of its removal yet", {
        hint: "restore its network connection to the members",
      });
    while (!isSettled(this.state) && !isDown(this.state.volatile.postgres)) {
      const { fault } = this.state.volatile.postgres;
      progress(`waiting for PostgreSQL to start as a standby${fault === null ? "" : `: ${fault}`}`);
      await delay(WAIT_POLL_MS);
    }
    const wal = await this.parts.wal();
    const { node } = this.parts;
    const { postgres } = this.state.volatile;
    const hasCatalog = !node.witness && applyDelayOf(node) === 0 && !isDown(postgres) && postgres.sql === "accepted";
    if (hasCatalog) await this.untilReplayed(wal.end.lsn, progress);
    return { wal, hasCatalog };
  }

  private untilReplayed(end: Lsn, progress: Progress): Promise<void> {
    return this.withDatabase("postgres", async (session) => {
      const stall = new ProgressDeadline(REPLAY_STALL_MS);
      for (;;) {
        const [row] = await session.query<{ lsn: string | null }>("select pg_last_wal_replay_lsn() as lsn");
        const replayed = parseLsn(row?.lsn ?? "0/0");
        if (replayed >= end) return;
        stall.reached(replayed);
        if (stall.hasPassed())
          throw new Failure(
            "replay_stalled",
            `WAL replay has stopped at ${formatLsn(replayed)}, before ${formatLsn(end)}`,
            { hint: "check the server log" },
          );
        progress(`replaying, ${formatBytes(Number(end - replayed))} of WAL remaining`);
        await delay(WAIT_POLL_MS);
      }
    });
  }

  private async read({ incarnation, file, offset }: Request<"read">): Promise<LostResponse> {
    const { node } = this.parts;
    const path = join(this.root, incarnation, FILES[file]);
    if (file === "rows" && node.tls === null && !(isLoopback(node.host) && process.platform === "linux"))
      throw new Failure("not_authenticated", "rows are not sent to a client that cannot be authenticated", {
        hint: `enable TLS, or read ${path} on the node`,
      });
    const handle = await open(path, "r");
    try {
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(READ_BYTES), 0, READ_BYTES, offset);
      return { kind: "bytes", base64: buffer.toString("base64", 0, bytesRead) };
    } finally {
      await handle.close();
    }
  }
}
