import type { Instance } from "../server/instance.js";

/** Runs its argument while no operation is in progress, so that no operation mistakes this reload for its own. */
export type Serializer = (run: () => Promise<void>) => Promise<void>;

/** What the checks of the settings use of the server's lifecycle. */
export interface ServerAccess {
  readonly instance: () => Instance | null;
  readonly isPrimary: () => boolean;
  readonly serialized: Serializer;
  /** Aborted when the sidecar shuts down. */
  readonly shutdownSignal: AbortSignal;
}
