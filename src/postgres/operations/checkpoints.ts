/** The checkpoints that the core requests. They run beside other operations. */
import { deadlineAfter } from "../../platform/polling.js";
import { grantRewindPrivileges } from "../clone/rewind_job.js";
import { readControlData } from "../data_directory/control_data.js";
import type { ActionOf, LocalPostgresOptions } from "../local_options.js";
import { CheckpointPacer } from "../monitoring/checkpoint_pacer.js";
import type { Serializer } from "../monitoring/server_access.js";
import { checkpoint } from "../replication/promote.js";
import type { Instance } from "../server/instance.js";
import type { ClientAccessManager } from "./client_access.js";
import type { Leading } from "./leading.js";
import type { ServerLifecycle } from "./lifecycle.js";

export class Checkpoints {
  readonly pacer: CheckpointPacer;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly clientAccess: ClientAccessManager,
    leading: Leading,
    serialized: Serializer,
  ) {
    const servedTerm = (instance: Instance) => (this.isServing(instance) ? (leading.leads?.timeline ?? null) : null);
    this.pacer = new CheckpointPacer({ ...options, servedTerm, serialized, shutdownSignal: lifecycle.closing.signal });
  }

  async run({ purpose }: ActionOf<"checkpoint">): Promise<void> {
    const { lifecycle } = this;
    const instance = lifecycle.requireInstance();
    if (!lifecycle.maybePrimary) return this.createRestartpoint(instance);
    if (purpose.kind === "rejoin") return this.completeImmediately(instance, purpose.term);
    await this.pacer.shortenReplay(instance, deadlineAfter(purpose.pacedMs)).catch((error: unknown) => {
      if (this.isServing(instance))
        this.options.warn(`could not complete the checkpoint before the ${purpose.kind}; continuing without it`, error);
    });
    // The shutdown would otherwise write the rest while clients wait.
    if (purpose.kind === "restart") await instance.withSession(checkpoint);
  }

  private isServing(instance: Instance): boolean {
    return this.lifecycle.instance === instance && this.clientAccess.isServing;
  }

  private completeImmediately(instance: Instance, term: bigint): Promise<void> {
    const { dataDir, hba } = this.options.start;
    return instance.withSession(async (session) => {
      if ((await readControlData(dataDir)).checkpointTimeline !== term) await checkpoint(session);
      await grantRewindPrivileges(session, hba.replicationUser);
    });
  }

  /** The next start then has little to replay. A failure does not prevent the restart. */
  private async createRestartpoint(instance: Instance): Promise<void> {
    const { start, warn } = this.options;
    // Report anything that would prevent the next start to the core now.
    await this.lifecycle.settings.accepted.validate(start, true);
    await instance
      .withSession(checkpoint)
      .catch((error: unknown) => warn("could not create a restartpoint; restarting PostgreSQL without one", error));
  }
}
