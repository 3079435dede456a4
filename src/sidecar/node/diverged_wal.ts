/** Records in the leadership history how nodes handled diverged WAL, and expires this node's copies of truncated WAL. */

import { rm } from "node:fs/promises";
import { whyKeep } from "../../core/retention/rule.js";
import { type DivergedWalRecord, divergedWalKey, reportedDivergedWal } from "../../core/status/diverged_wal.js";
import { Periodic } from "../../platform/periodic.js";
import { recordDivergedWal } from "../../postgres/rulesets/leadership_table.js";
import { OPTIONAL_WORK } from "../../postgres/session/local_connector.js";
import { listKeptTails } from "../../postgres/truncation/kept_tails.js";
import type { LocalNode } from "./local_node.js";
import type { NodeContext, Service } from "./service.js";

const STORE_INTERVAL_MS = 1_000;
const EXPIRY_INTERVAL_MS = 10_000;

export class DivergedWalService implements Service {
  private readonly tasks: readonly Periodic[];
  private stored: readonly DivergedWalRecord[] = [];

  constructor(
    private readonly context: NodeContext,
    private readonly local: LocalNode,
  ) {
    const { duties, environment } = context;
    const expire = () => expireKeptTails(environment.dataDir, Date.now());
    this.tasks = [
      new Periodic(() => this.store(), { intervalMs: STORE_INTERVAL_MS, duty: duties.add("rejoin_history") }),
      new Periodic(expire, { intervalMs: EXPIRY_INTERVAL_MS, duty: duties.add("truncated_wal") }),
    ];
  }

  start(): void {
    for (const task of this.tasks) task.start();
  }

  stop(): void {
    for (const task of this.tasks) void task.stop();
  }

  private async store(): Promise<void> {
    const { core, node } = this.context;
    const leading = core.state?.volatile.leading;
    const instance = this.local.instance();
    if (leading?.stage !== "established" || instance === null) return;
    const reported = core.read(reportedDivergedWal) ?? [];
    const records = reported.filter((each) => !this.stored.map(divergedWalKey).includes(divergedWalKey(each)));
    if (records.length === 0) return;
    await instance.withSession((session) => recordDivergedWal(session, leading.term, node.id, records), OPTIONAL_WORK);
    this.stored = reported;
  }
}

export async function expireKeptTails(dataDir: string, nowMs: number): Promise<void> {
  for (const [newer, { path, keptAtMs }] of (await listKeptTails(dataDir)).entries())
    if (whyKeep({ kind: "kept_tail", ageMs: nowMs - keptAtMs, newer }) === null)
      await rm(path, { recursive: true, force: true });
}
