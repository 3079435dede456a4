import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Durable } from "../core/state/durable.js";
import { durableCodec } from "./durable_codec.js";
import { STATE_FILE_NAME } from "./state_file.js";
import { parseState } from "./state_format.js";

/** Reads the state file without changing anything. Returns null if it is missing or unreadable. */
export async function readStoredState(stateDir: string): Promise<Durable | null> {
  const path = join(stateDir, STATE_FILE_NAME);
  const bytes = await readFile(path).catch(() => null);
  const parsed = bytes === null ? null : parseState(path, bytes, durableCodec);
  return parsed?.kind === "ok" ? parsed.value : null;
}
