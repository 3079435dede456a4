/** This node's copy of a source on other hosts: its record on disk, its clone, and the private standby that runs on it. */

import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { Failure } from "../../../../core/failure.js";
import type { Durable } from "../../../../core/state/durable.js";
import { formatLsn, type Lsn } from "../../../../core/wal/lsn.js";
import { syncDirectory, writeFileDurably } from "../../../../platform/durable_files.js";
import { wrapError } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { readIntactJsonFile, writeJsonFile } from "../../../../platform/json_file.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import { baseBackup, CloneFailed, discardClone } from "../../../../postgres/clone/base_backup.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { hasData } from "../../../../postgres/data_directory/data_dir.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { readCloneMarker } from "../../../../postgres/data_replacement/clone_marker.js";
import { finishSwap, swap } from "../../../../postgres/data_replacement/swap.js";
import { type PrivateServer, startPrivateServer } from "../../../../postgres/private_server/private_server.js";
import { readLogPart } from "../../../../postgres/server/collector_log.js";
import { conninfo, TCP_KEEPALIVES } from "../../../../postgres/session/conninfo.js";
import { passfileLine } from "../../../../postgres/session/pgpass.js";
import { traitsOf } from "../../../../postgres/versions.js";
import type { DataNodeContext } from "../../../../sidecar/node/service.js";
import { type CopyJson, sourceShape } from "../../schema.js";
import { APPLICATION_NAME, CONNECT_MS, findPrimary } from "./connection.js";
import { releaseWal, retainWal } from "./wal_slot.js";

/** `sealed`: the copy is stopped at the source's final checkpoint. */
const recordShape = z.object({ source: sourceShape, system: z.string(), major: z.number(), sealed: z.boolean() });

export type CopyRecord = z.infer<typeof recordShape>;
export type CopyProgress = Pick<CopyJson, "phase" | "percent" | "lag_bytes">;

const RECEIVER = "select pid from pg_stat_wal_receiver where status = 'streaming'";
/** The sidecar's first login fails too, because its own role does not exist yet. */
const STREAM_ERROR = /FATAL: +(?!role "quorate_|the database system)(.*)/g;
const LOG_TAIL_BYTES = 2048;
/** Longer than the standby waits between two connection attempts. */
const RECONNECT_MS = 8_000;

export const inPhase = (phase: CopyJson["phase"]): CopyProgress => ({ phase, percent: null, lag_bytes: null });

export class SourceCopy {
  record: CopyRecord | null = null;
  /** The end of the source's WAL at the last poll. */
  sourceLsn: Lsn = 0n;
  private server: PrivateServer | null = null;
  private receiverPid: number | undefined;
  private replayed: Lsn = 0n;
  private reconnect = deadlineAfter(RECONNECT_MS);
  /** Contains the source's password. */
  private readonly directory: string;
  private readonly cloneDir: string;

  constructor(private readonly context: DataNodeContext) {
    this.directory = join(context.environment.stateDir, "adopt_source");
    this.cloneDir = `${context.environment.dataDir}.source`;
  }

  /** Runs before the sidecar inspects its data directory, and moves a complete clone there. */
  async load(): Promise<void> {
    const { dataDir, user, durable, programs } = this.context.environment;
    if (hasOwnData(durable)) return;
    this.record = await readIntactJsonFile(join(this.directory, "source.json"), recordShape);
    if (this.record === null) return;
    await programs.select(this.record.major);
    await finishSwap(dataDir, user);
    if ((await this.isCloned()) && !(await hasData(dataDir)))
      await swap({ dataDir, cloneDir: this.cloneDir, oldDir: `${dataDir}.old`, user });
  }

  async store(record: CopyRecord): Promise<void> {
    const { stateDir, user } = this.context.environment;
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
    await syncDirectory(stateDir);
    await writeJsonFile(join(this.directory, "source.json"), record, { user, checksum: true });
    this.record = record;
  }

  /** Removes the password and an unused clone, and leaves the data directory alone. */
  async forget(): Promise<void> {
    await releaseWal();
    if (!(await exists(this.directory))) return;
    await discardClone(this.cloneDir);
    await rm(this.directory, { recursive: true, force: true });
    await syncDirectory(this.context.environment.stateDir);
    this.record = null;
  }

  async isCloned(): Promise<boolean> {
    return (await readCloneMarker(this.cloneDir)).kind === "complete";
  }

  async clone({ source, system, major }: CopyRecord, signal: AbortSignal, report: (progress: CopyProgress) => void) {
    const { node, environment, log } = this.context;
    const { max_rate_kb_per_s: rate, at_once: atOnce } = node.rejoin;
    const primary = await findPrimary(source, system);
    await releaseWal();
    await retainWal(async () => primary, 0n);
    await baseBackup({
      source: primary.login,
      dir: this.cloneDir,
      replaces: environment.dataDir,
      user: environment.user,
      major,
      atOnce,
      signal,
      applicationName: `${APPLICATION_NAME}_${node.id}`,
      ...(rate === null ? {} : { maxRateKbPerS: rate }),
      warn: (text, err) => log.logger.warn({ err }, text),
      onProgress: ({ receivedBytes, totalBytes }) =>
        report({
          ...inPhase("cloning"),
          percent: totalBytes && Math.min(99, Math.floor((100 * receivedBytes) / totalBytes)),
        }),
    }).catch((error: unknown) => {
      throw error instanceof CloneFailed ? wrapError("copy_failed", "", error) : error;
    });
  }

  /** Keeps the standby running. @throws if it does not stream. */
  async follow(record: CopyRecord, signal: AbortSignal, retainsWal: boolean): Promise<CopyProgress> {
    const retain = async () =>
      retainsWal ? retainWal(() => findPrimary(record.source, record.system), this.replayed) : null;
    if (this.server === null) await retain();
    const before = this.replayed;
    const server = await this.replayUntil(record, signal, 0n);
    const sourceLsn = await retain();
    this.sourceLsn = sourceLsn ?? this.sourceLsn;
    const lag_bytes = sourceLsn === null ? null : Math.max(0, Number(sourceLsn - this.replayed));
    const session = await server.connect();
    const [receiver] = await session.query<{ pid: number }>(RECEIVER).finally(() => session.close());
    // A walreceiver also has that status for the moment in which its request for removed WAL fails.
    const isStreaming = receiver !== undefined && receiver.pid === this.receiverPid;
    this.receiverPid = receiver?.pid;
    if (isStreaming || this.replayed > before) this.reconnect = deadlineAfter(RECONNECT_MS);
    if (!this.reconnect.hasPassed()) return { ...inPhase(isStreaming ? "following" : "starting"), lag_bytes };
    const tail = await readLogPart(server.logFile, LOG_TAIL_BYTES, (size) => Math.max(0, size - LOG_TAIL_BYTES));
    const cause = [...tail.toString().matchAll(STREAM_ERROR)].at(-1)?.[1] ?? `see ${server.logFile}`;
    if (/has already been removed/.test(cause))
      throw new Failure("wal_removed", "the source has removed WAL that the copy needs, so it must be cloned again");
    throw new Failure("not_streaming", `could not stream from the source: ${cause}`);
  }

  /** Replays the final checkpoint, and shuts down cleanly, which makes it the copy's restartpoint. */
  async stopAt(record: CopyRecord, signal: AbortSignal, checkpoint: Lsn): Promise<void> {
    const server = await this.replayUntil(record, signal, checkpoint);
    this.server = null;
    await server.stop();
    const { checkpointLsn } = await readControlData(this.context.environment.dataDir);
    if (checkpointLsn !== checkpoint) throw new Error(`the copy stopped at checkpoint ${formatLsn(checkpointLsn)}`);
  }

  async killServer(): Promise<void> {
    const { server } = this;
    this.server = null;
    await server?.kill();
  }

  private async replayUntil(record: CopyRecord, signal: AbortSignal, lsn: Lsn): Promise<PrivateServer> {
    try {
      this.server ??= await this.startServer(record, signal);
      this.replayed = await this.server.waitUntil((replayed) => replayed > lsn);
      return this.server;
    } catch (error) {
      await this.killServer();
      throw error;
    }
  }

  private async startServer({ source, system }: CopyRecord, signal: AbortSignal): Promise<PrivateServer> {
    const { node, environment } = this.context;
    const {
      dataDir: dir,
      stateDir,
      user,
      programs: { binaries },
    } = environment;
    const control = await readControlData(dir);
    const file = await readHistory(dir, control.checkpointTimeline);
    const wasPrimary = !(await exists(join(dir, "standby.signal"))) && !(await exists(join(dir, "backup_label")));
    if (String(control.systemIdentifier) !== system || wasPrimary || file.kind !== "history")
      throw new Failure("foreign_directory", `${dir} is not a standby of the source`);
    const [passfile, sslrootcert] = [join(this.directory, "pgpass"), join(this.directory, "ca.crt")];
    await writeFileDurably({
      path: passfile,
      content: passfileLine(source.password ?? ""),
      user,
    });
    await (source.ca === null
      ? rm(sslrootcert, { force: true })
      : writeFileDurably({ path: sslrootcert, content: source.ca, user }));
    const primary_conninfo = conninfo({
      host: source.servers.map(({ host }) => host).join(),
      port: source.servers.map(({ port }) => port).join(),
      target_session_attrs: "primary",
      user: source.user,
      passfile,
      sslmode: source.sslmode,
      sslrootcert,
      application_name: `${APPLICATION_NAME}_${node.id}`,
      connect_timeout: String(CONNECT_MS / 1000),
      ...(traitsOf(binaries.major).requireAuth ? { require_auth: "scram-sha-256,none" } : {}),
      ...TCP_KEEPALIVES,
    });
    // The source ends SQL sessions before its final checkpoint, so only the walreceiver's own slot protects the last WAL.
    const settings = {
      primary_conninfo,
      wal_receiver_create_temp_slot: "on",
      recovery_target_timeline: "latest",
      hot_standby_feedback: "off",
    };
    const superuser = node.postgres.superuser.user;
    this.replayed = 0n;
    return startPrivateServer({
      binaries,
      user,
      stateDir,
      dir,
      superuser,
      signal,
      settings,
      name: "source",
      history: file.history,
    });
  }
}

/** Whether the core has taken responsibility for the data directory. */
export function hasOwnData({ hadData, bootstrapping, joining }: Durable): boolean {
  return hadData || bootstrapping > 0n || joining > 0n;
}
