/**
 * Lets the primary acknowledge its own commits when it is the only remaining member
 * (design/promotion.md#single-remaining-member). The sidecar connects to it as a standby.
 */

import { setTimeout as delay } from "node:timers/promises";
import { findSelfAckName } from "../../core/quorum/enforcement.js";
import { errorMessage } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { acknowledgeWal } from "./ack_stream.js";
import { connectReplication } from "./connection.js";
import { createPostgresControl, localReplicationTarget } from "./local_control.js";

const RECONNECT_MS = 100;

interface StreamTarget {
  readonly instance: Instance;
  readonly name: string;
  /** Aborted when the stream is no longer needed, possibly before it has connected. */
  readonly abortController: AbortController;
}

export class SelfAck {
  private readonly warn: (text: string, cause: unknown) => void;
  private target: StreamTarget | null = null;

  constructor(warn: (text: string, cause: unknown) => void) {
    this.warn = warn;
  }

  /** @param names the effective `synchronous_standby_names`, or null if this node is not the leader. */
  update(instance: Instance | null, names: string | null): void {
    const name = names === null ? null : findSelfAckName(names);
    const same = this.target?.instance === instance && this.target?.name === name;
    if (same || (this.target === null && name === null)) return;
    this.target?.abortController.abort();
    this.target =
      instance === null || name === null ? null : { instance, name, abortController: new AbortController() };
    if (this.target !== null) void this.run(this.target);
  }

  /** Reconnects for as long as the stream is needed, because every commit waits for it. */
  private async run(target: StreamTarget): Promise<void> {
    let lastFailure = "";
    while (this.target === target) {
      const failure = await this.stream(target).then(() => "the connection was closed", errorMessage);
      if (this.target !== target) return;
      if (failure !== lastFailure)
        this.warn(
          "commits are blocked because the sidecar's local replication connection, which acknowledges them, failed: " +
            `${failure}`,
          failure,
        );
      lastFailure = failure;
      await delay(RECONNECT_MS, undefined, { ref: false });
    }
  }

  private async stream({ instance, name, abortController }: StreamTarget): Promise<void> {
    const from = await createPostgresControl(instance).identify();
    const client = await instance.connector.tryLogins(({ role }) =>
      connectReplication({ ...localReplicationTarget(instance, role), applicationName: name }),
    );
    await acknowledgeWal(client, from, abortController.signal);
  }
}
