/** Prints the bundled Node.js version, for shell scripts. */
import { NODE_VERSION } from "./metadata.js";

process.stdout.write(`${NODE_VERSION}\n`);
