import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { durableCodec } from "./durable_codec.js";
import { STATE_FILE_NAME } from "./state_file.js";
import { parseState } from "./state_format.js";

/** Returns the system identifier in the state file, or null if there is none or the file cannot be read. */
export async function readSystemIdentifier(stateDir: string): Promise<bigint | null> {
  const path = join(stateDir, STATE_FILE_NAME);
  const bytes = await readFile(path).catch(() => null);
  const parsed = bytes === null ? null : parseState(path, bytes, durableCodec);
  return parsed?.kind === "ok" ? parsed.identity.system_identifier : null;
}
