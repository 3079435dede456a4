import { Periodic } from "../../platform/periodic.js";

const LONG_MS = 60_000;

/**
 * Keeps the event loop alive until the work is done. The reconnect timer of grpc-js does not, so Node.js would exit
 * silently if nothing else were pending.
 */
export async function withKeepAlive<T>(work: () => Promise<T>): Promise<T> {
  const timer = new Periodic(() => undefined, { intervalMs: LONG_MS, keepAlive: true }).start();
  try {
    return await work();
  } finally {
    void timer.stop();
  }
}
