/** The sidecar's side of `quorate readmit`: design/regions.md#returning-nodes */

import { access, constants } from "node:fs/promises";
import { dirname, join } from "node:path";
import { reasonToRenew } from "../../../../core/view/rejoin.js";
import { describeSpaceShortage, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { isMountPoint } from "../../../../postgres/data_directory/data_dir.js";
import { deleteDirectory } from "../../../../postgres/data_replacement/deletion.js";
import { forceRemovedDirOf, incarnationOfDir, listKept } from "../../../../postgres/data_replacement/kept_data.js";
import { listRulesets } from "../../../../postgres/rulesets/ruleset_table.js";
import { oneRow } from "../../../../postgres/session/runner.js";
import type { LocalNode } from "../../../../sidecar/node/local_node.js";
import { liveDirOf, requestRenewal } from "../../../../sidecar/node/renewal.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { removalHistory } from "../../decide/removal_history.js";
import type { RejoinRequest, RejoinStateJson } from "../../schema/rejoin.js";
import { isLossSaved } from "../lost/saved_loss.js";
import type { LostService } from "../lost/service.js";

const CLONE_BYTES = "select (pg_tablespace_size('pg_default') + pg_tablespace_size('pg_global'))::text as bytes";
const RESTART_DELAY_MS = 100;

export class RejoinService {
  private readonly liveDir: string;

  /** @param restart restarts the sidecar within this process. Returns false during a reload or a shutdown. */
  constructor(
    private readonly context: NodeContext,
    private readonly local: Pick<LocalNode, "instance">,
    private readonly lost: Pick<LostService, "saved">,
    private readonly restart: () => boolean,
  ) {
    this.liveDir = liveDirOf(context.node, context.environment.dataDir);
  }

  async handle(request: RejoinRequest): Promise<RejoinStateJson> {
    const state = this.context.core.loop.state;
    if (request.action === "discard") await this.discard(request.unsaved_data ?? []);
    const bytes = request.action === "inspect" && !this.context.node.witness ? request.clone_bytes : null;
    const response: RejoinStateJson = {
      kind: "state",
      node: state.config.self,
      incarnation: state.durable.incarnation,
      is_force_removed: state.durable.forceRemoved === true,
      reason: reasonToRenew(state),
      old_data: await listKept(this.liveDir, "force_removed"),
      unsaved_data: request.action === "inspect" && request.discards === true ? await this.listUnsaved() : undefined,
      space_shortage:
        bytes === null ? null : await describeSpaceShortage(dirname(this.liveDir), bytes, KEEP_FREE_BYTES),
      cluster: request.action === "inspect_cluster" ? await this.inspectCluster() : null,
    };
    if (request.action === "renew" && request.incarnation === response.incarnation)
      await this.renew(request.allow_unsaved === true);
    return response;
  }

  private async inspectCluster(): Promise<RejoinStateJson["cluster"]> {
    const instance = this.local.instance();
    if (instance === null || this.context.core.loop.state.volatile.leading?.stage !== "established")
      throw new Error(`${this.context.node.id} is not the leader`);
    return instance.withSession(async (session) => {
      const { removed, replacedPolicy } = removalHistory(await listRulesets(session));
      const { bytes } = await oneRow<{ bytes: string }>(session, CLONE_BYTES);
      const policy = typeof replacedPolicy === "string" ? replacedPolicy : replacedPolicy && { ...replacedPolicy };
      return { clone_bytes: Number(bytes), removed, replaced_policy: policy };
    });
  }

  /** Whatever the command has checked, this node decides whether its data may be replaced. */
  private async renew(allowsUnsaved: boolean): Promise<void> {
    const { node, environment, log } = this.context;
    // An observer that has not been stopped has no WAL that the forced removal discarded.
    const mayHaveLoss = this.context.core.loop.state.durable.forceRemoved === true;
    if (mayHaveLoss && !allowsUnsaved && (await this.lost.saved()) === null)
      throw new Error(`${node.id} has not saved its lost commits`);
    if (await isMountPoint(this.liveDir)) throw new Error(`${this.liveDir} is a mount point and cannot be renamed`);
    await access(dirname(this.liveDir), constants.W_OK);
    const state = this.context.core.loop.state;
    if (reasonToRenew(state) === null) throw new Error(`no reachable leader has force-removed ${node.id}`);
    const { incarnation } = state.durable;
    await requestRenewal(environment, incarnation);
    const directory = forceRemovedDirOf(this.liveDir, incarnation);
    log.logger.warn(
      { mark: "rejoin_requested", directory },
      `restarting as a new incarnation for quorate readmit; the old data is kept in ${directory}`,
    );
    // The response is sent first. If a reload is in progress, its sidecar finds the marker.
    setTimeout(this.restart, RESTART_DELAY_MS);
  }

  /** @param accepted the directories that the operator has confirmed as unsaved. */
  private async discard(accepted: readonly string[]): Promise<void> {
    for (const dir of await listKept(this.liveDir, "force_removed")) {
      const facts = { isLossSaved: await this.isSaved(dir), acceptsLoss: accepted.includes(dir) };
      await this.context.jobs.run(`removal of ${dir}`, (job) => {
        job.passPointOfNoReturn("the directory is being deleted");
        return deleteDirectory(dir, { kind: "force_removed_data", ...facts });
      });
    }
  }

  private async listUnsaved(): Promise<string[]> {
    const unsaved: string[] = [];
    for (const dir of await listKept(this.liveDir, "force_removed"))
      if ((await this.isSaved(dir)) !== true) unsaved.push(dir);
    return unsaved;
  }

  private isSaved(dir: string): Promise<boolean | null> {
    const { node, log } = this.context;
    return isLossSaved(join(node.data_dir, "lost", incarnationOfDir(dir)), node.witness).catch((err: unknown) => {
      log.logger.warn({ err }, `could not verify that the lost commits of ${dir} are saved`);
      return null;
    });
  }
}
