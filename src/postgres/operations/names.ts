import { controlOf } from "../replication/connections.js";
import { OwnCopy } from "../replication/own_copy.js";
import { putNamesInForce } from "../replication/sync_names.js";
import type { Lifetime } from "./lifetime.js";

const DEADLINE_MS = 5_000;

/** Manages `synchronous_standby_names` on the running server. */
export class Names {
  private provenNames: string | null = null;
  /** Acknowledges this node's own WAL while the setting lists it. */
  readonly ownCopy: OwnCopy;

  constructor(
    warn: (text: string, cause: unknown) => void,
    private readonly lifetime: Lifetime,
  ) {
    this.ownCopy = new OwnCopy(warn);
    lifetime.on("over", () => {
      this.provenNames = null;
      this.ownCopy.keep(null, null);
    });
  }

  /** The value shown by a connection opened after it was set. Null if a different value may be in effect. */
  get proven(): string | null {
    return this.provenNames;
  }

  prove(names: string | null): void {
    this.provenNames = names;
  }

  async set(names: string): Promise<void> {
    const { lifetime, provenNames: proven } = this;
    const instance = lifetime.present();
    const { session } = instance;
    this.provenNames = null;
    const control = controlOf(instance);
    const outcome = await putNamesInForce({ session, control, names, proven, deadlineMs: DEADLINE_MS });
    if (outcome.kind === "failed") throw new Error(outcome.reason);
    this.provenNames = names;
    this.ownCopy.keep(lifetime.present(), names);
  }
}
