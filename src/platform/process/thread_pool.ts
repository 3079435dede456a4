/** Sizes the pool in which Node.js runs file operations, DNS lookups and password hashing. */
import { access } from "node:fs";

/** Each background task that meets a hung disk keeps a thread. With the default of 4, none would remain for other work. */
const THREADS = 32;

/** Must precede the first use of the pool. Child processes do not inherit the size. */
export function enlargeThreadPool(): void {
  if (process.env.UV_THREADPOOL_SIZE !== undefined) return;
  process.env.UV_THREADPOOL_SIZE = String(THREADS);
  // libuv reads the variable when it receives its first request.
  access("/", () => undefined);
  delete process.env.UV_THREADPOOL_SIZE;
}
