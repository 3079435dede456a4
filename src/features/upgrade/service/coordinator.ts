/** The leader's part of a rehearsal or an upgrade: design/upgrade.md */

import { createReadStream } from "node:fs";
import { errorCodeOf, Failure } from "../../../core/failure.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { MB } from "../../../platform/format.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { noteProgress } from "../../../platform/progress.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { announce, proposeCommit } from "../../../sidecar/event_loop/upgrade_agreement.js";
import type { Job } from "../../../sidecar/node/jobs.js";
import type { LocalRequests } from "../../../sidecar/node/local_requests.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import { requireTestedPair, slotsWouldBeLost, upgradingNodes } from "../decide.js";
import type { RehearsalReport, UpgradePlan, UpgradeRequest, UpgradeResponse } from "../schema.js";
import {
  allLostSlots,
  requireAlike,
  requireEqualExtensions,
  requireFit,
  uncheckedNodes,
  warningsOfNodes,
} from "./compare_nodes.js";
import { type Build, buildBundle, prepareBuild } from "./files/build.js";
import { printable } from "./files/programs.js";
import { removeScratch, scratchPaths } from "./files/scratch.js";
import { readInventory } from "./inventory.js";
import { type DataNode, runningInstance } from "./local_steps.js";
import type { UpgradePeers } from "./peers.js";
import { awaitArchiver, whilePrimaryIsDown } from "./primary_shutdown.js";
import type { UpgradeRecordFile } from "./record_file.js";
import { findTargetBinaries } from "./rehearsal/host.js";
import { requireCompatible } from "./rehearsal/incompatible.js";
import { findAffectedIndexes } from "./rehearsal/indexes.js";
import { awaitCheckpointer, runStep } from "./stall.js";

export interface CoordinatorParts {
  readonly context: NodeContext;
  readonly local: DataNode;
  readonly peers: UpgradePeers;
  readonly file: UpgradeRecordFile;
  readonly requests: LocalRequests;
}

export const UPGRADE_STEPS = {
  check: "checking the binaries, directories and backup tool on every node",
  rehearse: "rehearsing pg_upgrade on a copy of the catalogs",
  try: "trying the settings, libraries and collations on every node",
  prepare: "preparing the new catalogs, and writing checkpoints",
  stop_primary: "pausing the poolers and stopping the primary",
  stop_standbys: "stopping every node at the same checkpoint",
  pg_upgrade: "running pg_upgrade",
  stage: "linking the data files on every node",
  decide: "recording the decision",
} as const;

/** A shutdown, a start and an election in which all nodes take part. */
const RESTART_MS = 2_000;
/** How long a sidecar that has just started may take for its takeover checks. */
const UNCHECKED_MS = 30_000;
const POLL_MS = 100;

export class Coordinator {
  constructor(
    private readonly parts: CoordinatorParts,
    private readonly job: Job,
    private readonly to: number,
  ) {}

  async rehearse(): Promise<RehearsalReport> {
    const { local } = this.parts;
    const { nodes, dataNodes, delayed, checks, sharedFaults } = await this.checkNodes();
    this.enter("rehearse");
    await awaitArchiver(local.start, this.job.signal);
    // DDL during the copy can make it inconsistent. A real incompatibility fails both times.
    const { build, warnings, startedMs } = await this.rehearseBuild().catch((error: unknown) => {
      if (!hasCode(error, "pg_upgrade_failed")) throw error;
      return this.rehearseBuild();
    });
    await this.sendBundle(dataNodes);
    const buildMs = performance.now() - startedMs;
    this.enter("try");
    const trials = await this.onAll(dataNodes, { kind: "try", to: this.to }, "tried");
    requireEqualExtensions(trials);
    const { inventory } = build;
    const stageMs = Math.max(...trials.map(({ stage_ms }) => stage_ms));
    return {
      from: local.start.binaries.major,
      to: this.to,
      nodes,
      delayed_observers: delayed,
      estimated_downtime_ms: Math.round(buildMs + stageMs + RESTART_MS),
      lost_slots: allLostSlots(inventory.lostSlots, checks),
      unlogged_tables: inventory.databases.reduce((sum, { unlogged_tables }) => sum + unlogged_tables, 0),
      outdated_extensions: trials[0]?.outdated_extensions ?? [],
      warnings: [...warnings, ...sharedFaults, ...warningsOfNodes(trials)].map(printable),
      indexes_to_rebuild: await this.locally(() => findAffectedIndexes(runningInstance(local), build, warnings)),
    };
  }

  /** Returns once the commit has been proposed. If this rejects before, the old version continues. */
  async upgrade(report: RehearsalReport, { drop_slots, cause }: Extract<UpgradeRequest, { kind: "start" }>) {
    const { context, peers, file } = this.parts;
    const { term, members, nodes, dataNodes, checks } = await this.checkNodes();
    if (nodes.join() !== report.nodes.join())
      throw new Failure("rehearsal_outdated", "the nodes have changed since the rehearsal", {
        hint: "repeat the command",
      });
    this.enter("prepare");
    const build = await this.prepare();
    const lostSlots = allLostSlots(build.inventory.lostSlots, checks);
    if (lostSlots.length > 0 && !drop_slots) throw slotsWouldBeLost(lostSlots);
    const plan = {
      ...report,
      lost_slots: lostSlots,
      id: this.job.id,
      coordinator: context.node.id,
      members,
      term,
      cause,
    };
    await this.onAll([plan.coordinator], { kind: "join", plan }, "done");
    const agreement = peers.agreementOn(plan, file);
    try {
      await this.stageAll(plan, build, dataNodes);
      this.job.passPointOfNoReturn("the decision to upgrade is being recorded");
    } catch (error) {
      const reason: unknown = this.job.signal.aborted ? this.job.signal.reason : error;
      const failure = { code: errorCodeOf(reason, "upgrade_failed"), message: errorMessage(reason) };
      // The other nodes must not wait for this node's disk.
      await Promise.all([file.update(plan.id, { failure }), announce(agreement, "abort")]);
      throw reason;
    }
    this.enter("decide");
    await proposeCommit(agreement);
  }

  private async stageAll(plan: UpgradePlan, build: Build, dataNodes: readonly string[]): Promise<void> {
    const { context, local, requests } = this.parts;
    const { id, nodes, cause } = plan;
    const { signal } = this.job;
    const followers = this.others(nodes);
    const replayCheckpoint = async (restartpoint: boolean) => {
      const beyond = String((await readControlData(build.dataDir)).checkpointLsn);
      await this.onAll(followers, { kind: "replay", id, beyond, restartpoint }, "done");
      return beyond;
    };
    await this.onAll(followers, { kind: "join", plan }, "done");
    await replayCheckpoint(true);
    await awaitArchiver(local.start, signal);
    this.enter("stop_primary");
    const checkpoint = await whilePrimaryIsDown(
      { local, loop: context.core.loop, requests, cause, signal },
      async () => {
        // A node that has joined since would not take part in the decision.
        const current = context.core.loop.state.volatile.leading?.ruleset.members.map((member) => member.id);
        if (current?.join() !== plan.members.join())
          throw new Failure("upgrade_interrupted", "the leader or the members have changed");
        this.enter("stop_standbys");
        const lsn = await this.locally(() => replayCheckpoint(false));
        // A follower that is still running would start an election when the leader steps down.
        for (const group of [followers, [plan.coordinator]]) await this.onAll(group, { kind: "stop", id }, "done");
        return lsn;
      },
    );
    this.enter("pg_upgrade");
    const { wal } = await this.locally((limited) => buildBundle(build, false, limited));
    this.enter("stage");
    await this.sendBundle(dataNodes);
    const votes = await this.onAll(nodes, { kind: "stage", id, checkpoint, wal }, "voted");
    if (!votes.every(({ vote }) => vote.staged))
      throw new Failure("upgrade_interrupted", "a node has abandoned the upgrade");
  }

  private async checkNodes() {
    const { context, local } = this.parts;
    requireTestedPair(local.start.binaries.major, this.to);
    this.enter("check");
    const { term, members, nodes: all } = upgradingNodes(context.core.loop.state);
    await this.locally(() => requireCompatible(runningInstance(local), this.to));
    const responses = await this.onAll(all, { kind: "check", to: this.to, compares_nodes: true }, "checked");
    const withRole = (...roles: readonly string[]) =>
      responses.flatMap(({ node, role }) => (roles.includes(role) ? node : []));
    const checks = responses.filter(({ role }) => role === "data");
    requireAlike(checks);
    const dataMembers = withRole("data").filter((id) => members.includes(id));
    const areChecked = () => uncheckedNodes(context.core.loop.state, dataMembers).length === 0;
    await pollUntil(deadlineAfter(UNCHECKED_MS), POLL_MS, areChecked, this.job.signal);
    return {
      term,
      members,
      checks,
      sharedFaults: requireFit(context.core.loop.state, dataMembers),
      nodes: withRole("data", "witness"),
      dataNodes: withRole("data"),
      delayed: withRole("delayed"),
    };
  }

  private prepare(): Promise<Build> {
    const { context, local } = this.parts;
    const checkpoint = () =>
      awaitCheckpointer(
        local.start.dataDir,
        runningInstance(local).withSession((session) => session.query("checkpoint")),
      );
    return this.locally(async (signal) => {
      await removeScratch(local.start.dataDir, signal);
      const binaries = await findTargetBinaries(context.node, local.start, this.to);
      // Only the first checkpoint takes long, so the inventory is recent and the second has little to write.
      await checkpoint();
      const build = await prepareBuild(local.start, binaries, await readInventory(runningInstance(local)));
      await checkpoint();
      return build;
    });
  }

  private async rehearseBuild() {
    const build = await this.prepare();
    const startedMs = performance.now();
    const { warnings } = await this.locally((signal) => buildBundle(build, true, signal));
    return { build, warnings, startedMs };
  }

  private sendBundle(dataNodes: readonly string[]): Promise<void> {
    const { bundle } = scratchPaths(this.parts.local.start.dataDir);
    return this.locally(async () => {
      let offset = 0;
      for await (const chunk of createReadStream(bundle, { highWaterMark: MB }) as AsyncIterable<Buffer>) {
        await this.onAll(this.others(dataNodes), { kind: "chunk", offset, bytes: chunk.toString("base64") }, "done");
        offset += chunk.length;
        noteProgress();
      }
    });
  }

  private others(nodes: readonly string[]): readonly string[] {
    return nodes.filter((id) => id !== this.parts.context.node.id);
  }

  private onAll<Kind extends UpgradeResponse["kind"]>(nodes: readonly string[], request: UpgradeRequest, kind: Kind) {
    return Promise.all(
      nodes.map(async (node) => ({ ...(await this.parts.peers.send(node, request, kind, this.job.signal)), node })),
    );
  }

  private locally<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return runStep(this.parts.local.start.dataDir, this.job.signal, work);
  }

  private enter(step: keyof typeof UPGRADE_STEPS): void {
    this.job.signal.throwIfAborted();
    this.job.progress(UPGRADE_STEPS[step]);
    const text = `upgrade to PostgreSQL ${this.to}: ${UPGRADE_STEPS[step]}`;
    this.parts.context.log.logger.info({ mark: "upgrade_step", step }, text);
  }
}
