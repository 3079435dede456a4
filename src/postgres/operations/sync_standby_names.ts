import { createPostgresControl } from "../replication/local_control.js";
import { SelfAck } from "../replication/self_ack.js";
import { applySyncStandbyNames } from "../replication/sync_names.js";
import type { ServerLifecycle } from "./lifecycle.js";

const DEADLINE_MS = 5_000;

/** Manages `synchronous_standby_names` on the running server. */
export class SyncStandbyNames {
  private verifiedNames: string | null = null;
  /** Acknowledges this node's own WAL while the setting lists it. */
  readonly selfAck: SelfAck;

  constructor(
    warn: (text: string, cause: unknown) => void,
    private readonly lifecycle: ServerLifecycle,
  ) {
    this.selfAck = new SelfAck(warn);
    lifecycle.on("over", () => {
      this.verifiedNames = null;
      this.selfAck.update(null, null);
    });
  }

  /** The value shown by a connection opened after it was set. Null if a different value may be in effect. */
  get confirmed(): string | null {
    return this.verifiedNames;
  }

  setVerified(names: string | null): void {
    this.verifiedNames = names;
  }

  async set(names: string): Promise<void> {
    const { lifecycle, verifiedNames: confirmed } = this;
    const instance = lifecycle.requireInstance();
    const { session } = instance;
    this.verifiedNames = null;
    const control = createPostgresControl(instance);
    const outcome = await applySyncStandbyNames({
      session,
      control,
      names,
      confirmed,
      deadlineMs: lifecycle.hangs.stepLimitMs(DEADLINE_MS),
    });
    if (outcome.kind === "failed") throw new Error(outcome.reason);
    this.verifiedNames = names;
    this.selfAck.update(lifecycle.requireInstance(), names);
  }
}
