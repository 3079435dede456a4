/** The type of the message by which a worker reports that it can run another file. */
export const UNCHANGED = "process-unchanged";

/**
 * Describes what a test file can leave behind in its process, apart from timers and the state of modules. Node.js does not
 * list the handles that are unreferenced.
 */
export function processState(): string {
  return JSON.stringify({
    env: Object.entries(process.env).sort(),
    cwd: process.cwd(),
    ids: [process.geteuid?.(), process.getegid?.(), process.getgroups?.()],
    umask: process.umask(),
    exitCode: process.exitCode,
    // A log registers an exit listener, which cannot affect a later file.
    listeners: process
      .eventNames()
      .filter((name) => name !== "exit")
      .map((name) => `${String(name)} ${process.listenerCount(name)}`),
    // Open sockets, child processes and unfinished requests.
    resources: process
      .getActiveResourcesInfo()
      .filter((type) => type !== "Timeout")
      .sort(),
  });
}
