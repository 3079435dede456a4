import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type StoredFacts, storedFactsOf } from "../../core/retention/facts.js";
import { exists } from "../../platform/exists.js";
import { isCredentialFileCorrupt } from "./credential_file.js";
import { durableCodec } from "./durable_codec.js";
import { readKnownPositions } from "./known_positions_file.js";
import { STATE_FILE_NAME } from "./state_file.js";
import { parseState } from "./state_format.js";

/** Exists from the confirmation of `quorate force-remove --keep` until the new state file is durable. */
export const RECOVERY_MARKER = "last_copy.json";

/** Changes nothing. Returns null unless a sidecar can use the state, and it records data of this node. */
export async function readStoredState(stateDir: string, node: string): Promise<StoredFacts | null> {
  if ((await exists(join(stateDir, RECOVERY_MARKER))) || (await isCredentialFileCorrupt(stateDir))) return null;
  const path = join(stateDir, STATE_FILE_NAME);
  const bytes = await readFile(path).catch(() => null);
  const parsed = bytes === null ? null : parseState(path, bytes, durableCodec);
  if (parsed?.kind !== "ok" || parsed.value.node !== node) return null;
  // Unreadable positions are unknown, and the rule then refuses the deletion.
  return storedFactsOf(parsed.value, await readKnownPositions(stateDir, parsed.value).catch(() => null));
}
