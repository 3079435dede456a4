/** Connects to a Unix socket whose file system may hang: design/detection.md#the-event-loop */
import { constants } from "node:fs";
import { Socket } from "node:net";
import { untilPathResponds } from "./path_lookup.js";

/**
 * Node.js calls `connect` on the event loop, and the kernel resolves the path and checks its permissions in that call.
 * This socket does so only once the same lookup has ended in the thread pool. Until then it is connecting, and the
 * caller's timeout applies.
 */
export class UnixSocket extends Socket {
  declare connecting: boolean;

  /** Takes a path. As the `stream` of `pg`, it also takes a port and a host. */
  override connect(...[target, host]: unknown[]): this {
    if (host !== undefined) return super.connect(Number(target), String(host));
    const path = String(target);
    this.connecting = true;
    void untilPathResponds(path, constants.W_OK).then(() => {
      if (!this.destroyed) super.connect(path);
    });
    return this;
  }
}
