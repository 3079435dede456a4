import { spawnSync } from "node:child_process";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** Finds the same processes as `listByDataDir`. It needs bash, as the fuse does. */
const LOOK = `
for path in /proc/[0-9]*; do
  [[ $path/cwd -ef $1 ]] || continue
  read -r name 2>/dev/null < "$path/comm" || continue
  [[ $name == postgres || $name == postmaster || $name == pg_rewind ]] && printf '%s\\n' "\${path#/proc/}"
done
printf 'end\\n'
`;
const DEADLINE_MS = 5_000;

/**
 * Lists the Postgres processes that work in `dataDir`, through a child that runs as their user. Null: the child failed.
 *
 * Root without CAP_SYS_PTRACE, as in most containers, may signal the processes of another user, and not look at them.
 * The processes of one user may look at one another (ptrace(2), "Ptrace access mode checking"). It takes 3 to 8 ms, and
 * up to 60 on a busy machine.
 */
export function lookAs(owner: Owner, dataDir: string): ReadonlySet<number> | null {
  const { status, stdout } = runScriptAs(owner, LOOK, [dataDir]);
  const lines = status === 0 ? stdout.trimEnd().split("\n") : [];
  // Without its last line the list is incomplete.
  return lines.pop() === "end" ? new Set(lines.map(Number)) : null;
}

/** Runs a bash script as another user, without startup files and with PATH as its only variable. */
export function runScriptAs(
  { uid, gid }: Owner,
  script: string,
  args: readonly string[],
): { readonly status: number | null; readonly stdout: string } {
  const { status, stdout } = spawnSync("bash", ["--norc", "-p", "-c", script, "quorate-look", ...args], {
    uid,
    gid,
    cwd: "/",
    encoding: "latin1",
    timeout: DEADLINE_MS,
    env: { PATH: process.env.PATH },
    stdio: ["ignore", "pipe", "ignore"],
  });
  // It is null if bash could not be started.
  return { status, stdout: stdout ?? "" };
}
