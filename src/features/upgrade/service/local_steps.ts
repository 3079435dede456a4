import { Failure } from "../../../core/failure.js";
import { applyDelayMsOf } from "../../../core/view/apply_delay.js";
import { type Lsn, parseLsn } from "../../../core/wal/lsn.js";
import type { Position } from "../../../core/wal/position.js";
import { checkDiskSpace } from "../../../platform/disk_space.js";
import { syncFile } from "../../../platform/durable_files.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { parseHistoryFile } from "../../../postgres/data_directory/history_file.js";
import type { LocalPostgres } from "../../../postgres/local_postgres.js";
import type { Instance } from "../../../postgres/server/instance.js";
import type { SafeStartOptions } from "../../../postgres/server/start_options.js";
import { oneRow } from "../../../postgres/session/runner.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import { WalStore } from "../../../witness/wal_store.js";
import type { Witness } from "../../../witness/witness.js";
import { findRegistrationProblems } from "../../adoption/debian_registration.js";
import type { FirstWal, UpgradeResponse } from "../schema.js";
import { describeCheckpoint, formatOf, requireShutDownAt } from "./files/checkpoint.js";
import { scratchPaths } from "./files/scratch.js";
import { stageDirectory } from "./files/stage.js";
import { readServerFacts } from "./inventory.js";
import { checkLayout, checkUpgradeHost, findTargetBinaries } from "./rehearsal/host.js";
import { tryStaged } from "./rehearsal/trial.js";

export interface LocalSteps {
  check(to: number, signal: AbortSignal): Promise<UpgradeResponse>;
  tryBundle(to: number, signal: AbortSignal): Promise<UpgradeResponse>;
  replayLsn(): Promise<Lsn>;
  restartpoint(): Promise<unknown>;
  /** Shuts down cleanly. Nothing starts the server again until the sidecar restarts. */
  stop(): Promise<void>;
  stage(checkpoint: Position, wal: FirstWal, signal: AbortSignal): Promise<void>;
}

export interface DataNode {
  readonly postgres: Pick<LocalPostgres, "instance" | "close" | "holdAfterShutdown">;
  readonly start: SafeStartOptions;
}

export function runningInstance({ postgres }: DataNode): Instance {
  if (postgres.instance === null) throw new Failure("not_running", "PostgreSQL is not running");
  return postgres.instance;
}

export function dataNodeSteps({ node, core }: NodeContext, local: DataNode): LocalSteps {
  const { start } = local;
  const { dataDir } = start;
  return {
    async check(to, signal) {
      // The old package is removed afterwards, also from a delayed observer.
      const [registered] = await findRegistrationProblems(dataDir);
      if (registered !== undefined) throw new Failure(registered.code, registered.text, { hint: registered.next });
      const binaries = await findTargetBinaries(node, start, to);
      const role = applyDelayMsOf(core.loop.state) > 0 ? "delayed" : "data";
      if (role === "data") await checkUpgradeHost(node, start, binaries, signal);
      const format = formatOf(await readControlData(dataDir));
      const lost_slots = role === "data" ? (await readServerFacts(runningInstance(local))).lostSlots : [];
      return { kind: "checked", role, version: binaries.version, format, lost_slots };
    },
    async tryBundle(to, signal) {
      const startedMs = performance.now();
      await stageDirectory({ dataDir, major: start.binaries.major, checkpoint: null, signal });
      const stage_ms = performance.now() - startedMs;
      const binaries = await findTargetBinaries(node, start, to);
      return { kind: "tried", stage_ms, ...(await tryStaged(runningInstance(local), start, binaries, signal)) };
    },
    async replayLsn() {
      const sql = "select pg_last_wal_replay_lsn()::text as lsn";
      return parseLsn((await oneRow<{ lsn: string }>(runningInstance(local).background, sql)).lsn);
    },
    restartpoint: () => runningInstance(local).withSession((session) => session.query("checkpoint")),
    stop: () => local.postgres.close(true),
    async stage(position, _wal, signal) {
      await checkLayout(dataDir);
      const checkpoint = describeCheckpoint(await requireShutDownAt(dataDir, position));
      await stageDirectory({ dataDir, major: start.binaries.major, checkpoint, signal });
    },
  };
}

/** The witness starts again with the first WAL of the new version, so it counts from the first commit. */
export function witnessSteps({ environment }: NodeContext, witness: Witness): LocalSteps {
  return {
    async check() {
      const { dir, segmentBytes } = witness.requireWal();
      await checkDiskSpace([{ directory: dir, bytes: 2 * segmentBytes }], 0);
      return { kind: "checked", role: "witness", version: "", format: {} };
    },
    tryBundle: () => Promise.reject(new Error("a witness has no catalogs")),
    replayLsn: async () => witness.requireWal().flushedTo,
    restartpoint: () => Promise.resolve(),
    stop: () => witness.close(),
    async stage(checkpoint, first) {
      const { dir, systemIdentifier, segmentBytes, storedRulesets } = witness.requireWal();
      const timeline = checkpoint.timeline + 1n;
      const file = parseHistoryFile(timeline, Buffer.from(first.history));
      if (file.kind !== "history") throw new Error(`the history of timeline ${timeline} is invalid`);
      const { staged } = scratchPaths(dir);
      const wal = await WalStore.begin(staged, environment.user, {
        systemIdentifier,
        segmentBytes,
        serverVersion: first.version,
        from: BigInt(first.from),
        history: file.history,
        rulesets: { ...storedRulesets, begun: [] },
      });
      await wal.append(timeline, [Buffer.from(first.bytes, "base64")]).finally(() => wal.close());
      if (wal.position?.lsn !== wal.flushedTo) throw new Error("the first WAL does not end with a complete record");
      await syncFile(staged);
    },
  };
}
