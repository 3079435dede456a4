import { constants } from "node:fs";
import { access } from "node:fs/promises";
import { setPriority } from "node:os";
import { delimiter, join } from "node:path";

/** At nice 10 the program yields to Postgres, and still runs on an idle machine. */
const NICENESS = 10;
/** The lowest priority of the ordinary class: in the idle class it could wait for ever. `-t` ignores a refusal. */
const IONICE = ["-t", "-c", "2", "-n", "7"];

/** The command line of a program at a low disk priority. Unchanged if `ionice` is not installed. */
export async function withLowDiskPriority(program: string, args: readonly string[]): Promise<[string, ...string[]]> {
  for (const folder of (process.env.PATH ?? "").split(delimiter)) {
    const ionice = join(folder, "ionice");
    if (folder !== "" && (await isExecutable(ionice))) return [ionice, ...IONICE, program, ...args];
  }
  return [program, ...args];
}

/** Lowers the processor priority of a running process. Reports a refusal to `said`. */
export function lowerPriority(pid: number | undefined, said: (line: string) => void): void {
  if (pid === undefined) return;
  try {
    setPriority(pid, NICENESS);
  } catch (error) {
    said(`pg_rewind runs at normal priority: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}
