const LONG_MS = 60_000;

/**
 * Keeps the event loop alive until the work is done. The reconnect timer of grpc-js does not, so Node.js would exit
 * silently if nothing else were pending.
 */
export async function withKeepAlive<T>(work: () => Promise<T>): Promise<T> {
  const timer = setInterval(() => undefined, LONG_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}
