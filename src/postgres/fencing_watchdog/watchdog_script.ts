import { readFileSync } from "node:fs";

/**
 * Read when this module loads, and passed to bash as text: later, an upgrade may have replaced or removed the file, and
 * the PostgreSQL user may be unable to read it. build.js copies it next to the bundle.
 */
const SOURCE = readFileSync(new URL("watchdog.sh", import.meta.url), "utf8");
/** Comments would appear in `ps`, and match `pkill -f`. The line numbers in bash's errors stay correct. */
const SCRIPT = SOURCE.replace(/^ *#.*$/gm, "");

/**
 * The bash arguments that precede those of watchdog.sh.
 * `-p` disables BASH_ENV. `--norc` disables ~/.bashrc, which bash would read because it mistakes the Node.js pipe for a remote login.
 */
export const WATCHDOG_ARGUMENTS: readonly string[] = ["--norc", "-p", "-c", SCRIPT, "quorate-fuse"];
