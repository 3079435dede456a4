/** Lets a witness start despite corrupt files in its state directory: design/rejoining.md#damaged-witness */

import { copyFile, mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { newDamagedWitnessDir } from "../../postgres/data_replacement/kept_data.js";
import { isCredentialFileCorrupt } from "../state_files/credential_file.js";
import { durableCodec } from "../state_files/durable_codec.js";
import { STATE_FILE_NAME } from "../state_files/state_file.js";
import { parseState } from "../state_files/state_format.js";

/**
 * Without its state file, the witness is a new incarnation, which counts only once a leader has added it
 * (design/invariants.md#h8). Its WAL stays in place. The leader sends the passwords again.
 */
export async function setCorruptStateAside(node: Pick<NodeConfig, "data_dir">, stateDir: string): Promise<void> {
  const corrupt = (await isStateTorn(stateDir)) ? [STATE_FILE_NAME] : [];
  if (await isCredentialFileCorrupt(stateDir)) corrupt.push("credentials.json");
  const keptDir = newDamagedWitnessDir(join(node.data_dir, "wal"));
  for (const name of corrupt) {
    await mkdir(keptDir, { recursive: true, mode: 0o700 });
    // The state directory may be on another file system.
    await copyFile(join(stateDir, name), join(keptDir, name));
    await rm(join(stateDir, name));
    await syncDirectory(stateDir);
  }
}

async function isStateTorn(stateDir: string): Promise<boolean> {
  const path = join(stateDir, STATE_FILE_NAME);
  // `openState` reports a file that cannot be read.
  const bytes = await readFile(path).catch(() => null);
  const state = bytes && parseState(path, bytes, durableCodec);
  return state?.kind === "refused" && state.refusal.code === "torn";
}
